package millrace

import (
	"crypto/tls"
	"crypto/x509"
	"os"
	"strconv"
	"strings"
	"time"
)

// fillFromEnvironment sets the options that the program left out. Names of Zeebe's clients count,
// too, so that a program written for them finds its gateway.
func (o *Options) fillFromEnvironment() error {
	if len(o.Addresses) == 0 {
		o.Addresses = addressesFromEnvironment()
	}
	if o.TenantID == "" {
		o.TenantID = firstSet("MILLRACE_TENANT_ID", "ZEEBE_TENANT_ID", "CAMUNDA_TENANT_ID", "CAMUNDA_DEFAULT_TENANT_ID", "ZEEBE_DEFAULT_TENANT_ID")
	}
	if err := fillDuration(&o.Timeout, 10*time.Second, "MILLRACE_DEADLINE"); err != nil {
		return err
	}
	if err := fillDuration(&o.KeepAlive, 45*time.Second, "MILLRACE_KEEPALIVE", "ZEEBE_KEEP_ALIVE", "CAMUNDA_KEEP_ALIVE"); err != nil {
		return err
	}
	if o.Auth == nil {
		auth, err := authFromEnvironment()
		if err != nil {
			return err
		}
		o.Auth = auth
	}
	return nil
}

// addressesFromEnvironment ignores ZEEBE_REST_ADDRESS and similar names, which belong to another
// protocol.
func addressesFromEnvironment() []string {
	if list := firstSet("MILLRACE_ADDRESS", "ZEEBE_GRPC_ADDRESS", "CAMUNDA_GRPC_ADDRESS", "ZEEBE_ADDRESS", "ZEEBE_GATEWAY_ADDRESS"); list != "" {
		return strings.Split(list, ",")
	}
	host, port := firstSet("ZEEBE_HOST"), firstSet("ZEEBE_PORT")
	switch {
	case host == "":
		return []string{"127.0.0.1:" + defaultPort}
	case port == "":
		return []string{host}
	default:
		return []string{host + ":" + port}
	}
}

func authFromEnvironment() (Auth, error) {
	oauth := OAuthConfig{
		URL:          firstSet("MILLRACE_OAUTH_URL", "CAMUNDA_OAUTH_URL", "ZEEBE_AUTHORIZATION_SERVER_URL", "CAMUNDA_AUTHORIZATION_SERVER_URL"),
		ClientID:     firstSet("MILLRACE_CLIENT_ID", "ZEEBE_CLIENT_ID", "CAMUNDA_CLIENT_ID"),
		ClientSecret: firstSet("MILLRACE_CLIENT_SECRET", "ZEEBE_CLIENT_SECRET", "CAMUNDA_CLIENT_SECRET"),
		Audience:     firstSet("MILLRACE_OAUTH_AUDIENCE", "CAMUNDA_ZEEBE_OAUTH_AUDIENCE", "ZEEBE_TOKEN_AUDIENCE", "CAMUNDA_TOKEN_AUDIENCE"),
		Scope:        firstSet("MILLRACE_OAUTH_SCOPE", "ZEEBE_TOKEN_SCOPE", "CAMUNDA_TOKEN_SCOPE"),
		Resource:     firstSet("MILLRACE_OAUTH_RESOURCE", "ZEEBE_TOKEN_RESOURCE", "CAMUNDA_TOKEN_RESOURCE"),
		ClientAuth:   ClientAuth(strings.ToLower(firstSet("MILLRACE_OAUTH_CLIENT_AUTH"))),
	}
	complete := oauth.URL != "" && oauth.ClientID != "" && oauth.ClientSecret != ""
	switch strategy := strings.ToLower(firstSet("MILLRACE_AUTH", "CAMUNDA_AUTH_STRATEGY")); strategy {
	case "":
		if !complete {
			return NoAuth(), nil
		}
		return completeOAuth(oauth)
	case "none":
		return NoAuth(), nil
	case "basic":
		user := firstSet("MILLRACE_BASIC_USERNAME", "CAMUNDA_BASIC_AUTH_USERNAME")
		password := firstSet("MILLRACE_BASIC_PASSWORD", "CAMUNDA_BASIC_AUTH_PASSWORD")
		if user == "" || password == "" {
			return nil, invalid("expected MILLRACE_BASIC_USERNAME and MILLRACE_BASIC_PASSWORD in the environment, but one of them is missing")
		}
		return BasicAuth(user, password), nil
	case "bearer":
		token := firstSet("MILLRACE_TOKEN", "CAMUNDA_OAUTH_TOKEN")
		if token == "" {
			return nil, invalid("expected MILLRACE_TOKEN or CAMUNDA_OAUTH_TOKEN in the environment, but found neither")
		}
		return BearerAuth(token), nil
	case "oauth":
		if !complete {
			return nil, invalid("expected MILLRACE_OAUTH_URL, MILLRACE_CLIENT_ID and MILLRACE_CLIENT_SECRET for oauth, but one of them is missing")
		}
		return completeOAuth(oauth)
	default:
		return nil, invalid("expected MILLRACE_AUTH or CAMUNDA_AUTH_STRATEGY to be none, basic, bearer or oauth, but got %q", strategy)
	}
}

