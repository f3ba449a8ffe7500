// The tries of one step: how its code runs, and what the journal gets when that returns, panics or is cut off.

package worker

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"strconv"
	"time"

	"google.golang.org/protobuf/proto"
	"millrace.dev/clients/go/millracepb"
)

// droppedWaitMax is the longest time for which a replay waits until the handler cancels a step that it has cancelled before.
const droppedWaitMax = time.Minute

// A stepCall is one call of Step.
type stepCall struct {
	stepSettings
	// id is the idempotency key, from the first try on.
	id   string
	code func(ctx context.Context, id string) (any, error)
	// readBack is variables.ReadBack for the type of the result.
	readBack func(result any) (change string, err error)
}

// tryAll returns the last try of a step.
func (r *stepRun) tryAll(ctx context.Context, name string, step *stepCall) (*use, error) {
	u, wait := &use{step: step}, step.backoff.From
	for try := 1; ; try++ {
		if err := r.begin(ctx, stepKind, name, u); err != nil {
			return nil, err
		}
		hasTries := try < step.attempts && u.key == u.counted
		if err := r.try(u, hasTries); err != nil {
			return nil, err
		}
		r.journal.mu.Lock()
		isTriedAgain := r.past.isTriedAgain(u.key, u.result, r.next(sleepKind, name), hasTries)
		r.journal.mu.Unlock()
		if !isTriedAgain {
			return u, nil
		}
		asked := time.Duration(0)
		if failure := (*Failure)(nil); errors.As(u.cause, &failure) {
			asked = failure.Backoff
		}
		pause := &use{entry: sleepFor(max(wait, asked)), isPause: true}
		if u.result.Value == retriedMark {
			pause.role = sequelRole
		}
		if err := r.settle(ctx, sleepKind, name, pause); err != nil {
			return nil, err
		}
		u, wait = &use{step: step, role: sequelRole}, wait+min(wait, step.backoff.To-wait)
	}
}

// try gets the result of one try: from the journal, or else from its code.
func (r *stepRun) try(u *use, hasTries bool) error {
	defer r.attempt.forgetWatcher(u)
	if err := r.await(u.ctx, u); err != nil || u.result != nil {
		return err
	}
	r.runCode(u, hasTries)
	// The handler gets what the journal has, even if it has cut the step off. Only the loser of a race gets nothing.
	if u.isInRace && !isDeadline(u.ctx.Err()) {
		return r.await(branchOf(u.ctx).ctx, u)
	}
	return r.await(context.WithoutCancel(u.ctx), u)
}

func (u *use) hasLostRace() bool {
	return u.isInRace && branchOf(u.ctx).ctx.Err() != nil && !isDeadline(u.ctx.Err())
}

func (r *stepRun) runCode(u *use, hasTries bool) {
	var entry *millracepb.StepEntry
	var refusal error
	var change string
	// Deferred, because the code may panic. A new panic from here keeps the stack of that one.
	defer func() {
		reason := recover()
		if reason != nil {
			entry = r.panicEntryOf(reason)
		}
		r.stepEnded(u, entry, change, refusal)
		if reason != nil && r.task.isStrict {
			panic(r.panicOf(entry.Failure))
		} else if reason != nil {
			panic(reason)
		}
	}()
	beganAt := time.Now()
	result, err := r.callCode(u.ctx, u, func(ctx context.Context) (any, error) { return u.step.code(ctx, u.step.id) })
	u.cause = err
	if err == nil {
		change, refusal = u.step.readBack(result)
	}
	if refusal == nil {
		entry, refusal = r.stepEntryOf(result, err)
		entry.DurationMs = time.Since(beganAt).Milliseconds()
		markTry(u, entry, hasTries)
	}
}

// markTry adds to an entry what a replay must know beside the result.
func markTry(u *use, entry *millracepb.StepEntry, hasTries bool) {
	switch {
	case entry.Failure == nil && u.step.undo != nil:
		entry.HasUndo = proto.Bool(true)
	case entry.Failure != nil && errors.Is(u.ctx.Err(), context.Canceled):
		entry.Value, entry.Failure.Type, entry.Failure.Code = finalMark, droppedType, strconv.FormatInt(entry.DurationMs, 10)
	case mayTryAgain(entry.Failure) && hasTries:
		entry.Value = retriedMark
	case mayTryAgain(entry.Failure):
		entry.Value = finalMark
	}
}

