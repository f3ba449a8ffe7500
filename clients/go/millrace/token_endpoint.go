// Requests OAuth 2.0 tokens with client credentials, and turns the failures of the token endpoint into errors of the
// client.

package millrace

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"
)

const (
	// tokenTimeout is how long the token endpoint may take to answer.
	tokenTimeout = 10 * time.Second
	// shownBytesMax is how much of a refusal an error shows.
	shownBytesMax = 200
)

// ClientAuth says how the client secret reaches the token endpoint (RFC 6749, section 2.3.1).
type ClientAuth string

const (
	// ClientAuthPost sends it in the form.
	ClientAuthPost ClientAuth = "post"
	// ClientAuthBasic sends it by HTTP Basic authentication.
	ClientAuthBasic ClientAuth = "basic"
)

// fetch asks for a token. Only one runs at a time.
func (o *oauth) fetch() (token, error) {
	var answer *oauth2.Token
	var err error
	switch o.config.ClientAuth {
	case ClientAuthPost, ClientAuthBasic:
		answer, err = o.request(o.config.ClientAuth)
	case "":
		answer, err = o.detectClientAuth()
	default:
		return token{}, invalid("expected ClientAuth to be post or basic, but got %q", o.config.ClientAuth)
	}
	if err != nil {
		return token{}, endpointError(err)
	}
	now := time.Now()
	life := answer.Expiry.Sub(now)
	if life <= 0 {
		life = tokenLife
	}
	return token{
		header:    "Bearer " + answer.AccessToken,
		fetchedAt: now,
		refreshAt: now.Add(life - min(tokenRefreshAhead, life/2)),
		endsAt:    now.Add(life),
	}, nil
}

// detectClientAuth tries both ways. The detection of the library is not used, because it also asks
// twice when the endpoint is overloaded.
func (o *oauth) detectClientAuth() (*oauth2.Token, error) {
	answer, first := o.request(ClientAuthPost)
	if !isClientRefused(first) {
		return answer, first
	}
	answer, second := o.request(ClientAuthBasic)
	if statusOf(first) == http.StatusBadRequest && isClientRefused(second) {
		// A 400 names a fault beside the credentials, such as the scope.
		return nil, first
	}
	return answer, second
}

// request asks once, and keeps a way that has worked.
func (o *oauth) request(clientAuth ClientAuth) (*oauth2.Token, error) {
	config := clientcredentials.Config{
		TokenURL:       o.config.URL,
		ClientID:       o.config.ClientID,
		ClientSecret:   o.config.ClientSecret,
		Scopes:         strings.Fields(o.config.Scope),
		EndpointParams: url.Values{},
		AuthStyle:      oauth2.AuthStyleInParams,
	}
	if clientAuth == ClientAuthBasic {
		config.AuthStyle = oauth2.AuthStyleInHeader
	}
	for name, value := range map[string]string{"audience": o.config.Audience, "resource": o.config.Resource} {
		if value != "" {
			config.EndpointParams.Set(name, value)
		}
	}
	client := *o.config.HTTPClient
	client.Transport = jsonAnswers{client.Transport}
	answer, err := config.Token(context.WithValue(context.Background(), oauth2.HTTPClient, &client))
	if err == nil {
		o.config.ClientAuth = clientAuth
	}
	return answer, err
}

// jsonAnswers declares every answer as JSON. The library would read one with the type text/plain,
// which simple endpoints send, as a form.
type jsonAnswers struct{ next http.RoundTripper }

func (t jsonAnswers) RoundTrip(request *http.Request) (*http.Response, error) {
	if t.next == nil {
		t.next = http.DefaultTransport
	}
	answer, err := t.next.RoundTrip(request)
	if err == nil && answer.Header != nil {
		answer.Header.Set("Content-Type", "application/json")
	}
	return answer, err
}

func statusOf(err error) int {
	if refusal, ok := errors.AsType[*oauth2.RetrieveError](err); ok {
		return refusal.Response.StatusCode
	}
	return 0
}

func isClientRefused(err error) bool {
	return statusOf(err) == http.StatusBadRequest || statusOf(err) == http.StatusUnauthorized
}

func endpointError(err error) *Error {
	if refusal, ok := errors.AsType[*oauth2.RetrieveError](err); ok {
		code, status := Unauthenticated, refusal.Response.StatusCode
		if status == http.StatusTooManyRequests || status >= 500 {
			code = Unavailable
		}
		shown := strings.ToValidUTF8(string(refusal.Body[:min(len(refusal.Body), shownBytesMax)]), "")
		return tokenError(code, fmt.Sprintf("expected the token endpoint to give a token, but it answered %d: %s", status, shown), nil)
	}
	if unreached, ok := errors.AsType[*url.Error](err); ok {
		return tokenError(Unavailable, "expected the token endpoint to answer, but "+unreached.Err.Error(), unreached.Err)
	}
	// The library has no type for an answer that broke off.
	if strings.Contains(err.Error(), "cannot fetch token") {
		return tokenError(Unavailable, "expected the token endpoint to answer, but "+err.Error(), err)
	}
	return tokenError(Unauthenticated, "expected the token endpoint to answer with access_token, but it did not", err)
}

// clientTrusting makes an HTTP client that trusts the authorities of the system and those in a file.
func clientTrusting(path string) (*http.Client, error) {
	pem, err := os.ReadFile(path)
	if err != nil {
		return nil, invalid("expected a file with authorities to trust, but %v", err)
	}
	roots, err := x509.SystemCertPool()
	if err != nil {
		roots = x509.NewCertPool()
	}
	if !roots.AppendCertsFromPEM(pem) {
		return nil, invalid("expected certificates in PEM format in %s, but found none", path)
	}
	transport := &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}}
	return &http.Client{Timeout: tokenTimeout, Transport: transport}, nil
}
