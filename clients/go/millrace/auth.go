package millrace

import (
	"context"
	"encoding/base64"
	"net/http"
	"sync"
	"time"
)

// Auth gives the value of the authorization header of a call. An empty one is not sent. It is asked
// before each call, by many goroutines.
type Auth interface {
	Authorization(ctx context.Context) (string, error)
}

type fixedAuth string

func (a fixedAuth) Authorization(context.Context) (string, error) { return string(a), nil }

// NoAuth sends no authorization, whatever the environment says.
func NoAuth() Auth { return fixedAuth("") }

// BasicAuth sends a name and a password.
func BasicAuth(username, password string) Auth {
	return fixedAuth("Basic " + base64.StdEncoding.EncodeToString([]byte(username+":"+password)))
}

// BearerAuth sends a token. For one that changes, write an [Auth] of your own.
func BearerAuth(token string) Auth { return fixedAuth("Bearer " + token) }

// OAuthConfig names a token endpoint, and the credentials for it.
type OAuthConfig struct {
	URL          string
	ClientID     string
	ClientSecret string
	// Audience is the service that the token is for. Some endpoints demand it.
	Audience string
	// Scope has the permissions of the token, separated by spaces.
	Scope string
	// HTTPClient asks the endpoint. Default: one that waits for 10 s.
	HTTPClient *http.Client
	// Resource is the resource indicator of RFC 8707. Default: not sent.
	Resource string
	// ClientAuth is how the secret is sent. Default: in the form, then by Basic if the endpoint answers
	// 400 or 401; the way that worked is kept.
	ClientAuth ClientAuth
}

const (
	// tokenRefreshAhead is how long before its end a token is replaced; half of its life at most.
	tokenRefreshAhead = 30 * time.Second
	// tokenAgeMin: a refused token that is younger is kept. The endpoint would give an equal one, and
	// with a wrong audience every call would ask for a token.
	tokenAgeMin = 10 * time.Second
	// tokenLife counts for a token without expires_in.
	tokenLife = 5 * time.Minute
	// tokenFailureMemory is how long calls are refused after a first failure of the endpoint. It
	// doubles with each further one, up to tokenFailureMemoryMax.
	tokenFailureMemory    = time.Second
	tokenFailureMemoryMax = 10 * time.Second
)

// OAuth gets tokens with OAuth 2.0 client credentials (RFC 6749, section 4.4). All calls share one
// token, which is fetched by one request at a time.
func OAuth(config OAuthConfig) Auth {
	if config.HTTPClient == nil {
		config.HTTPClient = &http.Client{Timeout: tokenTimeout}
	}
	return &oauth{config: config}
}

type oauth struct {
	config OAuthConfig

	mu    sync.Mutex
	token token
	// fetching is closed when the request that is under way has ended; nil when there is none.
	fetching chan struct{}
	// err is the last failure. Until refusedUntil, calls are refused with it.
	err          error
	failures     int
	refusedUntil time.Time
}

type token struct {
	header                       string
	fetchedAt, refreshAt, endsAt time.Time
}

func (o *oauth) Authorization(ctx context.Context) (string, error) {
	for {
		o.mu.Lock()
		now := time.Now()
		if now.Before(o.token.refreshAt) {
			defer o.mu.Unlock()
			return o.token.header, nil
		}
		if o.fetching == nil && !now.Before(o.refusedUntil) {
			o.fetching = make(chan struct{})
			go o.renew()
		}
		// A token that is still valid is used while the next one is fetched, and when that fails.
		if now.Before(o.token.endsAt) {
			defer o.mu.Unlock()
			return o.token.header, nil
		}
		fetching, err := o.fetching, o.err
		o.mu.Unlock()
		if fetching == nil {
			return "", err
		}
		select {
		case <-fetching:
		case <-ctx.Done():
			return "", ctx.Err()
		}
	}
}

// refused reports whether another token could help after the gateway has refused this one.
func (o *oauth) refused(header string) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.token.header != header {
		return o.token.header != ""
	}
	if time.Since(o.token.fetchedAt) < tokenAgeMin {
		return false
	}
	o.token = token{}
	return true
}

func (o *oauth) renew() {
	fresh, err := o.fetch()
	o.mu.Lock()
	defer o.mu.Unlock()
	close(o.fetching)
	o.fetching = nil
	if err == nil {
		o.token, o.err, o.failures = fresh, nil, 0
		return
	}
	o.err = err
	o.refusedUntil = time.Now().Add(min(tokenFailureMemory<<o.failures, tokenFailureMemoryMax))
	o.failures = min(o.failures+1, 10)
}

func tokenError(code Code, reason string, cause error) *Error {
	return &Error{Code: code, Method: "token", Reason: reason, Retryable: code == Unavailable, Unsent: true, Attempts: 1, cause: cause}
}
