package millrace_test

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"millrace.dev/clients/go/millrace"
)

// tokenEndpoint answers with status and counts the requests.
func tokenEndpoint(t *testing.T, status int, requests *atomic.Int32) millrace.Auth {
	server := httptest.NewServer(http.HandlerFunc(func(answer http.ResponseWriter, request *http.Request) {
		number := requests.Add(1)
		if request.FormValue("grant_type") != "client_credentials" || request.FormValue("client_secret") != "secret" {
			t.Errorf("expected the credentials of the client, but got %v", request.Form)
		}
		time.Sleep(20 * time.Millisecond)
		answer.WriteHeader(status)
		fmt.Fprintf(answer, `{"access_token":"token-%d","expires_in":3600}`, number)
	}))
	t.Cleanup(server.Close)
	return millrace.OAuth(millrace.OAuthConfig{URL: server.URL, ClientID: "client", ClientSecret: "secret"})
}

func TestOneTokenForAllCalls(t *testing.T) {
	var requests atomic.Int32
	auth := tokenEndpoint(t, http.StatusOK, &requests)
	var calls sync.WaitGroup
	for range 20 {
		calls.Go(func() {
			if header, err := auth.Authorization(t.Context()); err != nil || header != "Bearer token-1" {
				t.Errorf("expected the first token, but got %q and %v", header, err)
			}
		})
	}
	calls.Wait()
	if requests.Load() != 1 {
		t.Errorf("expected one request, but got %d", requests.Load())
	}
}

func TestTokenEndpointThatFails(t *testing.T) {
	var requests atomic.Int32
	auth := tokenEndpoint(t, http.StatusServiceUnavailable, &requests)
	for range 20 {
		if _, err := auth.Authorization(t.Context()); !errors.Is(err, millrace.Unavailable) {
			t.Fatalf("expected UNAVAILABLE, but got %v", err)
		}
	}
	if requests.Load() != 1 {
		t.Errorf("expected one request in the first second, but got %d", requests.Load())
	}
}
