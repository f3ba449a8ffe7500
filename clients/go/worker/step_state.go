// The states of a run with steps, which have the same names in all languages, and the ways in which it ends.

package worker

import (
	"errors"
	"fmt"
)

type stepState int

const (
	// stateReplaying hands over settled entries.
	stateReplaying stepState = iota
	// stateRunning begins new uses.
	stateRunning
	// stateCommitting writes failures that the handler has gone on from. All uses are held.
	stateCommitting
	// stateWaiting has sent a write that may park the job. All uses are held.
	stateWaiting
	// stateUndoing replays the handler to find the undos of its steps, and runs them.
	stateUndoing
	// stateEnding awaits running steps and writes.
	stateEnding
	stateEnded
)

// enter is the only place where the state changes. From undoing on, no way leads back.
func (r *stepRun) enter(next stepState) {
	if r.state < stateUndoing || next > r.state {
		r.state = next
	}
}

var (
	errReturned = errors.New("the handler has returned, so it can make no further step")
	// errReplay ends a run as a shutdown does, so its job is given back.
	errReplay = fmt.Errorf("the handler must be replayed, so the job is given back as when %w", ErrClosing)
	// errHalted is [Interrupted], so that a handler compensates for nothing when the worker has ended its run.
	errHalted = errors.New("the worker has ended this run of the handler")
)

// A checkError is a refusal by a check of the replay. It raises an incident even if the job would otherwise fail for good, so a bad
// deployment ends and undoes nothing.
type checkError struct{ error }

// incidentRetries tells the broker so.
const incidentRetries = -1

func checkFailure(format string, values ...any) *Failure {
	return &Failure{Err: checkError{fmt.Errorf(format, values...)}, Retries: new(int32)}
}

// end stops the run, and returns the first reason for that.
func (r *stepRun) end(reason error) error {
	if r.stop == nil {
		r.stop = reason
		r.enter(stateEnding)
		close(r.stopped)
	}
	return r.stop
}

// halt stops the run with a failure of the job that the handler gets as an interruption.
func (r *stepRun) halt(failure error) error {
	if r.stop == nil {
		r.haltedBy = failure
	}
	return r.end(fmt.Errorf("%w: %v", errHalted, failure))
}

// refuse ends the run with an incident, whatever the handler returns. A store that has failed costs only a retry.
func (r *stepRun) refuse(problem error) error {
	r.journal.mu.Lock()
	defer r.journal.mu.Unlock()
	if r.hasAllUndos() && r.undos.done == nil {
		r.awaitUndos(nil)
	}
	return r.end(valueFailure(problem))
}

// warn logs a code once for each job type, also to the history of the job. It reports whether this was the first time.
func (r *stepRun) warn(code, message string) bool {
	_, isKnown := r.task.warned.LoadOrStore(code, true)
	if !isKnown {
		r.attempt.job.Logger().Warn(message, "code", code)
	}
	return !isKnown
}

// object deals with what cannot be known to be right: a strict worker stops, and any other warns.
func (r *stepRun) object(code string, key entryKey, problem string) error {
	if r.task.isStrict {
		return r.halt(checkFailure("the worker refused %s. %s", key, problem))
	}
	r.warn(code, fmt.Sprintf("check %s. %s", key, problem))
	return nil
}
