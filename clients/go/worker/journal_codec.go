// Where the names and messages of journal entries pass the codec.

package worker

import (
	"context"
	"sync"

	"google.golang.org/protobuf/proto"
	"millrace.dev/clients/go/internal/variables"
	"millrace.dev/clients/go/millracepb"
)

var plainNameWarning sync.Once

// hidden returns copies of new entries as the broker gets them.
func (h *heldJob) hidden(ctx context.Context, entries []*millracepb.NewEntry) ([]*millracepb.NewEntry, error) {
	if h.codec == nil {
		return entries, nil
	}
	copies := make([]*millracepb.NewEntry, len(entries))
	for index := range entries {
		entry := proto.Clone(entries[index]).(*millracepb.NewEntry)
		copies[index] = entry
		switch step := entry.GetStep(); {
		case step != nil:
			texts, err := h.codec.HideStep(ctx, variables.Entry{Name: entry.Name, Value: step.Value, Message: step.Failure.GetMessage()})
			if err != nil {
				return nil, err
			}
			entry.Name, step.Value = texts.Name, texts.Value
			if step.Failure != nil {
				step.Failure.Message = texts.Message
			}
		case entry.GetSleep() != nil && h.codec.Alias(entry.Name) != entry.Name:
			entry.Name = h.codec.Alias(entry.Name)
		}
		if (entry.Name == entries[index].Name && h.codec.HasSecret(entry.Name)) || h.codec.HasSecret(entry.GetWait().GetCorrelationKey()) {
			plainNameWarning.Do(func() {
				h.session.log.Warn("the name or key of a step, sleep, wait or call has a sealed value, which the broker stores in plain: use an id", "type", h.task.jobType)
			})
		}
	}
	return copies, nil
}

// reveal gives a settled entry the name and the message that its handler knows.
func (h *heldJob) reveal(entry *millracepb.JournalEntry) error {
	if h.codec == nil {
		return nil
	}
	texts, err := h.codec.Reveal(h.codec.ctx, variables.Entry{Name: entry.Name, Value: entry.Value, Message: entry.Failure.GetMessage()})
	if err != nil {
		return err
	}
	entry.Name, entry.Value = texts.Name, texts.Value
	if entry.Failure != nil {
		entry.Failure.Message = texts.Message
	}
	return nil
}
