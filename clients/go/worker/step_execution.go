// One call of a handler with steps, and what it has in common under the rules of the edition and the earlier ones.

package worker

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"sync/atomic"
	"time"
	"unicode/utf8"

	"millrace.dev/clients/go/millracepb"
)

type (
	// attemptKey finds the attempt in the context of a handler.
	attemptKey struct{}
	// stepKey marks the context of the code of a step.
	stepKey struct{}
)

// stepRules serve one execution. The files legacy_*.go have those of journals without an edition.
type stepRules interface {
	// step stores the result of a step in target.
	step(ctx context.Context, name string, step *stepCall, target any) error
	// open waits until the broker has settled a sleep, wait or call. entries has one entry, or the parts of a fan-out.
	open(ctx context.Context, kind millracepb.EntryKind, name string, entries ...*millracepb.NewEntry) (*millracepb.JournalEntry, error)
	// outcomesOf reads those of the fan-out that open has just returned.
	outcomesOf(wanted *millracepb.CallAllEntry, result *millracepb.JournalEntry) ([]*millracepb.JournalEntry, error)
	patched(ctx context.Context, name, marker string) (bool, error)
	// fork returns the branch that wins a race, or else the first one that fails.
	fork(ctx context.Context, isRace bool, branches []func(context.Context) error) (int, error)
	// refuse ends the execution, whatever the handler returns.
	refuse(problem error) error
	admitsCheckpoint(job *Job, text string) bool
	// finish waits for what must be written before the outcome, and returns the error that counts.
	finish(hasResult bool, err error) error
	// dryProblem judges a check whose handler has returned. It and the following ones need the journal locked.
	dryProblem(ctx context.Context, returned error) error
	// needsInput reports whether a call of this name would be sent now.
	needsInput(name string) bool
	hasUnread() bool
}

// An execution exists from the first operation of a handler. Its fields belong to the mutex of the journal.
type execution struct {
	rules   stepRules
	journal *journal
	attempt *attempt
	task    *task
	jobID   string
	ctx     context.Context
	cancel  context.CancelFunc
	counts  map[entryKey]uint32
	undos   undos
	// isLive: the handler does not repeat what an earlier execution has done. It needs no lock.
	isLive atomic.Bool
}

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
		e := &execution{
			journal: a.held.openJournal(), attempt: a, task: a.held.task, jobID: (&Job{Key: a.held.wire.Key, id: a.jobID}).ID(), counts: map[entryKey]uint32{},
		}
		e.ctx, e.cancel = context.WithCancel(a.Context)
		if a.legacy != nil {
			e.rules = newLegacyRun(e)
		} else {
			e.rules = newEditionRun(e)
		}
		if !a.steps.CompareAndSwap(nil, e) {
			e.cancel()
		}
	}
	return a.steps.Load()
}

// runHandler calls the handler, and ends its steps.
func (a *attempt) runHandler(handler Handler, job *Job) (result any, err error) {
	defer markLane()()
	hasReturned := false
	defer func() {
		// A journal may have steps to undo, although the handler has made none.
		if !job.hasJournal && a.steps.CompareAndSwap(nil, noSteps) {
			return
		}
		reason := recover()
		if reason != nil {
			err = fmt.Errorf("panic: %v", reason)
		}
		if err = a.run().rules.finish(hasReturned && err == nil, explainNil(err)); err != nil {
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

// next returns the key that the next use of this kind and name gets.
func (e *execution) next(kind millracepb.EntryKind, name string) entryKey {
	return entryKey{kind, name, e.counts[entryKey{kind: kind, name: name}] + 1}
}

func (e *execution) unlocked(wait func()) {
	e.journal.mu.Unlock()
	defer e.journal.mu.Lock()
	wait()
}

// ownDeadline returns the deadline of a context unless it is that of the attempt.
func (e *execution) ownDeadline(ctx context.Context) (deadline time.Time, hasOwn bool) {
	deadline, hasOwn = ctx.Deadline()
	outer, _ := e.ctx.Deadline()
	return deadline, hasOwn && !deadline.Equal(outer)
}

// warn logs a code once for each job type, also to the history of the job. It reports whether this was the first time.
func (e *execution) warn(code, message string) bool {
	_, isKnown := e.task.warned.LoadOrStore(code, true)
	if !isKnown {
		e.attempt.job.Logger().Warn(message, "code", code)
	}
	return !isKnown
}

// markLane marks the calling goroutine. SetPanicOnFault is the only public value of Go that belongs to one goroutine and is not
// inherited. Its own effect suits a handler: a memory fault is a panic, which costs one job and not the process.
func markLane() (unmark func()) {
	before := debug.SetPanicOnFault(true)
	return func() { debug.SetPanicOnFault(before) }
}

func isOnLane() bool {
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

// admitsCheckpoint reports whether a checkpoint is to be saved.
func (j *Job) admitsCheckpoint(text string) bool {
	if j.attempt == nil || j.held.task.isDry {
		return !j.held.task.isDry
	}
	e := j.attempt.steps.Load()
	return e == nil || e == noSteps || e.rules.admitsCheckpoint(j, text)
}

func (e *execution) warnOfCheckpoint() {
	e.warn("worker-checkpoint-ignored", "checkpoint between steps not saved: a replay must begin as the first run did. Remove it, or move it into a step. "+
		"Under the edition, that step must run alone: use child jobs for parallel work")
}
