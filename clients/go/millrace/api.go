// Joins the generated calls to the connection and the codec of a client.

package millrace

import (
	"context"
	"time"

	"millrace.dev/clients/go/api"
)

// API returns a typed method for each call of the contract, such as those for runs, searches, batch operations and user tasks.
func (c *Client) API() api.Client { return api.New(transport{c}) }

type transport struct{ client *Client }

func (t transport) Call(ctx context.Context, path string, request, answer any, wait time.Duration) error {
	connection := t.client.connection
	if creation, ok := request.(interface{ GetAwaitResult() bool }); wait <= 0 || (ok && !creation.GetAwaitResult()) {
		return connection.Invoke(ctx, path, request, answer)
	}
	// The gateway answers at the end of its time. The answer needs a moment more.
	return connection.Invoke(ctx, path, request, answer, awaiting(max(wait, wait+connection.options.Timeout)))
}

func (t transport) Tenant(id string) string { return t.client.tenant(id) }

func (t transport) Encode(ctx context.Context, tenantID string, values any, keys []string) (string, error) {
	return t.client.encodeFor(ctx, tenantID, values, keys...)
}

func (t transport) Decode(ctx context.Context, text string, target any) error {
	return t.client.decodeResult(ctx, "", text, target)
}

func (transport) Invalid(err error) error { return valueError(InvalidArgument, err) }
