package millrace

import (
	"context"
	"time"

	"millrace.dev/clients/go/gatewaypb"
	"millrace.dev/clients/go/millracepb"
)

// A PublishMessageRequest is a message for process instances.
type PublishMessageRequest struct {
	// Name of the message in the model.
	Name string
	// CorrelationKey says which instance gets the message. When it is empty, the message can only
	// start instances.
	CorrelationKey string
	// TimeToLive is how long the message is kept when no instance waits for it. Default: it is not
	// kept.
	TimeToLive time.Duration
	// MessageID: while the message is kept, others with its id are refused with AlreadyExists.
	MessageID string
	Variables any
	TenantID  string
	// RequestID makes the command safe to repeat, and the answer to a second one is the first one's.
	// At most 128 characters. Zeebe does not know it.
	RequestID string
}

// PublishMessage publishes a message and returns its key.
func (c *Client) PublishMessage(ctx context.Context, request PublishMessageRequest) (key int64, err error) {
	text, err := c.encodeFor(ctx, request.TenantID, request.Variables, request.Name, request.CorrelationKey, request.MessageID, request.RequestID)
	if err != nil {
		return 0, err
	}
	wire := &gatewaypb.PublishMessageRequest{
		Name:           request.Name,
		CorrelationKey: request.CorrelationKey,
		TimeToLive:     request.TimeToLive.Milliseconds(),
		MessageId:      request.MessageID,
		Variables:      text,
		TenantId:       c.tenant(request.TenantID),
	}
	if request.RequestID != "" {
		answer, err := c.commands.PublishMessage(ctx, &millracepb.PublishMessageRequest{Message: wire, RequestId: request.RequestID})
		return answer.GetMessageKey(), err
	}
	answer, err := c.gateway.PublishMessage(ctx, wire)
	return answer.GetKey(), err
}

// BroadcastSignal sends a signal to all elements that wait for it, and returns its key.
func (c *Client) BroadcastSignal(ctx context.Context, name string, values any) (key int64, err error) {
	text, err := c.encode(ctx, values, name)
	if err != nil {
		return 0, err
	}
	answer, err := c.gateway.BroadcastSignal(ctx, &gatewaypb.BroadcastSignalRequest{SignalName: name, Variables: text, TenantId: c.tenant("")})
	return answer.GetKey(), err
}
