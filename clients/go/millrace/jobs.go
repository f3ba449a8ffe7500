package millrace

import (
	"context"
	"errors"
	"time"

	"millrace.dev/clients/go/api"
	"millrace.dev/clients/go/internal/variables"
)

// CompleteJob completes a job, for example one that a person or another system has worked on. Jobs
// of a worker are completed when their handler returns. The result is an object or nil; for other
// results of an enqueued job, see [JobDefinition.Complete].
func (c *Client) CompleteJob(ctx context.Context, jobKey int64, result any) error {
	_, err := c.API().CompleteJob(ctx, api.CompleteJobRequest{JobKey: jobKey, Variables: result})
	if refusal, ok := errors.AsType[*Error](err); errors.Is(err, variables.ErrNoObject) && ok {
		refusal.Reason += ". For such a result of an enqueued job, use JobDefinition.Complete"
	}
	return err
}

// A FailJobRequest says why a job failed, and how it goes on.
type FailJobRequest struct {
	JobKey int64
	// Retries are the attempts that are left. With 0 the job fails for good.
	Retries int32
	// Message is the text for the incident.
	Message string
	// Backoff is the wait before the next attempt.
	Backoff time.Duration
	// Variables are local to the element.
	Variables any
}

// FailJob reports that an attempt failed.
func (c *Client) FailJob(ctx context.Context, request FailJobRequest) error {
	_, err := c.API().FailJob(ctx, api.FailJobRequest{
		JobKey: request.JobKey, Retries: request.Retries, ErrorMessage: request.Message, RetryBackOff: request.Backoff, Variables: request.Variables,
	})
	return err
}

// ThrowError throws a BPMN error at the element of a job. An error event in the diagram catches it.
func (c *Client) ThrowError(ctx context.Context, jobKey int64, code, message string, values any) error {
	_, err := c.API().ThrowError(ctx, api.ThrowErrorRequest{JobKey: jobKey, ErrorCode: code, ErrorMessage: message, Variables: values})
	return err
}

// UpdateJobRetries sets the attempts that a job has left, at least 1.
func (c *Client) UpdateJobRetries(ctx context.Context, jobKey int64, retries int32) error {
	_, err := c.API().UpdateJobRetries(ctx, api.UpdateJobRetriesRequest{JobKey: jobKey, Retries: retries})
	return err
}

// UpdateJobTimeout sets the lease of a job to end so long from now.
func (c *Client) UpdateJobTimeout(ctx context.Context, jobKey int64, lease time.Duration) error {
	_, err := c.API().UpdateJobTimeout(ctx, api.UpdateJobTimeoutRequest{JobKey: jobKey, Timeout: lease})
	return err
}
