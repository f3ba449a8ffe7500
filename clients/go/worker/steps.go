// Durable steps, as handlers see them. The rules are those of the worker protocol, "Durable steps".

package worker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"
	"millrace.dev/clients/go/millrace"
	"millrace.dev/clients/go/millracepb"
)

// ErrParked is the error of a sleep, wait or call that goes on in the broker. The context of the handler
// ends with it, too. Return it, and undo nothing: the handler runs again when the job wakes.
var ErrParked = errors.New("the job is parked until a sleep, wait or call has ended")

// A StepOption is a setting of one step.
type StepOption func(*stepSettings)

type stepSettings struct {
	attempts int
	backoff  millrace.Backoff
}

// StepAttempts tries a step so often before the handler sees its failure. A [Permanent] error and a
// [*BPMNError] end the tries. Default: 1.
func StepAttempts(attempts int) StepOption { return func(s *stepSettings) { s.attempts = attempts } }

// StepBackoff sets the durable pause between two tries, which doubles. Default: from 1 s to 1 minute.
func StepBackoff(from, to time.Duration) StepOption {
	return func(s *stepSettings) { s.backoff = millrace.Backoff{From: from, To: to} }
}

// Step runs code and stores its result in the journal of the job. In later runs of the handler it returns
// that result at once. The result always comes back from JSON, also the first time.
//
// The code runs at least once, in the calling goroutine. id is its idempotency key for other systems. Its
// error becomes a [*StepError], unless it is a [*BPMNError]. Any other error of Step means that this
// run of the handler, or ctx, has ended: return it.
//
// ctx is the context of a handler, or derived from it. The name has 1 to 256 characters. It may repeat
// in a loop, but not in goroutines that run side by side.
func Step[T any](ctx context.Context, name string, code func(ctx context.Context, id string) (T, error), options ...StepOption) (result T, err error) {
	r, err := runOf(ctx)
	if err != nil {
		return result, err
	}
	settings := stepSettings{attempts: 1, backoff: millrace.Backoff{From: time.Second, To: time.Minute}}
	for _, option := range options {
		option(&settings)
	}
	if settings.attempts < 1 || settings.backoff.From <= 0 || settings.backoff.To < settings.backoff.From {
		return result, r.refuse(fmt.Errorf("expected at least 1 attempt and a backoff with 0 < from <= to for the step %q, but got %d and %v", name, settings.attempts, settings.backoff))
	}
	id, wait := "", settings.backoff.From
	for try := 1; ; try++ {
		u, err := r.begin(ctx, stepKind, name, nil)
		if err != nil {
			return result, err
		}
		id = cmp.Or(id, fmt.Sprintf("%s:%s:%d", r.jobID, name, u.key.occurrence))
		hasTries := try < settings.attempts
		if err := r.step(u, hasTries, func(ctx context.Context) (any, error) { return code(ctx, id) }); err != nil {
			return result, err
		}
		if !hasTries || !mayTryAgain(u.result.Failure) {
			err := r.decode(u, &result)
			return result, err
		}
		asked := time.Duration(0)
		if failure := (*Failure)(nil); errors.As(u.cause, &failure) {
			asked = failure.Backoff
		}
		if err := Sleep(ctx, name, max(wait, asked)); err != nil {
			return result, err
		}
		wait += min(wait, settings.backoff.To-wait)
	}
}

// Sleep waits by the clock of the broker. The job is parked meanwhile: it holds no slot, and uses no
// attempt. Return the error, which is usually [ErrParked].
func Sleep(ctx context.Context, name string, duration time.Duration) error {
	return sleep(ctx, name, &millracepb.SleepEntry{End: &millracepb.SleepEntry_DurationMs{DurationMs: max(0, duration.Milliseconds())}})
}

// SleepUntil is [Sleep] until a time.
func SleepUntil(ctx context.Context, name string, end time.Time) error {
	return sleep(ctx, name, &millracepb.SleepEntry{End: &millracepb.SleepEntry_UntilMs{UntilMs: max(0, end.UnixMilli())}})
}

