// The errors with which the worker itself ends an execution (one call) of a handler with durable steps: after a mistake of the handler, or
// when its code does not match the job's journal, the broker's record of its earlier steps. They neither end the run (the enqueued job) nor
// start its undos (compensations), so the run can continue once a bad release is fixed.

package worker

import (
	"context"
	"errors"
	"fmt"
	"time"

	"millrace.dev/clients/go/internal/variables"
	"millrace.dev/clients/go/millracepb"
)

var (
	errReturned = errors.New("the handler has returned, so it can make no further step")
	// errReplay ends an execution as a shutdown does, so its job is given back and the handler runs again from the top.
	errReplay = fmt.Errorf("the handler must be replayed, so the job is given back as when %w", ErrClosing)
	// errHalted satisfies [Interrupted], so that a handler does not take it for a failure that needs a clean-up.
	errHalted = errors.New("the worker has ended this run of the handler")
)

// A checkError is a refusal by the worker. It raises an incident even if the job would otherwise fail for good, so a bad
// deployment ends and undoes nothing.
type checkError struct{ error }

func (e checkError) Unwrap() error { return e.error }

// incidentRetries, as the retries of a failure, asks the broker for an incident whatever the run's OnExhausted says.
const incidentRetries = -1

func checkFailure(format string, values ...any) *Failure {
	return &Failure{Err: checkError{fmt.Errorf(format, values...)}, Retries: new(int32)}
}

// An unfitError is a checkError that a worker with other code may not have. The run is handed back: the broker offers it to other workers,
// which uses no attempt.
type unfitError struct{ error }

func (e unfitError) Unwrap() error { return checkError(e) }

// refusal raises an incident that undoes nothing, unless the problem may pass, as when a codec's object store is unavailable.
func refusal(err error) error {
	if err == errReplay || err == errNoJournal || variables.MayPass(err) {
		return valueFailure(err)
	}
	return Permanent(checkError{err})
}

// A postponement gives the job back for a while, and uses no attempt.
type postponement struct {
	error
	delay time.Duration
}

func (postponement) Unwrap() error { return errHalted }

func refuseIn(ctx context.Context, problem error) error {
	e, err := runOf(ctx)
	if err != nil {
		return err
	}
	return e.refuse(problem)
}

// giveUp makes the job be given back, whatever its handler and its interceptors return.
func (h *heldJob) giveUp() {
	h.session.mu.Lock()
	defer h.session.mu.Unlock()
	h.abort(ErrClosing)
}

// mustStayOpen reports whether an error that has used up the attempts raises an incident instead of ending the run. That is so if it may be
// a bug of a new release: the replay had not reached the end of the journal, or steps would be undone for it. A run that an earlier SDK
// release has begun is undone all the same, as its handler expects.
func (h *heldJob) mustStayOpen(job *Job, err error) bool {
	if typeOf(err) == permanentType || errors.As(err, new(*StepError)) {
		return false
	}
	h.session.mu.Lock()
	a := h.attempt
	h.session.mu.Unlock()
	hasUnread, hasUndos := a.progressOf(job)
	return (err != nil && hasUnread) || (hasUndos && !h.openJournal().isOld())
}

// progressOf reports whether the handler has yet to ask for some entries, and whether the journal has any to undo. The attempt may be nil.
func (a *attempt) progressOf(job *Job) (hasUnread, hasUndos bool) {
	if a == nil || a.steps.Load() == nil || a.steps.Load() == noSteps {
		return job.hasJournal, false
	}
	e := a.steps.Load()
	e.journal.mu.Lock()
	defer e.journal.mu.Unlock()
	return len(e.unasked()) > 0, e.journal.hasWorkToUndo()
}

// unreadable returns the failure for an input that this worker cannot read. If the journal has unread entries, another worker could read
// the input. If a codec is missing, a worker with it can go on, so no step must be undone. Both cases raise an incident.
func (j *Job) unreadable(err error, needsCodec bool) error {
	if hasUnread, hasUndos := j.attempt.progressOf(j); hasUnread || (needsCodec && hasUndos) {
		return refusal(err)
	}
	return valueFailure(err)
}

// handBack leaves a run to a worker that fits it. It returns ErrParked or errReplay if the broker has taken the job,
// and otherwise the problem. The journal is locked.
func (j *journal) handBack(ctx context.Context, problem error) error {
	h, text := j.held, j.held.conceal(shortened(problem.Error()), variables.MessageBytesMax)
	if !j.hasEntries || h.task.isDry {
		return problem
	}
	request := &millracepb.WriteJournalRequest{Known: uint32(len(j.settled)), HandBack: &text}
	j.mu.Unlock()
	answer, delivery, err := j.write(ctx, request)
	j.mu.Lock()
	if err != nil || !answer.Parked {
		return problem
	}
	h.session.log.Warn("run handed back", "code", "worker-run-handed-back", "type", h.task.jobType, "jobKey", h.wire.Key, "problem", text)
	if !h.endAsParked(delivery) {
		h.giveUp()
		return errReplay
	}
	return ErrParked
}
