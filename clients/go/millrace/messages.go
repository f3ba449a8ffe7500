package millrace

import (
	"context"
	"errors"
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
	// TimeToLive is how long the message is kept when no instance waits for it; a negative one drops it.
	// Default: if nothing takes it, it is kept for an hour, but only for the runs and instances that are
	// open now. Zeebe drops it.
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
		Name: request.Name, CorrelationKey: request.CorrelationKey, TimeToLive: max(0, request.TimeToLive), MessageID: request.MessageID,
		Variables: request.Variables, TenantID: request.TenantID,
	}
	if request.RequestID != "" || request.TimeToLive == 0 {
		once := api.PublishMessageOnceRequest{Message: message, RequestID: request.RequestID, BufferForOpen: new(request.TimeToLive == 0)}
		// Zeebe has only its own call.
		if answer, err := c.API().PublishMessageOnce(ctx, once); request.RequestID != "" || !errors.Is(err, Unimplemented) {
			return answer.MessageKey, err
		}
	}
	answer, err := c.API().PublishMessage(ctx, message)
	return answer.Key, err
}

// BroadcastSignal sends a signal to all elements that wait for it, and returns its key.
func (c *Client) BroadcastSignal(ctx context.Context, name string, values any) (key int64, err error) {
	answer, err := c.API().BroadcastSignal(ctx, api.BroadcastSignalRequest{SignalName: name, Variables: values})
	return answer.Key, err
}
