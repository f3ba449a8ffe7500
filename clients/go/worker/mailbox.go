// Support for long-lived runs (a run is an enqueued job): receiving messages from the run's mailbox, and restarting the
// run. A job that waits for a message can be "parked": no worker holds it meanwhile.

package worker

import (
	"context"
	"fmt"
	"slices"
	"time"

	"millrace.dev/clients/go/internal/millis"
	"millrace.dev/clients/go/millracepb"
)

// receiveNamesMax is the most names of one Receive.
const receiveNamesMax = 100

// A Message is what Client.SendToRun has sent.
type Message[T any] struct {
	Name string `json:"name"`
	Data T      `json:"data"`
}

// Receive takes the oldest message with one of these names out of the mailbox of the run. The job is parked as in [Sleep] until one
// comes. arrived is false after the timeout: 0 is no limit, and a negative one only takes a message that is there. It may repeat
// without a key, and takes nothing if it loses a [Race] in a branch of [Single].
//
// For messages with different data, let T be json.RawMessage. It needs a job that is no task of a process.
func Receive[T any](ctx context.Context, timeout time.Duration, names ...string) (message Message[T], arrived bool, err error) {
	r, err := runOf(ctx)
	if err != nil {
		return message, false, err
	}
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	if len(names) == 0 || len(names) > receiveNamesMax || names[0] == "" {
		return message, false, r.refuse(fmt.Errorf("expected 1 to %d names to receive, none empty, but got %q", receiveNamesMax, names))
	}
	entry := &millracepb.NewEntry{Receive: &millracepb.ReceiveEntry{Names: names, TimeoutMs: millis.Optional(timeout)}}
	return awaitEntry[Message[T]](ctx, waitKind, receiveName(names, r.old != nil), entry)
}

// Restart begins the run anew with this input, an empty journal and other idempotency keys, so an endless loop never meets the
// limits of the journal. Its key, id, options and mailbox stay. The error is never nil, and usually [ErrParked]: return it.
//
// It needs a job that is no task of a process.
func Restart(ctx context.Context, input any) error {
	r, err := runOf(ctx)
	if err != nil {
		return err
	}
	text, err := r.inputEncoder(restartName)(input)
	if err != nil {
		return r.refuse(fmt.Errorf("restart: %w", err))
	}
	_, err = r.settleAll(ctx, callKind, restartName, &millracepb.NewEntry{Restart: &millracepb.RestartEntry{Variables: text}})
	return err
}
