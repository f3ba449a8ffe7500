// What happens next in a run with steps: which use goes on, what is written, and when the job is parked.
// All of it runs with the journal locked, but for send.

package worker

import (
	"slices"
	"time"

	"millrace.dev/clients/go/millracepb"
)

// advance does all that can be done now, and sets the timer for the rest.
func (r *legacyRun) advance() {
	if r.timer != nil {
		r.timer.Stop()
	}
	if r.ctx.Err() != nil {
		return
	}
	r.dueAt = time.Time{}
	switch {
	case r.isReading:
	case r.state == stateUndoing:
		r.advanceUndoing()
	case r.state != stateReplaying && r.state != stateRunning:
	case r.task.isDry:
		r.advanceDry()
	default:
		r.handOver()
		r.admit()
		r.beginSteps()
	}
	switch {
	case r.isWriting:
	case len(r.results) > 0, len(r.starts) > 0 && r.stop == nil, r.isFailedDue:
		r.write(nil, false)
	case r.state < stateUndoing && !r.task.isDry:
		r.writeWhenDue()
	case r.drained != nil && r.runningSteps == 0:
		close(r.drained)
		r.drained = nil
	}
	if !r.dueAt.IsZero() {
		r.timer = time.AfterFunc(time.Until(r.dueAt), func() {
			r.journal.mu.Lock()
			defer r.journal.mu.Unlock()
			r.advance()
		})
	}
}

// isDue reports whether a time has come. If not, the run advances then.
func (r *legacyRun) isDue(at time.Time) bool {
	if !time.Now().Before(at) {
		return true
	}
	r.advanceAt(at)
	return false
}

func (r *legacyRun) advanceAt(at time.Time) {
	if r.dueAt.IsZero() || at.Before(r.dueAt) {
		r.dueAt = at
	}
}

// live returns the pending uses that the handler still wants.
func (r *legacyRun) live() []*use {
	return slices.DeleteFunc(slices.Clone(r.pending), func(u *use) bool {
		// A step that has begun gets its result after the end of its context, too.
		return u.ctx.Err() != nil && (!u.hasBegun || u.hasLostRace())
	})
}

// isRacing reports whether a branch of a race is at work. One with goroutines may wait in several uses.
func (r *legacyRun) isRacing(live []*use) bool {
	if len(r.branches) == 0 {
		return false
	}
	waits := map[*lane]bool{}
	for _, u := range live {
		waits[branchOf(u.ctx)] = true
	}
	for branch := range r.branches {
		if branch.races == 0 && !waits[branch] {
			return true
		}
	}
	return false
}

// handOver gives uses their results in the order of the journal, and then failures that are not written.
// In a race only one branch works at a time.
func (r *legacyRun) handOver() {
	live := r.live()
	isRacing := r.isRacing(live)
	ready := slices.DeleteFunc(slices.Clone(live), func(u *use) bool {
		// A step whose code runs has nobody who waits, and one that the handler makes after a failure follows its write.
		return r.journal.position(u.key) < 0 || (u.hasBegun && u.entry == nil) || (len(r.failures) > 0 && !u.hasBegun && !u.isSent)
	})
	slices.SortFunc(ready, func(a, b *use) int { return r.journal.position(a.key) - r.journal.position(b.key) })
	if !r.isWriting && len(r.results) == 0 {
		for _, u := range live {
			if u.isFailing && r.journal.position(u.key) < 0 {
				ready = append(ready, u)
			}
		}
	}
	for _, u := range ready {
		if (u.isInRace && isRacing) || r.isReading || r.endsCheck(u) || (r.isReplayedFailure(u) && !r.isTurnOf(u)) {
			continue
		}
		if position := r.journal.position(u.key); position >= 0 {
			u.result, r.isReading = r.journal.settled[position], u.entry.GetCallAll() != nil
			r.hasEffects = r.hasEffects || (u.result.Failure == nil && (u.step != nil || u.key.kind == callKind))
			r.past.reach(u, position)
			if position == len(r.journal.settled)-1 {
				r.enter(stateRunning)
				r.isLive.Store(true)
			}
		} else {
			r.noteFailure(u, live)
		}
		if u.key.kind == waitKind {
			delete(r.openWaits, u.key.name)
		}
		r.drop(u)
		u.wake <- struct{}{}
		// A branch that waits in another goroutine cannot end yet, and this one may end without a sign.
		isRacing = isRacing || (u.isInRace && r.isRacing(r.live()))
	}
}

