package millrace

import (
	"cmp"
	"context"
	"time"

	"millrace.dev/clients/go/api"
)

// A CreateInstanceRequest names the process to start: by its id, or by the key of its definition.
type CreateInstanceRequest struct {
	// ProcessID is the id in the model.
	ProcessID string
	// ProcessDefinitionKey starts exactly this definition. ProcessID is not needed then.
	ProcessDefinitionKey int64
	// Version of the process. Default: the latest.
	Version int32
	// Variables are anything that encoding/json writes as an object.
	Variables any
	TenantID  string
	// BusinessID is an id that you choose, at most 256 characters. Called instances inherit it.
	BusinessID string
	Tags       []string
	// RequestID makes the command safe to repeat: Millrace answers a second request with this id with
	// the first instance. At most 128 characters. Zeebe does not know it.
	RequestID string
}

// An Instance is a process instance that was started.
type Instance struct {
	Key                  int64
	ProcessID            string
	ProcessDefinitionKey int64
	Version              int32
	TenantID             string
	// Repeated: an earlier command with the same RequestID started it.
	Repeated bool
}

// CreateInstance starts an instance of a process. It returns when the instance has started.
func (c *Client) CreateInstance(ctx context.Context, request CreateInstanceRequest) (*Instance, error) {
	if request.RequestID != "" {
		return c.createOnce(ctx, request, 0, nil)
	}
	answer, err := c.API().CreateProcessInstance(ctx, request.typed())
	if err != nil {
		return nil, err
	}
	return &Instance{answer.ProcessInstanceKey, answer.BPMNProcessID, answer.ProcessDefinitionKey, answer.Version, answer.TenantID, false}, nil
}

// RunInstance starts an instance and waits until it has completed. It stores the variables of the
// instance in result, which is a pointer for encoding/json, or nil. The context says how long to
// wait; without a deadline it is 10 s. An instance that takes longer continues, and the error is
// DeadlineExceeded.
func (c *Client) RunInstance(ctx context.Context, request CreateInstanceRequest, result any) (*Instance, error) {
	wait := c.connection.options.Timeout
	if deadline, ok := ctx.Deadline(); ok {
		wait = max(time.Until(deadline), time.Millisecond)
	}
	if request.RequestID != "" {
		return c.createOnce(ctx, request, wait, result)
	}
	awaited := api.CreateProcessInstanceWithResultRequest{Request: request.typed(), RequestTimeout: wait}
	answer, err := c.API().CreateProcessInstanceWithResult(ctx, awaited)
	if err != nil {
		return nil, err
	}
	instance := &Instance{answer.ProcessInstanceKey, answer.BPMNProcessID, answer.ProcessDefinitionKey, answer.Version, answer.TenantID, false}
	return instance, c.decodeResult(ctx, "RunInstance", answer.Variables.String(), result)
}

func (r CreateInstanceRequest) typed() api.CreateProcessInstanceRequest {
	return api.CreateProcessInstanceRequest{
		BPMNProcessID: r.ProcessID, ProcessDefinitionKey: r.ProcessDefinitionKey, Version: cmp.Or(r.Version, -1), Variables: r.Variables,
		TenantID: r.TenantID, Tags: r.Tags, BusinessID: unlessZero(r.BusinessID),
	}
}

// createOnce does not await the result if wait is 0.
func (c *Client) createOnce(ctx context.Context, request CreateInstanceRequest, wait time.Duration, result any) (*Instance, error) {
	answer, err := c.API().CreateProcessInstanceOnce(ctx, api.CreateProcessInstanceOnceRequest{
		Instance: request.typed(), RequestID: request.RequestID, AwaitResult: wait > 0, RequestTimeout: wait,
	})
	if err != nil {
		return nil, err
	}
	instance := &Instance{answer.ProcessInstanceKey, answer.BPMNProcessID, answer.ProcessDefinitionKey, answer.Version, answer.TenantID, answer.Repeated}
	return instance, c.decodeResult(ctx, "RunInstance", answer.Variables.String(), result)
}

// CancelInstance ends an instance and everything in it. The error is NotFound when it has ended
// already.
func (c *Client) CancelInstance(ctx context.Context, instanceKey int64) error {
	_, err := c.API().CancelProcessInstance(ctx, api.CancelProcessInstanceRequest{ProcessInstanceKey: instanceKey})
	return err
}

// SetVariables sets variables of a process instance or of an element instance. Each variable is set
// in the nearest outer scope that has it, otherwise in the process instance.
func (c *Client) SetVariables(ctx context.Context, scopeKey int64, values any) error {
	_, err := c.API().SetVariables(ctx, api.SetVariablesRequest{ElementInstanceKey: scopeKey, Variables: values})
	return err
}

// SetLocalVariables sets variables in exactly this scope.
func (c *Client) SetLocalVariables(ctx context.Context, scopeKey int64, values any) error {
	_, err := c.API().SetVariables(ctx, api.SetVariablesRequest{ElementInstanceKey: scopeKey, Variables: values, Local: true})
	return err
}

// ResolveIncident tries the failed step of an instance again. A job without retries needs some
// first: see [Client.UpdateJobRetries].
func (c *Client) ResolveIncident(ctx context.Context, incidentKey int64) error {
	_, err := c.API().ResolveIncident(ctx, api.ResolveIncidentRequest{IncidentKey: incidentKey})
	return err
}
