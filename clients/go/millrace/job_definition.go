package millrace

import "context"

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

// Result waits for what the handler has returned, as [Client.Result] does.
func (d JobDefinition[In, Out]) Result(ctx context.Context, client *Client, key int64) (Out, error) {
	var result Out
	err := client.Result(ctx, key, &result)
	return result, err
}
