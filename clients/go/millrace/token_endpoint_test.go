package millrace

import (
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// basicEndpoint sets Camunda's variables for an endpoint that has a private authority and takes the
// secret by Basic only. It returns whether each request had the secret in its form.
func basicEndpoint(t *testing.T) *[]bool {
	var inForm []bool
	server := httptest.NewTLSServer(http.HandlerFunc(func(answer http.ResponseWriter, request *http.Request) {
		inForm = append(inForm, request.FormValue("client_secret") != "")
		if request.FormValue("audience") != "zeebe.camunda.io" || request.FormValue("resource") != "urn:shop" {
			t.Errorf("expected the default audience and the resource, but got %v", request.Form)
		}
		if id, secret, _ := request.BasicAuth(); id != "shop" || secret != "a%3Ab+c" {
			answer.WriteHeader(http.StatusUnauthorized)
			return
		}
		fmt.Fprint(answer, `{"access_token":"t","expires_in":"60"}`)
	}))
	t.Cleanup(server.Close)
	authority := filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(authority, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("CAMUNDA_CA_CERTIFICATE_PATH", authority)
	t.Setenv("CAMUNDA_AUTHORIZATION_SERVER_URL", server.URL)
	t.Setenv("CAMUNDA_CLIENT_ID", "shop")
	t.Setenv("CAMUNDA_CLIENT_SECRET", "a:b c")
	t.Setenv("CAMUNDA_TOKEN_RESOURCE", "urn:shop")
	return &inForm
}

func TestBasicIsTriedAndKept(t *testing.T) {
	inForm := basicEndpoint(t)
	auth, err := authFromEnvironment()
	if err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if fresh, err := auth.(*oauth).fetch(); err != nil || fresh.header != "Bearer t" {
			t.Fatalf("expected a token, but got %v", err)
		}
	}
	if !slices.Equal(*inForm, []bool{true, false, false}) {
		t.Errorf("expected the form once, then Basic, but got %v", *inForm)
	}
}

func TestAChosenWayIsTheOnlyOne(t *testing.T) {
	inForm := basicEndpoint(t)
	t.Setenv("MILLRACE_OAUTH_CLIENT_AUTH", "post")
	auth, _ := authFromEnvironment()
	if _, err := auth.Authorization(t.Context()); !errors.Is(err, Unauthenticated) || len(*inForm) != 1 {
		t.Errorf("expected one refused request, but got %v after %v", err, *inForm)
	}
	t.Setenv("MILLRACE_OAUTH_CLIENT_AUTH", "jwt")
	if _, err := authFromEnvironment(); !errors.Is(err, InvalidArgument) {
		t.Errorf("expected INVALID_ARGUMENT, but got %v", err)
	}
}

func TestTenantsOfCamundasClients(t *testing.T) {
	t.Setenv("CAMUNDA_DEFAULT_TENANT_ID", "north")
	t.Setenv("ZEEBE_DEFAULT_JOB_WORKER_TENANT_IDS", "a, b,")
	client, err := New(Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if client.TenantID() != "north" || !slices.Equal(client.WorkerTenantIDs(), []string{"a", "b"}) {
		t.Errorf("expected north, and a and b, but got %q and %q", client.TenantID(), client.WorkerTenantIDs())
	}
}
