// Continues "old journals": those of format 0, which earlier SDK releases have begun. A journal is the broker's record of a handler's
// durable steps, sleeps, waits and calls, from which a replay of the handler gets their results. An entry's key is its kind, its name and
// its occurrence, which counts the uses of that name.
//
// In format 0, names may repeat, as in the rounds of a loop, and a race leaves no entry. A step is by default tried once, and the job's
// next attempt repeats it. A recorded failure cannot be deleted, so such a step runs again under another name, as a "rerun". A "patch" is a
// call of Patched, which guards a change of the code. See "Old journals" in docs/reference/steps.md.
//
// All of this runs with the journal locked.

package worker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"millrace.dev/clients/go/millracepb"
)

const (
	rerunName = "millrace:rerun"
	// Earlier releases recorded an extra step when the context of a wait passed its deadline. Its occurrence is that of the wait plus
	// expiryOccurrence.
	expiryOccurrence = 2 * holderOccurrence
	// The failure types that earlier releases recorded for a step that panicked, and for one that failed after its handler had canceled it.
	panicType, droppedType = "millrace:Panic", "millrace:Dropped"

	oldCheckpointProblem = "the worker refused a checkpoint between steps, because the replays of this old journal may depend on it. " +
		"Remove the call of Progress, and let its loop begin at the first item: finished steps return at once"
	storedFailureProblem = "The failure is in this old journal, because the handler went on after it. Retry the run to run the step " +
		"again, or handle the failure, or return a worker.Permanent error"
)

// An oldJournal has what an execution needs for a journal of format 0.
type oldJournal struct {
	*execution
	// The last failure of a step is written only if its handler goes on; otherwise the next attempt of the job repeats the step. Such a
	// failure passes through these lists: the handler has not yet got those in failing, those in caught are not yet sent, and those in
	// confirming are in the latest write.
	failing, caught, confirming []*request
	// thrown are the last tries whose failures the handler has got.
	thrown []*request
	// place is the position after the entry that the handler got last. A loop in another order can move it back.
	place int
	// hasOldWay: a patch has answered false, so a new run takes another path.
	hasOldWay bool
	// newRunProblem is the first mistake of the handler that only an old journal allows.
	newRunProblem error
}

// tolerate records a mistake for which a new run would be refused, so that CheckReplay can warn of it.
func (o *oldJournal) tolerate(problem error) {
	if o.newRunProblem == nil && !o.hasOldWay {
		o.newRunProblem = fmt.Errorf("this run can go on, but a new one would stop: %w", problem)
	}
}

// unreadFrom returns the entries that the handler has not asked for, except those before both position and place. The handler has passed
// those, so their steps were removed from the code.
func (o *oldJournal) unreadFrom(position int) (keys []entryKey) {
	for key := range o.unread {
		if at := o.journal.position(key); at < 0 || at >= min(position, o.place) {
			keys = append(keys, key)
		}
	}
	return keys
}

// mismatches returns the unread entries that lie ahead of an operation which the journal lacks. They show that an earlier execution went
// another way at that point, so the code has changed.
func (o *oldJournal) mismatches() []entryKey {
	if len(o.fresh) == 0 && o.task.isDry {
		return o.unreadFrom(o.given)
	}
	for _, q := range o.fresh {
		if keys := o.unreadFrom(q.beganAfter); len(keys) > 0 {
			family, item := q.key.split()
			isRound := q.key.occurrence > 1 || (item != "" && o.hasFamily(family))
			keys = slices.DeleteFunc(keys, func(other entryKey) bool {
				if !isRound {
					// A patch has no effect, and may have been removed from the code.
					return isPatch(other)
				}
				// A loop with keys may come in another order, so the entries of other items say nothing.
				otherFamily, otherItem := other.split()
				return !isPatch(other) && (item == "" || (otherItem != item && (otherItem != "" || otherFamily != family)))
			})
			if len(keys) > 0 {
				return keys
			}
		}
	}
	return nil
}

// split takes a name such as "pay[7]" apart, as the opposite of Key. family stands for all entries of that kind and base name.
func (k entryKey) split() (family entryKey, item string) {
	if base, rest, _ := strings.Cut(k.name, "["); strings.HasSuffix(rest, "]") {
		return entryKey{kind: k.kind, name: base}, strings.TrimSuffix(rest, "]")
	}
	return entryKey{kind: k.kind, name: k.name}, ""
}

