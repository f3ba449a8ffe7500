// Gives a handler the failure of a step in a replay as nearly as possible as it got it at first.

package worker

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
)

// The types of a step that has panicked, and of one that has failed after the handler had cancelled it. The code of the
// latter is how long it ran, ms.
const (
	panicType   = "millrace:Panic"
	droppedType = "millrace:Dropped"
)

// A storedCause stands for an error of which the journal has only the message. It notes that the handler decides by it.
type storedCause struct {
	message string
	run     *legacyRun
}

func (c *storedCause) Error() string { return c.message }

func (c *storedCause) Is(target error) bool {
	c.run.isWary.Store(true)
	return strings.Contains(": "+c.message+": ", ": "+target.Error()+": ")
}

func (c *storedCause) As(any) bool {
	c.run.isWary.Store(true)
	return false
}

// throw gives the handler the failure of a step in the form that it had at first: as an error, a cancellation or a panic.
func (r *legacyRun) throw(u *use, failed *StepError) (err error) {
	switch failed.Type {
	case droppedType:
		err = r.causeOfDrop(u)
	case panicType:
		err = errors.New(failed.Message)
	default:
		err, failed.Cause = failed, u.cause
		if u.cause == nil || r.task.isStrict {
			failed.Cause = &storedCause{failed.Message, r}
		}
	}
	r.journal.mu.Lock()
	defer r.journal.mu.Unlock()
	r.thrown = append(r.thrown, thrownFailure{u, err})
	if r.hasEffects {
		failed.isJudged = new(atomic.Bool)
	}
	if _, hasDeadline := r.ownDeadline(u.ctx); hasDeadline && strings.Contains(failed.Message, context.DeadlineExceeded.Error()) {
		// In a replay the deadline has not passed.
		r.isWary.Store(true)
	}
	if failed.Type == panicType {
		r.isWary.Store(true)
		panic(r.panicOf(u.result.Failure))
	}
	return err
}
