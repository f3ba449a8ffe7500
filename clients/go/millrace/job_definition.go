package millrace

import (
	"context"

	"millrace.dev/clients/go/internal/hooks"
	"millrace.dev/clients/go/internal/variables"
)

// A JobDefinition gives a job type the Go types of its input and its result, and its options. It has no
// handler, so producers and workers can share it.
//
//	var SendMail = millrace.JobDefinition[Mail, Sent]{Type: "send-mail"}
type JobDefinition[In, Out any] struct {
	Type    string
	Options JobOptions
}

// Request returns the request for one job. Set its ID or Delay, or give many to [Client.EnqueueAll].
func (d JobDefinition[In, Out]) Request(input In) EnqueueRequest {
	return EnqueueRequest{Type: d.Type, Variables: input, Options: d.Options}
}

// Enqueue starts a job, as [Client.Enqueue] does.
func (d JobDefinition[In, Out]) Enqueue(ctx context.Context, client *Client, input In) (Run, error) {
	return client.Enqueue(ctx, d.Request(input))
}

// Complete completes an enqueued job whose handler has returned worker.ErrCompleteLater. jobKey is the Key of that worker.Job, not
// of the run. As from a handler, a result that is no object travels as {"value": result}. It fails with NotFound if the job has ended.
func (d JobDefinition[In, Out]) Complete(ctx context.Context, client *Client, jobKey int64, result Out) error {
	text, err := variables.EncodeRunResult(result, func(values any) (string, error) { return client.encodeFor(ctx, "", values) })
	if err != nil {
		return err
	}
	return client.CompleteJob(ctx, jobKey, hooks.Encoded(text))
}

// Result waits for what the handler has returned, as [Client.Result] does.
func (d JobDefinition[In, Out]) Result(ctx context.Context, client *Client, key int64) (Out, error) {
	var result Out
	err := client.Result(ctx, key, &result)
	return result, err
}
