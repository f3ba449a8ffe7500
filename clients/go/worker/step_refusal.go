// The errors with which the worker itself ends an execution, after a mistake of the handler or when its code does not match the journal.
// They neither end nor undo the run, so that a bad release does no lasting harm.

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
	// errReplay ends a run as a shutdown does, so its job is given back.
	errReplay = fmt.Errorf("the handler must be replayed, so the job is given back as when %w", ErrClosing)
	// errHalted is [Interrupted], so that a handler compensates for nothing when the worker has ended its run.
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

// An unfitError is a checkError that a worker with other code may not have. The run is handed back.
type unfitError struct{ error }

func (e unfitError) Unwrap() error { return checkError(e) }

// refusal raises an incident that undoes nothing, unless a store has failed that may answer the next time.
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
// a bug of a new release: the replay had not reached the end of the journal, or steps would be undone for it. An old journal is undone all
// the same, as its handler expects.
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

// unreadable returns the failure for an input that this worker cannot read. If the run has begun, another version of the worker has read
// it, or one with the codec can go on, so the run gets an incident and does not end.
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