// stepEnded gets no entry after a refusal or runtime.Goexit.
func (r *stepRun) stepEnded(u *use, entry *millracepb.StepEntry, change string, refusal error) {
	r.journal.mu.Lock()
	defer r.journal.mu.Unlock()
	defer r.advance()
	r.runningSteps = max(0, r.runningSteps-1)
	if u.lane != nil {
		u.lane.isInStep = false
	}
	if refusal != nil {
		_ = r.end(valueFailure(fmt.Errorf("the result of %s cannot be stored: %w", u.key, refusal)))
	} else if change != "" {
		refusal = r.object("worker-step-result-changed", u.key, "It does not read back equal: "+change)
	}
	if entry == nil || refusal != nil || (entry.Failure != nil && u.hasLostRace()) {
		r.drop(u)
		return
	}
	u.entry, r.hasRunStep = stepEntry(u.key, entry), true
	switch {
	case entry.Failure.GetType() == panicType:
		r.noteFailure(u, r.live())
		r.thrown = append(r.thrown, thrownFailure{u, errors.New(entry.Failure.Message)})
		r.drop(u)
	case entry.Failure != nil && entry.Value != retriedMark:
		u.isFailing = true
	default:
		r.results = append(r.results, u.entry)
	}
}

func stepEntry(key entryKey, step *millracepb.StepEntry) *millracepb.NewEntry {
	return &millracepb.NewEntry{Name: key.name, Occurrence: key.occurrence, Kind: &millracepb.NewEntry_Step{Step: step}}
}

// A timeoutError is the failure of a try that has exceeded its StepTimeout.
type timeoutError time.Duration

func (e timeoutError) Error() string {
	return fmt.Sprintf("it has not ended within its timeout of %s: %v", time.Duration(e), context.DeadlineExceeded)
}

func (timeoutError) Unwrap() error { return context.DeadlineExceeded }

// callCode runs the code or the undo of a step. With a timeout that needs a goroutine, which is left behind if it goes on.
func (r *stepRun) callCode(ctx context.Context, u *use, code func(context.Context) (any, error)) (any, error) {
	ctx, cancel := context.WithCancel(context.WithValue(ctx, stepKey{}, true))
	defer cancel()
	defer context.AfterFunc(r.ctx, cancel)()
	timeout := u.step.timeout
	if timeout == 0 {
		result, err := code(ctx)
		return result, explainNil(err)
	}
	endsAt, ends := time.Now().Add(timeout), make(chan handlerEnd, 1)
	ctx, cancelLimit := context.WithDeadline(ctx, endsAt)
	defer cancelLimit()
	go func() {
		end := handlerEnd{err: errors.New("the step called runtime.Goexit")}
		defer func() {
			if end.panicked = recover(); end.panicked != nil {
				end.stack = debug.Stack()
			}
			end.isLate = !time.Now().Before(endsAt)
			ends <- end
		}()
		if u.lane != nil {
			defer markLane()()
		}
		end.result, end.err = code(ctx)
	}()
	select {
	case end := <-ends:
		if end.panicked != nil {
			r.journal.held.panicStack.Store(&end.stack)
			panic(end.panicked)
		}
		if !end.isLate {
			return end.result, explainNil(end.err)
		}
	case <-time.After(timeout):
	}
	// So the code sees its deadline, and not the cancellation.
	<-ctx.Done()
	return nil, timeoutError(timeout)
}

// errorCode marks a panic whose value was an error.
const errorCode = "error"

func (r *stepRun) panicEntryOf(reason any) *millracepb.StepEntry {
	failure := &millracepb.EntryFailure{Type: panicType, Message: shortened(r.journal.held.redact(fmt.Sprint(reason)))}
	if _, isError := reason.(error); isError {
		failure.Code = errorCode
	}
	return &millracepb.StepEntry{Value: finalMark, Failure: failure}
}

// panicOf returns the value of a panic as far as the journal has it.
func (r *stepRun) panicOf(failure *millracepb.EntryFailure) any {
	if failure.Code == errorCode {
		return &storedCause{failure.Message, r}
	}
	return failure.Message
}

// causeOfDrop returns the error of a step that the handler has cut off. A replay gives the handler the time to do that again, so a
// select or an errgroup sees the same order.
func (r *stepRun) causeOfDrop(u *use) error {
	lastedMs, _ := strconv.Atoi(u.result.Failure.Code)
	select {
	case <-u.ctx.Done():
		return context.Cause(u.ctx)
	case <-r.ctx.Done():
		return context.Cause(r.ctx)
	case <-time.After(min(time.Duration(lastedMs)*time.Millisecond+goroutinesIdleAfter, droppedWaitMax)):
		return context.Canceled
	}
}