// camundaAudience is what Camunda's clients send when their variables name no audience.
const camundaAudience = "zeebe.camunda.io"

// completeOAuth checks what the environment says about OAuth, and adds its defaults.
func completeOAuth(config OAuthConfig) (Auth, error) {
	if config.ClientAuth != "" && config.ClientAuth != ClientAuthPost && config.ClientAuth != ClientAuthBasic {
		return nil, invalid("expected MILLRACE_OAUTH_CLIENT_AUTH to be post or basic, but got %q", config.ClientAuth)
	}
	if config.Audience == "" && firstSet("MILLRACE_OAUTH_URL") == "" {
		config.Audience = camundaAudience
	}
	if path := authoritiesFromEnvironment(); path != "" && strings.HasPrefix(strings.ToLower(config.URL), "https:") {
		client, err := clientTrusting(path)
		if err != nil {
			return nil, err
		}
		config.HTTPClient = client
	}
	return OAuth(config), nil
}

func authoritiesFromEnvironment() string {
	return firstSet("MILLRACE_TLS_CA", "ZEEBE_CA_CERTIFICATE_PATH", "CAMUNDA_CUSTOM_ROOT_CERT_PATH", "CAMUNDA_CA_CERTIFICATE_PATH")
}

func workerTenantsFromEnvironment() (ids []string) {
	list := firstSet("MILLRACE_WORKER_TENANT_IDS", "CAMUNDA_DEFAULT_JOB_WORKER_TENANT_IDS", "ZEEBE_DEFAULT_JOB_WORKER_TENANT_IDS")
	for id := range strings.SplitSeq(list, ",") {
		if id = strings.TrimSpace(id); id != "" {
			ids = append(ids, id)
		}
	}
	return ids
}

// tlsFromEnvironment returns nil for plain text. isSecret: the calls carry an OAuth token, which
// does not travel in plain text unless a variable says so.
func tlsFromEnvironment(isSecret bool) (*tls.Config, error) {
	wanted, isSet, err := secureFromEnvironment()
	if err != nil || (isSet && !wanted) {
		return nil, err
	}
	authorities := authoritiesFromEnvironment()
	certificate := firstSet("MILLRACE_TLS_CERT", "ZEEBE_CLIENT_SSL_CERT_CHAIN_PATH", "CAMUNDA_CUSTOM_CERT_CHAIN_PATH")
	key := firstSet("MILLRACE_TLS_KEY", "ZEEBE_CLIENT_SSL_PRIVATE_KEY_PATH", "CAMUNDA_CUSTOM_PRIVATE_KEY_PATH")
	serverName := firstSet("MILLRACE_TLS_SERVER_NAME", "ZEEBE_OVERRIDE_AUTHORITY", "CAMUNDA_OVERRIDE_AUTHORITY")
	if !wanted && !isSecret && authorities+certificate+key+serverName == "" {
		return nil, nil
	}
	config := &tls.Config{ServerName: serverName, MinVersion: tls.VersionTLS12}
	if authorities != "" {
		pem, err := os.ReadFile(authorities)
		if err != nil {
			return nil, invalid("expected a file with authorities to trust, but %v", err)
		}
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(pem) {
			return nil, invalid("expected certificates in PEM format in %s, but found none", authorities)
		}
	}
	if certificate != "" {
		if _, err := tls.LoadX509KeyPair(certificate, key); err != nil {
			return nil, invalid("expected the certificate of the client and its key in two files, but %v", err)
		}
		// Read again for each connection, so that a renewed certificate needs no restart.
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			pair, err := tls.LoadX509KeyPair(certificate, key)
			return &pair, err
		}
	}
	return config, nil
}

func secureFromEnvironment() (wanted, isSet bool, err error) {
	for _, name := range []string{"MILLRACE_TLS", "CAMUNDA_SECURE_CONNECTION", "ZEEBE_INSECURE_CONNECTION"} {
		text := firstSet(name)
		if text == "" {
			continue
		}
		value, err := strconv.ParseBool(strings.ToLower(text))
		if err != nil {
			return false, false, invalid("expected %s to be true or false, but got %q", name, text)
		}
		return value != (name == "ZEEBE_INSECURE_CONNECTION"), true, nil
	}
	return false, false, nil
}

func firstSet(names ...string) string {
	for _, name := range names {
		if value := strings.TrimSpace(os.Getenv(name)); value != "" {
			return value
		}
	}
	return ""
}

// fillDuration reads the first of the variables that is set, unless the program has set the target.
func fillDuration(target *time.Duration, otherwise time.Duration, names ...string) error {
	if *target != 0 {
		return nil
	}
	*target = otherwise
	text := firstSet(names...)
	if text == "" {
		return nil
	}
	duration, ok := parseDuration(text)
	if !ok {
		return invalid("expected %s to be a duration such as 10s, but got %q", strings.Join(names, " or "), text)
	}
	*target = duration
	return nil
}