// hasFamily reports whether the journal has an entry with this base name. It ignores the kind, because the pause between two tries is a
// sleep with the name of its step.
func (o *oldJournal) hasFamily(family entryKey) bool {
	isMember := func(key entryKey) bool { own, _ := key.split(); return own.name == family.name }
	return slices.ContainsFunc(o.journal.open, isMember) ||
		slices.ContainsFunc(o.journal.settled, func(entry *millracepb.JournalEntry) bool { return isMember(keyOf(entry)) })
}

// patched gives each call an occurrence of its own. It waits, because other branches may yet ask for the entries that lie ahead.
func (o *oldJournal) patched(b *branch, name string) (bool, error) {
	key := o.take(stepKind, name)
	marker := stepEntry(key, &millracepb.StepEntry{Value: patchMarker})
	q := &request{operation: operation{branch: b, beganAfter: o.given}, key: key, entries: []*millracepb.NewEntry{marker}}
	if err := o.await(q); err != nil {
		return false, err
	}
	return q.result.Value != oldWayMarker, nil
}

// rerunMarkOf returns the key of the entry which says that the failure at this position has ended an attempt, so that its step gets a
// rerun. It is a sleep, because a successful step would reset the job's attempts.
func rerunMarkOf(position int) entryKey { return entryKey{sleepKind, rerunName, uint32(position + 1)} }

// locate points a try at its latest rerun, if it has one. Rounds and tries share one count, so it fails if a new round would take the entry
// of a retry of the round before.
func (o *oldJournal) locate(q *request, isFirstTry bool) error {
	j, name := o.journal, q.key.name
	if before := (entryKey{stepKind, name, q.key.occurrence - 1}); isFirstTry && o.isUnmarked(before) && o.followsPause(q.key) {
		return fmt.Errorf("the last round of %s had more tries than its attempts allow. Restore its worker.StepAttempts until this run has ended", q.key)
	}
	for {
		position := j.position(q.key)
		markAt, rerun := j.position(rerunMarkOf(position)), followUpOf(name, " (rerun)", position)
		// A run that is being undone starts no rerun. Its replay needs the recorded failure to reach the steps that followed it.
		if markAt < 0 || j.settled[position].Failure == nil || (o.isUndoing && j.position(rerun) < 0) {
			return nil
		}
		// The rerun may succeed, so the handler need not ask for the entries of its clean-up after the failure.
		for _, entry := range j.settled[position : markAt+1] {
			o.ask(keyOf(entry))
		}
		q.key, q.hasTries = rerun, false
	}
}

// isUnmarked reports whether a try has failed, and does not say whether another one follows.
func (o *oldJournal) isUnmarked(try entryKey) bool {
	position := o.journal.position(try)
	return position >= 0 && mayTryAgain(o.journal.settled[position].Failure) && o.journal.settled[position].Value == ""
}

// followsPause reports whether the next sleep of a step's name lies between its previous occurrence and this one.
func (o *oldJournal) followsPause(step entryKey) bool {
	j := o.journal
	failedAt, pausedAt, stepAt := j.position(entryKey{stepKind, step.name, step.occurrence - 1}), j.position(o.next(sleepKind, step.name)), j.position(step)
	return failedAt < pausedAt && (stepAt < 0 || pausedAt < stepAt)
}

// retriesUnmarked reports whether a failure that does not say so is retried. The step's attempts decide, unless its next occurrence has
// followed without a pause, and so is the next round of a loop.
func (o *oldJournal) retriesUnmarked(q *request) bool {
	next := o.next(stepKind, q.key.name)
	return q.hasTries && o.isUnmarked(q.key) && (o.journal.position(next) < 0 || o.followsPause(next))
}

// throw records that the handler gets a step's failure. It repeats a recorded panic or cancellation, and returns nil for other failures.
func (o *oldJournal) throw(q *request) error {
	o.thrown = append(o.thrown, q)
	switch failure := q.result.Failure; failure.Type {
	case panicType:
		panic(failure.Message)
	case droppedType:
		return context.Canceled
	}
	return nil
}

// expiryOf returns the step that takes the place of a wait whose deadline has passed.
func (o *oldJournal) expiryOf(wait entryKey) (expiry entryKey, hasExpired bool) {
	expiry = entryKey{stepKind, wait.name, expiryOccurrence + wait.occurrence}
	return expiry, wait.kind == waitKind && o.journal.position(expiry) >= 0
}

