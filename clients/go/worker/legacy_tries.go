// The tries of one step: how its code runs, and what the journal gets when that returns, panics or is cut off.

package worker

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"google.golang.org/protobuf/proto"
	"millrace.dev/clients/go/millracepb"
)

// droppedWaitMax is the longest time for which a replay waits until the handler cancels a step that it has cancelled before.
const droppedWaitMax = time.Minute

// tryAll returns the last try of a step.
func (r *legacyRun) tryAll(ctx context.Context, name string, step *stepCall) (*use, error) {
	u := &use{step: step}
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
		pause := &use{entry: sleepFor(step.pauseAfter(try, u.cause)), isPause: true}
		if u.result.Value == retriedMark {
			pause.role = sequelRole
		}
		if err := r.settle(ctx, sleepKind, name, pause); err != nil {
			return nil, err
		}
		u = &use{step: step, role: sequelRole}
	}
}

// try gets the result of one try: from the journal, or else from its code.
func (r *legacyRun) try(u *use, hasTries bool) error {
	defer r.attempt.legacy.forgetWatcher(u)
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

func (r *legacyRun) runCode(u *use, hasTries bool) {
	var entry *millracepb.StepEntry
	var problem error
	var change string
	// Deferred, because the code may panic. A new panic from here keeps the stack of that one.
	defer func() {
		reason := recover()
		if reason != nil {
			entry = r.panicEntryOf(reason)
		}
		r.stepEnded(u, entry, change, problem)
		if reason != nil && r.task.isStrict {
			panic(r.panicOf(entry.Failure))
		} else if reason != nil {
			panic(reason)
		}
	}()
	beganAt := time.Now()
	ctx, release := r.contextOf(u)
	defer release()
	result, err := r.callCode(ctx, u.step.timeout, func(ctx context.Context) (any, error) { return u.step.code(ctx, u.step.id) })
	u.cause = err
	if err == nil {
		change, problem = u.step.readBack(result)
	} else if errors.As(err, new(checkError)) {
		problem = err
	}
	if problem == nil {
		entry, problem = r.stepEntryOf(result, err)
		entry.DurationMs = time.Since(beganAt).Milliseconds()
		markTry(u, entry, hasTries)
	}
}

// contextOf returns that of a step's code. When the run is canceled, a step with an undo finishes, although the other goroutines of
// the handler return and may cancel it. Any other step is aborted.
func (r *legacyRun) contextOf(u *use) (context.Context, func()) {
	if u.step.undo == nil {
		ctx, cancel := context.WithCancel(u.ctx)
		stop := context.AfterFunc(r.unwanted, cancel)
		return ctx, func() { stop(); cancel() }
	}
	ctx, cancel := context.WithCancelCause(context.WithoutCancel(u.ctx))
	deadline, hasDeadline := u.ctx.Deadline()
	stop := context.AfterFunc(u.ctx, func() {
		if r.unwanted.Err() == nil && !(hasDeadline && isDeadline(u.ctx.Err())) {
			cancel(context.Cause(u.ctx))
		}
	})
	if !hasDeadline {
		return ctx, func() { stop(); cancel(nil) }
	}
	ctx, cancelLimit := context.WithDeadline(ctx, deadline)
	return ctx, func() { stop(); cancelLimit(); cancel(nil) }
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
func (r *legacyRun) stepEnded(u *use, entry *millracepb.StepEntry, change string, problem error) {
	r.journal.mu.Lock()
	defer r.journal.mu.Unlock()
	defer r.advance()
	r.runningSteps = max(0, r.runningSteps-1)
	if u.lane != nil {
		u.lane.isInStep = false
	}
	if r.unwanted.Err() != nil && u.step.undo == nil {
		// A step that obeys its context may return half of its work.
		entry = nil
	} else if problem != nil {
		_ = r.end(refusal(fmt.Errorf("the result of %s cannot be stored: %w", u.key, problem)))
	} else if change != "" {
		problem = r.object("worker-step-result-changed", u.key, "It does not read back equal: "+change)
	}
	isCutOff := entry.GetFailure() != nil && u.hasLostRace()
	if entry == nil || problem != nil || (isCutOff && u.step.undo == nil) {
		r.drop(u)
		return
	}
	if entry.Failure != nil {
		r.failed = append(r.failed, u.key)
	}
	u.entry, r.hasRunStep = stepEntry(u.key, entry), true
	switch {
	case isCutOff:
		// Its start is marked, so it needs an entry if the handler goes on.
		r.failures = append(r.failures, u)
		r.drop(u)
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

// errorCode marks a panic whose value was an error.
const errorCode = "error"

func (r *legacyRun) panicEntryOf(reason any) *millracepb.StepEntry {
	failure := &millracepb.EntryFailure{Type: panicType, Message: shortened(r.journal.held.redact(fmt.Sprint(reason)))}
	if _, isError := reason.(error); isError {
		failure.Code = errorCode
	}
	return &millracepb.StepEntry{Value: finalMark, Failure: failure}
}

// panicOf returns the value of a panic as far as the journal has it.
func (r *legacyRun) panicOf(failure *millracepb.EntryFailure) any {
	if failure.Code == errorCode {
		return &storedCause{failure.Message, r}
	}
	return failure.Message
}

// causeOfDrop returns the error of a step that the handler has cut off. A replay gives the handler the time to do that again, so a
// select or an errgroup sees the same order.
func (r *legacyRun) causeOfDrop(u *use) error {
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
