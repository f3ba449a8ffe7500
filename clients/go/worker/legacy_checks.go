// Refuses, or warns of, a run that departs from its journal. All of it runs with the journal locked.

package worker

import (
	"fmt"
	"slices"
	"time"

	"millrace.dev/clients/go/millracepb"
)

// doubtIdleAfter is the silence after which no goroutine is expected to ask for the past, where a mistake costs only a warning.
const doubtIdleAfter = 100 * time.Millisecond

const (
	repeatedProblem = "Its name repeats without a key, so a replay in another order would mix up the results. " +
		"In a loop over items use worker.Key(name, id), and in place of a retry loop worker.StepAttempts"
	keyAddedProblem = "The journal has it without a key, so it would run twice. Use worker.Key only where worker.Patched is true"
	departedProblem = "It is new, but this run has passed its place, and went on with %s. Guard a change of the code with " +
		"worker.Patched, and put into steps whatever the handler waits for or may find changed"
	ignoredProblem = "This run has taken it, but the handler does not ask for it, so older code may repeat or skip work. " +
		"Under the edition, such a run waits for a worker that fits"
	waryProblem = "A replay has only the Type, Code and Message of a failure: decide by these, not by its cause, a panic's value or ctx.Err"
)

// check looks at a use when it is made. A new one is then held until admit lets it begin.
func (r *legacyRun) check(u *use) error {
	_, item := u.key.split()
	isNew := r.journal.position(u.key) < 0 && !u.isSent
	// A sleep has no effect and no result that could be mixed up.
	isCounted := u.role == plainRole && item == "" && u.key.kind != sleepKind
	if isCounted {
		r.watch.noteUse(u.key, !isNew)
	}
	if u.role == plainRole && u.key.kind == stepKind && r.past.isUnmarkedTry(u.key, r.next(sleepKind, u.key.name)) {
		return r.halt(checkFailure("the last round of %s had more tries than its attempts allow. Restore them until this run has ended", u.key))
	}
	if !isNew {
		if u.lane != nil {
			r.isWary.Store(false)
		}
		return nil
	}
	u.isHeld, u.place = u.role != sequelRole, r.past.place
	if u.lane.hasNoOrder() {
		u.place = r.past.forkPlace
	}
	u.barePlace, u.itemPlace = u.place, u.place
	if r.state == stateUndoing {
		return nil
	}
	if err := r.checkShift(); err != nil {
		return err
	}
	if patch, isIgnored := r.past.ignoredPatch(); isIgnored && !u.lane.hasNoOrder() {
		r.warn("worker-patch-ignored", fmt.Sprintf("check the patch %q. %s", patch, ignoredProblem))
	}
	if wait := u.entry.GetWait(); wait != nil && wait.MessageName == "" && item != "" {
		return r.object("worker-wait-unnamed", u.key, "It waits for a message whose name has the key, too. Set Wait.Message")
	}
	if isCounted && u.key.occurrence > 1 {
		return r.object("worker-step-repeated", u.key, repeatedProblem)
	}
	return nil
}

// admit decides on held uses. While an entry is ahead of one, a goroutine may still ask for that entry, so the verdict needs silence.
func (r *legacyRun) admit() {
	live, activeAt := r.live(), r.activeAt
	isRacing, isReplaying := r.isRacing(live), r.isReading || slices.ContainsFunc(live, r.isReplayedFailure)
	for _, u := range live {
		if !u.isHeld || r.stop != nil {
			continue
		}
		lacksKey := r.past.lacksKeyOf(u)
		other, departs := r.past.departureOf(u, u.key.kind == callKind || u.role == patchRole || r.task.isDry)
		isRefused := lacksKey || r.task.isStrict || r.isWary.Load()
		silence := max(goroutinesIdleAfter, r.journal.parkDelay)
		if u.role == patchRole && !u.lane.hasNoOrder() {
			silence = 0
		} else if u.role != patchRole && !isRefused {
			silence, departs = doubtIdleAfter, departs && !r.hasDeparted
		}
		switch {
		case r.journal.position(u.key) >= 0, !departs && !lacksKey:
			u.isHeld = false
		case isReplaying, u.isInRace && isRacing, !r.isDue(activeAt.Add(silence)):
		case u.role == patchRole:
			// Nothing is written. The answer stays false, because the entries that show it stay.
			u.result, isRacing = &millracepb.JournalEntry{Value: "false"}, isRacing || u.isInRace
			r.drop(u)
			u.wake <- struct{}{}
		case r.state == stateUndoing:
		case lacksKey:
			_ = r.halt(checkFailure("the worker refused %s. %s", u.key, keyAddedProblem))
		case r.isWary.Load():
			_ = r.halt(checkFailure("the worker refused %s. "+departedProblem+". %s", u.key, other, waryProblem))
		default:
			u.isHeld, r.hasDeparted = false, true
			_ = r.object("worker-replay-departed", u.key, fmt.Sprintf(departedProblem, other))
		}
	}
}