// isReplayedFailure reports whether a goroutine of the handler's own is to get a failure from the past.
func (r *legacyRun) isReplayedFailure(u *use) bool {
	entry := r.journal.entry(u.key)
	return u.lane == nil && entry.GetFailure() != nil && entry.Value != retriedMark && r.past.has(u.key) && !r.endsCheck(u)
}

// isTurnOf lets the other goroutines come as far as they had before such a failure. An errgroup keeps its first error, and cancels them.
func (r *legacyRun) isTurnOf(u *use) bool {
	place, silence := r.past.forkPlace, idleAfter
	if _, isAhead := r.past.ahead(&place, anyEntry, false); isAhead && place < r.journal.position(u.key) {
		silence = doubtIdleAfter
	}
	return r.isDue(r.activeAt.Add(silence))
}

func (r *legacyRun) noteFailure(u *use, live []*use) {
	r.past.reach(u, len(r.journal.settled))
	step := u.entry.GetStep()
	u.result = &millracepb.JournalEntry{Value: step.Value, Failure: step.Failure}
	r.failures = append(r.failures, u)
	for _, other := range live {
		if u.isInRace && other.isInRace && other != u {
			u.rivals = append(u.rivals, other.key)
		}
	}
}

// beginSteps lets steps run. A step may cause the message of an earlier wait, so that is confirmed first.
func (r *legacyRun) beginSteps() {
	live := r.live()
	if r.stop != nil || len(r.failures) > 0 || slices.ContainsFunc(live, r.isReplayedFailure) {
		return
	}
	isRacing := r.isRacing(live)
	isUnconfirmed := func(u *use) bool { return u.key.kind == waitKind && !u.isSent && r.journal.position(u.key) < 0 }
	// The branches of a race begin in any order, so each of their waits counts as an earlier one.
	raceWaits := isRacing || slices.ContainsFunc(live, func(u *use) bool { return u.isInRace && isUnconfirmed(u) })
	for _, u := range live {
		if isUnconfirmed(u) {
			return
		}
		if u.key.kind != stepKind || u.hasBegun || u.isHeld || r.journal.position(u.key) >= 0 || (u.isInRace && raceWaits) {
			continue
		}
		isConfirmed, isMarked := r.marks[u]
		switch s := r.journal.held.session; {
		case isConfirmed:
			r.beginCode(u)
		case isMarked:
		case s.demand.Err() != nil:
			_ = r.end(ErrClosing)
			return
		case s.replaysEachStep && r.hasRunStep && !slices.ContainsFunc(live, func(u *use) bool { return u.hasBegun }):
			_ = r.end(errReplay)
			return
		case u.role == patchRole:
			u.hasBegun, r.results = true, append(r.results, u.entry)
		case u.step.undo == nil:
			r.beginCode(u)
		default:
			r.markStart(u)
		}
	}
}

func (r *legacyRun) beginCode(u *use) {
	u.hasBegun = true
	delete(r.marks, u)
	if u.lane != nil {
		u.lane.isInStep = true
	}
	r.runningSteps++
	r.enter(stateRunning)
	r.isLive.Store(true)
	u.wake <- struct{}{}
}