func sleep(ctx context.Context, name string, entry *millracepb.SleepEntry) error {
	_, _, err := awaitEntry[struct{}](ctx, sleepKind, &millracepb.NewEntry{Name: name, Kind: &millracepb.NewEntry_Sleep{Sleep: entry}})
	return err
}

// A Wait says which message [WaitFor] waits for.
type Wait struct {
	// CorrelationKey is that of the message. It is required.
	CorrelationKey string
	// Message is the name of the message. Default: the name of the wait.
	Message string
	// Timeout is the longest wait. Default: no limit. Negative: it is over at once.
	Timeout time.Duration
}

// WaitFor waits for a message, and returns its variables. arrived is false after the timeout. The job is
// parked as in [Sleep]. A message that comes before the wait needs a time to live.
func WaitFor[T any](ctx context.Context, name string, wait Wait) (message T, arrived bool, err error) {
	if wait.CorrelationKey == "" {
		return message, false, refuseIn(ctx, fmt.Errorf("expected a correlation key for the wait %q, but it is empty", name))
	}
	entry := &millracepb.WaitEntry{MessageName: wait.Message, CorrelationKey: wait.CorrelationKey}
	if wait.Timeout != 0 {
		entry.TimeoutMs = proto.Int64(max(0, wait.Timeout.Milliseconds()))
	}
	return awaitEntry[T](ctx, waitKind, &millracepb.NewEntry{Name: name, Kind: &millracepb.NewEntry_Wait{Wait: entry}})
}

// Call enqueues a job, and returns its result. The calling job is parked as in [Sleep]. The error is a
// [*BPMNError] if the called job ends with one, and a [*StepError] of the type "Canceled" if it is
// canceled. An incident keeps the caller waiting.
func Call[In, Out any](ctx context.Context, name string, job millrace.JobDefinition[In, Out], input In) (Out, error) {
	options := job.Options
	return callEntry[Out](ctx, name, input, &millracepb.CallEntry{
		Target: &millracepb.CallEntry_JobType{JobType: job.Type}, Attempts: options.Attempts, Priority: options.Priority,
		BackoffFromMs: options.Backoff.From.Milliseconds(), BackoffToMs: options.Backoff.To.Milliseconds(),
	})
}

// CallProcess is [Call] for the latest version of a process. Its result is the variables at its end.
func CallProcess[Out any](ctx context.Context, name, processID string, input any) (Out, error) {
	return callEntry[Out](ctx, name, input, &millracepb.CallEntry{Target: &millracepb.CallEntry_ProcessId{ProcessId: processID}})
}

func callEntry[Out any](ctx context.Context, name string, input any, entry *millracepb.CallEntry) (result Out, err error) {
	r, err := runOf(ctx)
	if err != nil {
		return result, err
	}
	if entry.Variables, err = r.encodeCall(name, input); err != nil {
		return result, r.refuse(fmt.Errorf("call %q: %w", name, err))
	}
	result, _, err = awaitEntry[Out](ctx, callKind, &millracepb.NewEntry{Name: name, Kind: &millracepb.NewEntry_Call{Call: entry}})
	return result, err
}

// awaitEntry waits until the broker has settled a sleep, wait or call.
func awaitEntry[T any](ctx context.Context, kind millracepb.EntryKind, entry *millracepb.NewEntry) (result T, hasValue bool, err error) {
	r, err := runOf(ctx)
	if err != nil {
		return result, false, err
	}
	if _, err := proto.Marshal(entry); err != nil {
		return result, false, r.refuse(fmt.Errorf("expected texts in UTF-8 for %q, but %w", entry.Name, err))
	}
	u, err := r.begin(ctx, kind, entry.Name, entry)
	if err == nil {
		err = r.await(ctx, u)
	}
	if err != nil {
		return result, false, err
	}
	err = r.decode(u, &result)
	return result, err == nil && u.result.Value != "", err
}

// HandleJob adds the job type of a definition to a worker, as [Worker.Handle] does.
func HandleJob[In, Out any](w *Worker, job millrace.JobDefinition[In, Out], handle func(ctx context.Context, job *Job, input In) (Out, error), options ...TaskOption) {
	w.Handle(job.Type, Typed(handle), options...)
}
