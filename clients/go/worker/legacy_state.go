// The states of a run with steps, which have the same names in all languages, and the ways in which it ends.

package worker

import (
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
func (r *legacyRun) enter(next stepState) {
	if r.state < stateUndoing || next > r.state {
		r.state = next
	}
}

// end stops the run, and returns the first reason for that.
func (r *legacyRun) end(reason error) error {
	if r.stop == nil {
		r.stop = reason
		r.enter(stateEnding)
		close(r.stopped)
	}
	return r.stop
}

// halt stops the run with a failure of the job that the handler gets as an interruption.
func (r *legacyRun) halt(failure error) error {
	if r.stop == nil {
		r.haltedBy = failure
	}
	return r.end(fmt.Errorf("%w: %v", errHalted, failure))
}

// refuse fails the job for good unless the problem is a checkError. A store that has failed costs only a retry.
func (r *legacyRun) refuse(problem error) error {
	r.journal.mu.Lock()
	defer r.journal.mu.Unlock()
	if r.hasAllUndos() && r.undosDone == nil {
		r.awaitUndos(nil)
	}
	return r.end(valueFailure(problem))
}

// object deals with what cannot be known to be right: a strict worker stops, and any other warns.
func (r *legacyRun) object(code string, key entryKey, problem string) error {
	if r.task.isStrict {
		return r.halt(checkFailure("the worker refused %s. %s", key, problem))
	}
	r.warn(code, fmt.Sprintf("check %s. %s", key, problem))
	return nil
}
