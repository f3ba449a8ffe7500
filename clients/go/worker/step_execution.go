// Connects a call of a handler with its execution: the state machine that records the handler's durable operations (steps, sleeps, waits
// and calls) in the job's journal at the broker, and replays them when the handler runs again. It is made at the first operation, so plain
// handlers do not pay for it.

package worker

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"time"
	"unicode/utf8"

	"millrace.dev/clients/go/millracepb"
)

// attemptKey finds the attempt in the context of a handler.
type attemptKey struct{}

// noSteps takes the place of the execution of a handler that has returned without an operation.
var noSteps = new(execution)

// runOf returns the execution of the handler that has this context.
func runOf(ctx context.Context) (*execution, error) {
	a, _ := ctx.Value(attemptKey{}).(*attempt)
	if a == nil {
		return nil, Permanent(errors.New("expected the context that a worker has given to a handler, but got another. In a test, use millracetest"))
	}
	if e := a.run(); e != noSteps {
		return e, nil
	}
	a.held.warnOfDroppedStep()
	return nil, errReturned
}

func (a *attempt) run() *execution {
	if a.steps.Load() == nil {
		if e := newExecution(a); !a.steps.CompareAndSwap(nil, e) {
			e.cancel()
		}
	}
	return a.steps.Load()
}

// runHandler calls the handler, and ends its steps.
func (a *attempt) runHandler(handler Handler, job *Job) (result any, err error) {
	defer markBranchGoroutine()()
	hasReturned := false
	defer func() {
		// A job with a journal needs an execution even if the handler has made no operation: that may be a mismatch, or steps may have to
		// be compensated.
		if !job.hasJournal && a.steps.CompareAndSwap(nil, noSteps) {
			return
		}
		reason := recover()
		if reason != nil {
			err = fmt.Errorf("panic: %v", reason)
		}
		if err = a.run().finish(hasReturned && err == nil, readable(err)); err != nil {
			result = nil
		}
		if reason != nil && !errors.As(err, new(checkError)) {
			panic(reason)
		}
	}()
	result, err = withLater(handler(a, job))
	hasReturned = true
	return result, err
}

func (h *heldJob) warnOfDroppedStep() {
	h.session.log.Warn("step made after its handler had returned", "code", "worker-step-dropped", "type", h.task.jobType, "jobKey", h.wire.Key)
}

// next returns the key of the journal entry that the next operation of this kind and name gets.
func (e *execution) next(kind millracepb.EntryKind, name string) entryKey {
	return entryKey{kind, name, e.counts[entryKey{kind: kind, name: name}] + 1}
}

func (e *execution) unlocked(wait func()) {
	e.journal.mu.Unlock()
	defer e.journal.mu.Lock()
	wait()
}

// hasOwnDeadline reports whether a context has another deadline than the attempt.
func (e *execution) hasOwnDeadline(ctx context.Context) bool {
	deadline, hasDeadline := ctx.Deadline()
	outer, _ := e.ctx.Deadline()
	return hasDeadline && !deadline.Equal(outer)
}

// warn logs a code once for each job type, also to the history of the job.
func (e *execution) warn(code, message string) {
	if _, isKnown := e.task.warned.LoadOrStore(code, true); !isKnown {
		e.attempt.job.Logger().Warn(message, "code", code)
	}
}

// markBranchGoroutine marks the calling goroutine as one that may make operations, unlike those that a handler starts itself. Go has no
// goroutine-local storage, but the flag of SetPanicOnFault belongs to one goroutine and is not inherited. Its own effect suits a handler: a
// memory fault is a panic, which costs one job and not the process.
func markBranchGoroutine() (unmark func()) {
	before := debug.SetPanicOnFault(true)
	return func() { debug.SetPanicOnFault(before) }
}

func isBranchGoroutine() bool {
	isMarked := debug.SetPanicOnFault(false)
	debug.SetPanicOnFault(isMarked)
	return isMarked
}

// misnamed returns why no operation can be made with this name, or nil.
func (e *execution) misnamed(name string) error {
	switch h := e.journal.held; {
	case !e.task.isDry && (h.delivery().GetJobLeaseToken() == "" || time.Now().UnixMilli() < h.session.noJournalUntil.Load()):
		return errNoJournal
	case name == "" || name == patchPrefix || !utf8.ValidString(name) || utf8.RuneCountInString(name) > nameMax:
		return fmt.Errorf("expected a name of 1 to %d characters in UTF-8, but got %.300q", nameMax, name)
	}
	return nil
}

// admitCheckpoint reports whether to save a checkpoint. The execution may decline it, and CheckReplay (isDry) saves none.
func (j *Job) admitCheckpoint() (isAdmitted bool, err error) {
	isAdmitted = true
	if j.attempt != nil {
		if e := j.attempt.steps.Load(); e != nil && e != noSteps {
			isAdmitted, err = e.admitCheckpoint()
		}
	}
	return isAdmitted && !j.held.task.isDry, err
}
