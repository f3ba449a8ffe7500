package millrace

import (
	"crypto/tls"
	"time"

	"google.golang.org/grpc"
	"millrace.dev/clients/go/internal/cluster"
	"millrace.dev/clients/go/internal/format"
)

// Options say where the gateways are, and how calls are made. Environment variables set what is left
// out, such as MILLRACE_ADDRESS or ZEEBE_ADDRESS.
type Options struct {
	// Addresses are the gateways of one cluster. Calls go to them in turn. An address is host,
	// host:port, or one of these with grpc:// (plain text) or grpcs:// (TLS). Default:
	// 127.0.0.1:26500.
	Addresses []string
	// TLS encrypts the connections. Default: plain text, unless an address or the environment says
	// otherwise.
	TLS *tls.Config
	// Auth authenticates the calls. Default: none.
	Auth Auth
	// TenantID is the tenant of all calls that name none.
	TenantID string
	// Timeout is how long one attempt of a command may take. Default: 10 s. A context can end a call
	// earlier.
	Timeout time.Duration
	// KeepAlive is the time without traffic after which an open call is checked with a ping. Gateways
	// refuse pings that come more often than every 30 s. Default: 45 s.
	KeepAlive time.Duration
	// Retry says how often failed commands are repeated.
	Retry Retry
	// DialOptions are for gRPC: interceptors, a stats handler for OpenTelemetry, a proxy.
	DialOptions []grpc.DialOption
	// Codec seals variables and stores large ones, also for the workers of this client. Default: none.
	Codec Codec
	// Edition has no effect. New fails unless it is 0 or 2027.
	Edition int
}

// A Client sends commands. It connects with the first call, and is safe for many goroutines.
type Client struct {
	connection *connection
	cluster    *cluster.Cluster
}

// New makes a client. It fails when an option or an environment variable is wrong, and does not wait
// for the gateway.
func New(options Options) (*Client, error) {
	if err := format.CheckEdition(options.Edition); err != nil {
		return nil, invalid("%v", err)
	}
	if err := options.fillFromEnvironment(); err != nil {
		return nil, err
	}
	options.Retry = options.Retry.withDefaults()
	connection, err := connect(options)
	if err != nil {
		return nil, err
	}
	return &Client{connection: connection, cluster: cluster.Of(connection, WithoutRetry())}, nil
}

// Close ends all calls and closes the connections.
func (c *Client) Close() error { return c.connection.close() }

// Conn sends calls that [Client.API] lacks, with the retries and errors of this client, but without its codec:
//
//	millracepb.NewAdminClient(client.Conn()).GetClusterIdentity(ctx, request)
func (c *Client) Conn() grpc.ClientConnInterface { return c.connection }

// Addresses returns the gateways of the client.
func (c *Client) Addresses() []string {
	return append([]string(nil), c.connection.options.Addresses...)
}

// TenantID returns the tenant of calls that name none; empty for the default tenant.
func (c *Client) TenantID() string { return c.connection.options.TenantID }

// WorkerTenantIDs returns the tenants of a worker that names none: those of MILLRACE_WORKER_TENANT_IDS,
// else the tenant of the client. It is empty for the default tenant.
func (c *Client) WorkerTenantIDs() []string {
	if ids := workerTenantsFromEnvironment(); len(ids) > 0 || c.TenantID() == "" {
		return ids
	}
	return []string{c.TenantID()}
}

func (c *Client) tenant(id string) string {
	if id == "" {
		return c.connection.options.TenantID
	}
	return id
}
