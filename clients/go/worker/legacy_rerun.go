// What becomes of the failure of a step that the handler returns. All of it runs with the journal locked.

package worker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// A thrownFailure is the last try of a step, with the error that the handler got for it.
type thrownFailure struct {
	*use
	err error
}

// mayRerun reports whether the attempts of the job repeat this step: it has no tries of its own, or was cut off in one.
func (t thrownFailure) mayRerun() bool {
	failure := t.result.Failure
	return failure.Type == panicType || failure.Type == droppedType || (t.step.attempts == 1 && mayTryAgain(failure))
}

// markReruns lets the next attempt run the steps again whose written failures have ended this one.
func (r *legacyRun) markReruns(err error) {
	if typeOf(err) == permanentType {
		return
	}
	isWrapped := errors.As(err, new(*StepError))
	for index, t := range r.thrown {
		// A text, as after %v or a panic, could also be that of an earlier failure which the handler has dealt with.
		isQuoted := !isWrapped && index == len(r.thrown)-1 && strings.Contains(r.journal.held.redact(err.Error()), t.err.Error())
		isReturned := isQuoted || (t.err != context.Canceled && errors.Is(err, t.err))
		if position := r.journal.position(t.key); position >= 0 && isReturned && t.mayRerun() {
			mark, key := sleepFor(0), rerunMarkOf(position)
			mark.Name, mark.Occurrence = key.name, key.occurrence
			r.results, r.failed = append(r.results, mark), append(r.failed, sequelOf(t.counted.name, " (rerun)", position))
		}
	}
}

const compensationProblem = "The handler has asked worker.Interrupted about this failure. If it has undone earlier steps, " +
	"the next attempt skips them all the same. Use worker.StepUndo, or return a worker.Permanent error after undoing"

// uncaught returns the error with which the job fails when its handler has returned err.
func (r *legacyRun) uncaught(err error) error {
	var failed *StepError
	if !errors.As(err, &failed) {
		return err
	}
	if position := r.journal.position(failed.key); position >= 0 {
		if r.journal.position(rerunMarkOf(position)) < 0 {
			return Permanent(fmt.Errorf("%w. The failure is in the journal, so each attempt gets it. Handle it, or retry from that step", err))
		}
		if !r.task.isStrict {
			return Permanent(fmt.Errorf("%w. The failure is in the journal, because other steps ran after it. A retry runs the step again", err))
		}
	}
	var original *Failure
	index := slices.IndexFunc(r.thrown, func(t thrownFailure) bool { return t.key == failed.key })
	if index >= 0 && !errors.As(err, new(*Failure)) && errors.As(r.thrown[index].cause, &original) {
		err = &Failure{Err: err, Retries: original.Retries, Backoff: original.Backoff, Variables: original.Variables}
	}
	if failed.isJudged == nil || !failed.isJudged.Load() || isResult(err) || typeOf(err) == permanentType {
		return err
	}
	if r.task.isStrict {
		return checkFailure("%w. %s", err, compensationProblem)
	}
	r.warn("worker-compensation", fmt.Sprintf("check %s. %s", failed.key, compensationProblem))
	return err
}
