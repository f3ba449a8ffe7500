// Waits for the result of a run (an enqueued job) or of a process instance, by repeated long polls.

package millrace

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"millrace.dev/clients/go/api"
	"millrace.dev/clients/go/internal/variables"
)

// resultWait is how long the gateway waits in one call.
const resultWait = 50 * time.Second

// outagePause is the time until a wait goes on, when the retries of one call have run out.
const outagePause = time.Second

// A ResultError says why an instance has no result.
type ResultError struct {
	// Key is that of the instance.
	Key int64
	// Incident stops the instance until it is resolved. It is nil if the instance has ended.
	Incident *Incident
	// Failure is the last error of a run that has ended as failed.
	Failure string

	hasFailed bool
}

// State tells a canceled instance, an incident and a run that has ended as failed apart.
func (e *ResultError) State() api.ResultState {
	switch {
	case e.hasFailed:
		return api.ResultStateFailed
	case e.Incident != nil:
		return api.ResultStateIncident
	}
	return api.ResultStateCanceled
}

// An Incident is a problem that stops an instance.
type Incident struct {
	Key int64
	// ProcessInstanceKey names the instance that has it, which may be a called one.
	ProcessInstanceKey int64
	ElementID          string
	// Type is a name such as "JOB_NO_RETRIES".
	Type    string
	Message string
}

// Error names the instance and the cause.
func (e *ResultError) Error() string {
	if e.hasFailed {
		return fmt.Sprintf("expected a result of instance %d, but it has failed: %s", e.Key, e.Failure)
	}
	if e.Incident == nil {
		return fmt.Sprintf("expected a result of instance %d, but it was canceled", e.Key)
	}
	return fmt.Sprintf("expected a result of instance %d, but it has the incident %s: %s", e.Key, e.Incident.Type, e.Incident.Message)
}

// Result waits until an instance has completed, for as long as the context lasts, also through an outage. It stores what the
// handler of an enqueued job has returned, or the variables of another instance, in result: a pointer for
// encoding/json, or nil. It fails with a [*ResultError] at an incident, a cancellation or a run that has
// ended as failed, and with NotFound if the history has no such instance.
func (c *Client) Result(ctx context.Context, key int64, result any) error {
	for {
		answer, err := c.API().GetResult(ctx, api.GetResultRequest{ProcessInstanceKey: key, Wait: resultWait})
		if outage, ok := errors.AsType[*Error](err); ok && outage.Retryable && ctx.Err() == nil && c.connection.options.Retry.Attempts != 1 {
			select {
			case <-time.After(outagePause + outage.RetryAfter()):
			case <-ctx.Done(): // The next call returns its error.
			}
			continue
		}
		if err != nil {
			return err
		}
		key = answer.ProcessInstanceKey
		switch answer.State {
		case api.ResultStateRunning:
		case api.ResultStateCompleted:
			return c.decodeResult(ctx, "GetResult", answer.Result.String(), result)
		case api.ResultStateCanceled:
			return &ResultError{Key: key}
		case api.ResultStateFailed:
			return &ResultError{Key: key, Failure: answer.Failure, hasFailed: true}
		case api.ResultStateIncident:
			incident := cmp.Or(answer.Incident, &api.ResultIncident{})
			return &ResultError{Key: key, Incident: &Incident{
				Key: incident.IncidentKey, ProcessInstanceKey: incident.ProcessInstanceKey, ElementID: incident.ElementID,
				Type: incident.ErrorType, Message: incident.ErrorMessage,
			}}
		default:
			return &Error{Code: MalformedAnswer, Method: "GetResult", Reason: "expected a known state, but got " + string(answer.State)}
		}
	}
}

func (c *Client) decodeResult(ctx context.Context, method, text string, result any) error {
	if result == nil {
		return nil
	}
	text, err := c.opened(ctx, text)
	if err != nil {
		return err
	}
	if err := variables.DecodeRunResult(text, result); err != nil {
		return &Error{Code: MalformedAnswer, Method: method, Reason: fmt.Sprintf("expected a result that fits %T, but %v", result, err), cause: err}
	}
	return nil
}