// writeWhenDue writes failures that the handler has caught, sends open entries, parks the job or asks for
// news. If none of that is due, it sets the timer.
func (r *legacyRun) writeWhenDue() {
	live := r.live()
	var unsent, restarts []*use
	hasOpen, isBusy, hasNew := false, r.runningSteps > 0 || r.isReading, false
	for _, u := range live {
		isOpen := u.key.kind != stepKind && r.journal.position(u.key) < 0 && !u.isHeld
		hasOpen, isBusy, hasNew = hasOpen || isOpen, isBusy || !isOpen || u.expires, hasNew || !(u.hasBegun || u.isSent)
		if isOpen && u.entry.Restart != nil {
			// It would cut running steps off, so it waits as parking does.
			restarts = append(restarts, u)
		} else if isOpen && !u.isSent {
			unsent = append(unsent, u)
		}
	}
	now, idleAt, parkAt := time.Now(), r.activeAt.Add(idleAfter), r.activeAt.Add(r.parkDelay(live))
	mayPark := hasOpen && !isBusy && !r.isRacing(live)
	// Only the answer to a write tells of a cancellation that waits for an undo.
	awaitsNews := hasOpen || (r.runningSteps > 0 && r.journal.position(undoKey) >= 0)
	isParkDue := mayPark && !now.Before(parkAt)
	switch {
	case len(r.failures) > 0 && (isParkDue || (hasNew && !now.Before(idleAt))):
		for _, u := range r.failures {
			r.results = append(r.results, u.entry)
		}
		r.enter(stateCommitting)
		r.write(nil, false)
	case len(r.failures) > 0 && hasNew:
		r.advanceAt(idleAt)
	case isParkDue:
		r.warnOfRisk(live)
		r.write(append(unsent, restarts...), true)
	case mayPark && parkAt.Equal(idleAt):
		// So a sleep in sequential code is one write.
		r.advanceAt(parkAt)
	case len(unsent) > 0 && r.isRacing(live) && now.Before(idleAt):
		r.advanceAt(idleAt)
	case len(unsent) > 0, awaitsNews && !now.Before(r.askAt):
		r.write(unsent, false)
	case mayPark:
		r.advanceAt(earliest(parkAt, r.askAt))
	case awaitsNews:
		r.advanceAt(r.askAt)
	}
}

// write sends the results that wait, and the entries of open uses.
func (r *legacyRun) write(open []*use, parks bool) {
	request := &millracepb.WriteJournalRequest{Known: uint32(len(r.journal.settled)), Entries: r.results, Park: parks}
	for _, u := range open {
		request.Entries = append(append(request.Entries, u.parts...), u.entry)
	}
	if parks {
		r.enter(stateWaiting)
		request.StayMs = r.beginStay(r.hasDeadline)
	}
	starts := r.takeMarks(request)
	r.results, r.isWriting = nil, true
	go r.send(request, open, starts, r.activeAt)
}

func (r *legacyRun) send(request *millracepb.WriteJournalRequest, open, starts []*use, activeAt time.Time) {
	j := r.journal
	answer, delivery, err := j.write(r.ctx, request)
	j.mu.Lock()
	defer j.mu.Unlock()
	defer func() {
		r.isWriting = false
		r.enter(stateRunning)
		r.advance()
	}()
	if err == nil && answer.Parked {
		isFinal := !request.Park || slices.ContainsFunc(open, func(u *use) bool { return u.entry.Restart != nil })
		if r.park(delivery, isFinal) {
			if r.activeAt != activeAt {
				r.parked.idleAt = activeAt
				r.resume()
			}
			return
		}
		if isFinal {
			err = errReplay
		}
	}
	if request.StayMs != nil {
		if cause := r.returnFromStay(); cause == ErrParked {
			_ = r.end(cause)
			return
		} else if cause != nil {
			return
		}
	}
	if err == nil {
		err = j.add(answer.Settled)
	}
	if err == nil {
		err = r.readJournal()
	}
	if err != nil {
		if r.ctx.Err() == nil {
			_ = r.end(refusal(err))
		}
		return
	}
	for _, u := range open {
		u.isSent = !answer.Parked
	}
	for _, u := range starts {
		r.marks[u] = true
	}
	r.askAt = nextAsk(answer)
	r.checkFailures()
}

// checkFailures ends the run if a replay would not see the written failures as this run has.
func (r *legacyRun) checkFailures() {
	r.failures = slices.DeleteFunc(r.failures, func(u *use) bool {
		position := r.journal.position(u.key)
		isEarlier := func(rival entryKey) bool {
			return r.journal.position(rival) >= 0 && r.journal.position(rival) < position
		}
		written := r.journal.entry(u.key)
		if position >= 0 && (written.Failure == nil || written.Value == retriedMark || slices.ContainsFunc(u.rivals, isEarlier)) {
			_ = r.end(errReplay)
		}
		return position >= 0
	})
}
