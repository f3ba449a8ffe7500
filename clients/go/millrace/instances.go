package millrace

import (
	"context"
	"time"

	"millrace.dev/clients/go/gatewaypb"
	"millrace.dev/clients/go/internal/variables"
	"millrace.dev/clients/go/millracepb"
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

func (c *Client) createRequest(ctx context.Context, request *CreateInstanceRequest) (*gatewaypb.CreateProcessInstanceRequest, error) {
	text, err := c.encodeFor(ctx, request.TenantID, request.Variables, append([]string{request.BusinessID, request.RequestID}, request.Tags...)...)
	if err != nil {
		return nil, err
	}
	wire := &gatewaypb.CreateProcessInstanceRequest{
		BpmnProcessId:        request.ProcessID,
		ProcessDefinitionKey: request.ProcessDefinitionKey,
		Version:              request.Version,
		Variables:            text,
		TenantId:             c.tenant(request.TenantID),
		Tags:                 request.Tags,
	}
	if wire.Version == 0 {
		wire.Version = -1
	}
	if request.BusinessID != "" {
		wire.BusinessId = &request.BusinessID
	}
	return wire, nil
}

// CreateInstance starts an instance of a process. It returns when the instance has started.
func (c *Client) CreateInstance(ctx context.Context, request CreateInstanceRequest) (*Instance, error) {
	wire, err := c.createRequest(ctx, &request)
	if err != nil {
		return nil, err
	}
	if request.RequestID != "" {
		answer, err := c.commands.CreateProcessInstance(ctx, &millracepb.CreateProcessInstanceRequest{Instance: wire, RequestId: request.RequestID})
		if err != nil {
			return nil, err
		}
		return instanceOf(answer), nil
	}
	answer, err := c.gateway.CreateProcessInstance(ctx, wire)
	if err != nil {
		return nil, err
	}
	return instanceOf(answer), nil
}

// RunInstance starts an instance and waits until it has completed. It stores the variables of the
// instance in result, which is a pointer for encoding/json, or nil. The context says how long to
// wait; without a deadline it is 10 s. An instance that takes longer continues, and the error is
// DeadlineExceeded.
func (c *Client) RunInstance(ctx context.Context, request CreateInstanceRequest, result any) (*Instance, error) {
	wire, err := c.createRequest(ctx, &request)
	if err != nil {
		return nil, err
	}
	wait := c.connection.options.Timeout
	if deadline, ok := ctx.Deadline(); ok {
		wait = max(time.Until(deadline), time.Millisecond)
	}
	// The gateway answers at the end of its time. The answer needs a moment more.
	timeout := awaiting(wait + c.connection.options.Timeout)
	var answer interface {
		instanceFields
		GetVariables() string
	}
	if request.RequestID == "" {
		answer, err = c.gateway.CreateProcessInstanceWithResult(ctx,
			&gatewaypb.CreateProcessInstanceWithResultRequest{Request: wire, RequestTimeout: wait.Milliseconds()}, timeout)
	} else {
		answer, err = c.commands.CreateProcessInstance(ctx, &millracepb.CreateProcessInstanceRequest{
			Instance: wire, RequestId: request.RequestID, AwaitResult: true, RequestTimeoutMs: wait.Milliseconds(),
		}, timeout)
	}
	if err != nil {
		return nil, err
	}
	instance := instanceOf(answer)
	if result == nil {
		return instance, nil
	}
	text, err := c.opened(ctx, answer.GetVariables())
	if err != nil {
		return instance, err
	}
	if err := variables.Decode(text, result); err != nil {
		return instance, &Error{Code: MalformedAnswer, Method: "RunInstance", Reason: "expected variables that fit the result, but " + err.Error(), cause: err}
	}
	return instance, nil
}

type instanceFields interface {
	GetProcessInstanceKey() int64
	GetBpmnProcessId() string
	GetProcessDefinitionKey() int64
	GetVersion() int32
	GetTenantId() string
}

func instanceOf(answer instanceFields) *Instance {
	repeated, ok := answer.(interface{ GetRepeated() bool })
	return &Instance{
		Key:                  answer.GetProcessInstanceKey(),
		ProcessID:            answer.GetBpmnProcessId(),
		ProcessDefinitionKey: answer.GetProcessDefinitionKey(),
		Version:              answer.GetVersion(),
		TenantID:             answer.GetTenantId(),
		Repeated:             ok && repeated.GetRepeated(),
	}
}

// CancelInstance ends an instance and everything in it. The error is NotFound when it has ended
// already.
func (c *Client) CancelInstance(ctx context.Context, instanceKey int64) error {
	_, err := c.gateway.CancelProcessInstance(ctx, &gatewaypb.CancelProcessInstanceRequest{ProcessInstanceKey: instanceKey})
	return err
}

// SetVariables sets variables of a process instance or of an element instance. Each variable is set
// in the nearest outer scope that has it, otherwise in the process instance.
func (c *Client) SetVariables(ctx context.Context, scopeKey int64, values any) error {
	return c.setVariables(ctx, scopeKey, values, false)
}

// SetLocalVariables sets variables in exactly this scope.
func (c *Client) SetLocalVariables(ctx context.Context, scopeKey int64, values any) error {
	return c.setVariables(ctx, scopeKey, values, true)
}

func (c *Client) setVariables(ctx context.Context, scopeKey int64, values any, isLocal bool) error {
	text, err := c.encode(ctx, values)
	if err != nil {
		return err
	}
	_, err = c.gateway.SetVariables(ctx, &gatewaypb.SetVariablesRequest{ElementInstanceKey: scopeKey, Variables: text, Local: isLocal})
	return err
}

// ResolveIncident tries the failed step of an instance again. A job without retries needs some
// first: see [Client.UpdateJobRetries].
func (c *Client) ResolveIncident(ctx context.Context, incidentKey int64) error {
	_, err := c.gateway.ResolveIncident(ctx, &gatewaypb.ResolveIncidentRequest{IncidentKey: incidentKey})
	return err
}
