// Commands for one run: an enqueued, scheduled or called job.

package millrace

import (
	"context"

	"millrace.dev/clients/go/api"
)

// A RunRef names a run: by its Key, or by its Type and ID.
type RunRef struct {
	Key      int64
	Type, ID string
	// TenantID goes with an ID. Default: that of the client.
	TenantID string
}

// API returns the same reference for the calls of [Client.API].
func (r RunRef) API() api.RunRef {
	return api.RunRef{Key: r.Key, Type: r.Type, ID: r.ID, TenantID: r.TenantID}
}

// A SendRequest is a message for the mailbox of a run.
type SendRequest struct {
	To RunRef
	// Name has 1 to 100 characters.
	Name string
	// Data is anything that encoding/json writes as an object.
	Data any
	// OrEnqueue is started with the type, the id and the tenant of To, unless such a run is open. Default: nothing is started.
	OrEnqueue *EnqueueRequest
	// RequestID makes a second call of the program harmless. Default: only the client's own retries are.
	RequestID string
}

// SendToRun adds a message to the mailbox of a run, where it stays until the handler takes it with worker.Receive. It returns the key
// of that run, and whether this call has started it. It fails with NotFound if no such run is open, and
// with FailedPrecondition if the mailbox is full. A run that has ended as failed takes the
// message for its retry.
func (c *Client) SendToRun(ctx context.Context, request SendRequest) (key int64, enqueued bool, err error) {
	to := request.To
	message := api.SendToRunRequest{Ref: to.API(), NameUnderEdition: &request.Name, Data: request.Data, RequestID: request.RequestID}
	if request.OrEnqueue != nil {
		job := *request.OrEnqueue
		job.Type, job.ID, job.TenantID = to.Type, to.ID, to.TenantID
		if message.OrEnqueue, err = job.typed(false); err != nil {
			return 0, false, err
		}
	}
	answer, err := c.API().SendToRun(ctx, message)
	return answer.Key, answer.Enqueued, err
}

// CancelRun cancels a run and what it has called. Unlike [Client.CancelInstance], it lets a worker undo the steps of the run. It
// returns false if no such run is open.
func (c *Client) CancelRun(ctx context.Context, ref RunRef) (canceled bool, err error) {
	answer, err := c.API().CancelRun(ctx, api.CancelRunRequest{Ref: ref.API()})
	return answer.Run != nil, err
}
