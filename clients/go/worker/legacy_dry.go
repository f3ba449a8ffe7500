// The replay with which CheckReplay judges a journal without an edition. All of it runs with the journal locked.

package worker

import (
	"cmp"
	"context"
	"fmt"
	"slices"
)

func (r *legacyRun) dryProblem(ctx context.Context, returned error) error {
	if r.stop == errChecked {
		return nil
	}
	if r.stop != errReturned || r.past == nil || ctx.Err() != nil {
		return cmp.Or(r.haltedBy, returned)
	}
	if other, isAhead := r.past.ahead(&r.past.place, anyEntry, true); isAhead && returned != nil {
		return fmt.Errorf("expected the handler to reach %s, but it has failed: %w", other, returned)
	}
	return r.leftOver(nil)
}

// leftOver names what the run still needs, although the handler has not come to it: an undo, or an open entry.
func (r *legacyRun) leftOver(live []*use) error {
	// A check cannot see behind a step that runs again, or behind a new round of a loop that comes in another order.
	isNew := func(u *use) bool { return r.journal.position(u.key) < 0 && !u.isSent }
	if len(r.undos.missing) > 0 && !slices.ContainsFunc(live, func(u *use) bool { return isNew(u) && u.key != u.counted }) {
		return r.missingUndo()
	}
	if len(r.past.open) > 0 && !slices.ContainsFunc(live, isNew) {
		return fmt.Errorf("expected the handler to ask for %s, which is open, but it did not. "+
			"Guard the change with worker.Patched", r.past.open[0])
	}
	return nil
}

// endsCheck reports whether a check keeps the result of a use back, because the code behind it may never have run.
func (r *legacyRun) endsCheck(u *use) bool {
	return r.task.isDry && len(r.journal.open) == 0 && r.journal.position(u.key) == len(r.journal.settled)-1
}

// advanceDry ends a check when the handler only waits for what is new and fits.
func (r *legacyRun) advanceDry() {
	r.handOver()
	r.admit()
	live := r.live()
	isUndecided := func(u *use) bool { return u.isHeld || (r.journal.position(u.key) >= 0 && !r.endsCheck(u)) }
	if len(live) == 0 || r.isReading || r.isRacing(live) || slices.ContainsFunc(live, isUndecided) {
		return
	}
	silence := idleAfter
	if r.hasGoroutines || r.past.unasked+len(r.past.open) > 0 {
		silence = goroutinesIdleAfter
	}
	if !r.isDue(r.activeAt.Add(silence)) {
		return
	}
	if problem := r.leftOver(live); problem != nil {
		_ = r.halt(problem)
	} else {
		_ = r.end(errChecked)
	}
}
