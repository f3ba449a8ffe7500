// The in-memory test broker's messages: published ones, for which a handler waits by name and correlation key, and
// those that are sent to the mailbox of one run (an enqueued job).

package memory

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"millrace.dev/clients/go/gatewaypb"
	"millrace.dev/clients/go/millracepb"
)

// A message marshals to the JSON that a handler receives from its mailbox.
type message struct {
	Name string          `json:"name"`
	Data json.RawMessage `json:"data"`

	id, correlationKey string
	keptUntil          int64
	// takers are the job types that have received this published message. Each type gets it once.
	takers []string
	// openBelow is set for a message without a time to live that nobody awaited. Only one run gets it, and only one
	// that existed already, so whose key is lower.
	openBelow int64
}

func (b *broker) publishMessage(_ context.Context, request *gatewaypb.PublishMessageRequest) (*gatewaypb.PublishMessageResponse, error) {
	own := &message{
		Name: request.Name, Data: []byte(cmp.Or(request.Variables, "{}")), id: request.MessageId, correlationKey: request.CorrelationKey, keptUntil: never,
	}
	if own.id != "" && slices.ContainsFunc(b.messages, func(m *message) bool { return m.id == own.id && b.fits(m, own.Name, own.correlationKey) }) {
		return nil, status.Errorf(codes.AlreadyExists, "expected a new message, but one with the id %q is kept", own.id)
	}
	b.messages = append(b.messages, own)
	b.react()
	own.keptUntil = b.now + request.TimeToLive
	return &gatewaypb.PublishMessageResponse{Key: b.newKey()}, nil
}

// earlyMs is how long a broker keeps a message without a time to live.
const earlyMs = 3_600_000

func (b *broker) publishOnce(ctx context.Context, request *millracepb.PublishMessageRequest) (*millracepb.PublishMessageResponse, error) {
	place := len(b.messages)
	answer, err := b.publishMessage(ctx, request.Message)
	if err == nil && request.GetBufferForOpen() && len(b.messages[place].takers) == 0 {
		b.messages[place].keptUntil, b.messages[place].openBelow = b.now+earlyMs, answer.Key
	}
	return &millracepb.PublishMessageResponse{MessageKey: answer.GetKey()}, err
}

func (b *broker) fits(m *message, name, correlationKey string) bool {
	return m.Name == name && m.correlationKey == correlationKey && m.keptUntil > b.now
}

func (r *run) takePublished(entry *openEntry) *millracepb.JournalEntry {
	wait := entry.GetWait()
	for _, m := range r.messages {
		isForRun := !slices.Contains(m.takers, r.jobType) && (m.openBelow == 0 || r.key < m.openBelow)
		if r.fits(m, cmp.Or(wait.MessageName, entry.Name), wait.CorrelationKey) && isForRun {
			m.takers = append(m.takers, r.jobType)
			if m.openBelow != 0 {
				m.keptUntil = r.now
			}
			return &millracepb.JournalEntry{Value: string(m.Data)}
		}
	}
	return nil
}

func (b *broker) sendToRun(_ context.Context, request *millracepb.SendToRunRequest) (*millracepb.SendToRunResponse, error) {
	r := b.openRun(request.Ref)
	if failed := b.failedRun(request.Ref); failed != nil && request.NameUnderEdition != nil {
		// No run is retried here, so nobody reads the message.
		return &millracepb.SendToRunResponse{Key: failed.key}, nil
	}
	isNew := r == nil
	if isNew && request.OrEnqueue == nil {
		return nil, status.Error(codes.NotFound, "expected an open run, but there is none")
	}
	if isNew {
		r = b.start(request.OrEnqueue)
	}
	r.mailbox = append(r.mailbox, &message{Name: cmp.Or(request.GetNameUnderEdition(), request.Name), Data: []byte(cmp.Or(request.Data, "{}"))})
	return &millracepb.SendToRunResponse{Key: r.key, Enqueued: isNew}, nil
}

func (r *run) takeSent(entry *openEntry) *millracepb.JournalEntry {
	index := slices.IndexFunc(r.mailbox, func(m *message) bool { return slices.Contains(entry.Receive.Names, m.Name) })
	if index < 0 {
		return nil
	}
	result := &millracepb.JournalEntry{Value: textOf(r.mailbox[index])}
	r.mailbox = slices.Delete(r.mailbox, index, index+1)
	return result
}
