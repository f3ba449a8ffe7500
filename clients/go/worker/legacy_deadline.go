// Deadlines that a handler puts around its uses. Their clock stops when the job is parked, and begins anew in each replay.
// All of it runs with the journal locked.

package worker

import (
	"context"
	"errors"
	"fmt"
	"time"

	"millrace.dev/clients/go/millracepb"
)

// deadlineHoldMax is the longest time for which a job keeps its slot so that a deadline can end a wait.
const deadlineHoldMax = 15 * time.Second

const deadlineProblem = "Its context has a deadline, which cannot end it while the job is parked. " +
	"Use Wait.Timeout, CallOptions.Timeout, the timeout of Receive, or worker.Race with worker.Sleep"

// checkDeadline looks at a use when it is made.
func (r *legacyRun) checkDeadline(u *use) error {
	if position := r.journal.position(expiryOf(u.key)); u.key.kind == waitKind && position >= 0 {
		r.past.reach(u, position)
		return context.DeadlineExceeded
	}
	deadline, hasOwn := r.ownDeadline(u.ctx)
	r.hasDeadline = r.hasDeadline || hasOwn
	if !hasOwn || u.key.kind == stepKind || u.isPause || u.entry.Restart != nil || r.journal.position(u.key) >= 0 || r.state == stateUndoing {
		return nil
	}
	if u.role == receiveRole {
		return r.halt(checkFailure("the worker refused %s. %s", u.key, deadlineProblem))
	}
	if u.expires = !r.task.isStrict && u.isEndless() && time.Until(deadline) <= deadlineHoldMax; u.expires {
		return nil
	}
	return r.object("worker-deadline-ignored", u.key, deadlineProblem)
}

// noteExpiry treats the end of a wait by its deadline like a failed step: if the handler goes on, each replay sees it, too.
func (r *legacyRun) noteExpiry(u *use) {
	if !u.expires || !isDeadline(u.ctx.Err()) || r.stop != nil {
		return
	}
	failure := &millracepb.EntryFailure{Type: timeoutType, Message: "the deadline of the wait has passed"}
	key := expiryOf(u.key)
	r.expired = u
	r.noteFailure(&use{key: key, lane: u.lane, entry: stepEntry(key, &millracepb.StepEntry{Failure: failure})}, nil)
}

// parkAtExpiry parks the job if the handler has only passed the deadline's error on: such a deadline limits one run of the handler,
// and the job must get a later message. It reports whether it has tried.
func (r *legacyRun) parkAtExpiry(err error) bool {
	u := r.expired
	if u == nil || !isDeadline(err) || errors.As(err, new(*Failure)) || r.journal.position(expiryOf(u.key)) >= 0 || r.ctx.Err() != nil {
		return false
	}
	r.warn("worker-deadline-ignored", fmt.Sprintf("check %s. %s", u.key, deadlineProblem))
	if r.journal.position(u.key) < 0 {
		r.write([]*use{u}, true)
		r.drain()
	}
	r.stop = errReplay
	return true
}
