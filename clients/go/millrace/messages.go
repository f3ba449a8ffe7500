package millrace

import (
	"context"
	"time"

	"millrace.dev/clients/go/api"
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
	message := api.PublishMessageRequest{
		Name: request.Name, CorrelationKey: request.CorrelationKey, TimeToLive: request.TimeToLive, MessageID: request.MessageID,
		Variables: request.Variables, TenantID: request.TenantID,
	}
	if request.RequestID != "" {
		answer, err := c.API().PublishMessageOnce(ctx, api.PublishMessageOnceRequest{Message: message, RequestID: request.RequestID})
		return answer.MessageKey, err
	}
	answer, err := c.API().PublishMessage(ctx, message)
	return answer.Key, err
}

// BroadcastSignal sends a signal to all elements that wait for it, and returns its key.
func (c *Client) BroadcastSignal(ctx context.Context, name string, values any) (key int64, err error) {
	answer, err := c.API().BroadcastSignal(ctx, api.BroadcastSignalRequest{SignalName: name, Variables: values})
	return answer.Key, err
}