// withhold keeps the last failure of a step out of the next write, until it is known whether the handler goes on.
func (o *oldJournal) withhold(q *request, entry *millracepb.NewEntry) {
	o.journal.held.unrecorded.Delete(q.key)
	q.entries, o.failing = []*millracepb.NewEntry{entry}, append(o.failing, q)
	if errors.As(q.thrown, new(*PanicError)) {
		o.end(q.thrown)
	}
}

// resolve gives a request a result that the journal lacks.
func (o *oldJournal) resolve(q *request, step *millracepb.StepEntry) {
	delete(o.waiting, q.key)
	q.result = &millracepb.JournalEntry{Kind: stepKind, Name: q.key.name, Occurrence: q.key.occurrence, Value: step.Value, Failure: step.Failure}
	o.wake(q.branch)
}

// confirm checks that the caught failures in the last write have landed at the positions at which the handler got them. If not, a replay
// would go another way, so the job is given back and replayed.
func (o *oldJournal) confirm() {
	for index, q := range o.confirming {
		if at := o.journal.position(q.key); at != q.position+index || o.journal.settled[at].Value != q.entries[0].GetStep().Value || o.journal.settled[at].Failure == nil {
			o.end(errReplay)
		}
	}
	o.confirming = nil
}

// act gives a withheld failure to the handler, writes caught failures, or answers a patch with false. It reports whether it did one of
// these, which all come before any new operation.
func (o *oldJournal) act() bool {
	if len(o.failing) > 0 {
		q := o.failing[0]
		o.given, o.place = len(o.journal.settled), len(o.journal.settled)
		o.failing, o.caught, q.position = o.failing[1:], append(o.caught, q), o.given
		if o.waiting[q.key] == q {
			o.resolve(q, q.entries[0].GetStep())
		}
		return true
	}
	if len(o.caught) > 0 && (len(o.fresh) > 0 || len(o.running)+len(o.unsent) == 0) {
		for _, q := range o.caught {
			o.unsent = append(o.unsent, q.entries...)
		}
		o.caught, o.confirming = nil, o.caught
		o.write(false)
		return true
	}
	for _, q := range o.fresh {
		if isPatch(q.key) && len(o.unreadFrom(q.beganAfter)) > 0 {
			// Nothing is written: each replay finds the same unread entries here, and so gets false again.
			o.hasOldWay = true
			o.resolve(q, &millracepb.StepEntry{Value: oldWayMarker})
			return true
		}
	}
	return false
}

// dropFailures forgets the failures that stay unwritten, and returns their steps, which the last write reports to the broker as failed.
func (o *oldJournal) dropFailures() (keys []entryKey) {
	for _, q := range slices.Concat(o.failing, o.caught) {
		keys = append(keys, q.key)
	}
	o.failing, o.caught = nil, nil
	return keys
}

// endByFailure ends the execution if the handler has returned the failure of a step that may run again.
func (o *oldJournal) endByFailure(err error) (hasEnded bool) {
	failed, isWrapped := errors.AsType[*StepError](err)
	index := len(o.thrown) - 1
	if isWrapped {
		index = slices.IndexFunc(o.thrown, func(q *request) bool { return q.key == failed.key })
	}
	if index < 0 || isResult(err) || typeOf(err) == permanentType {
		return false
	}
	q := o.thrown[index]
	position, failure := o.journal.position(q.key), q.result.Failure
	switch {
	case !isWrapped && !strings.Contains(o.journal.held.redact(err.Error()), failure.Message):
		return false
	case position < 0:
		if own := failureIn(q.thrown); own != nil && isWrapped && !errors.As(err, new(*Failure)) {
			err = &Failure{Err: err, Retries: own.Retries, Backoff: own.Backoff, Variables: own.Variables}
		}
	case q.step.attempts > 1 || !mayTryAgain(failure):
		return false
	default:
		mark, key := sleepFor(0), rerunMarkOf(position)
		mark.Name, mark.Occurrence = key.name, key.occurrence
		o.unsent, o.failed = append(o.unsent, mark), []entryKey{followUpOf(q.step.name, " (rerun)", position)}
		if isWrapped {
			// The steps after the failure may have reverted earlier ones, so an incident lets a person decide about the rerun.
			err = checkFailure("%w. %s", err, storedFailureProblem)
		}
	}
	o.end(err)
	return true
}
