// What happens next in a run with steps: which use goes on, what is written, and when the job is parked.
// All of it runs with the journal locked, but for send.

package worker

import (
	"fmt"
	"slices"
	"time"

	"millrace.dev/clients/go/gatewaypb"
	"millrace.dev/clients/go/millracepb"
)

const (
	// idleAfter is the silence after which a handler counts as idle: Go does not say when all its
	// goroutines wait.
	idleAfter = 10 * time.Millisecond
	// goroutinesIdleAfter is the same for a handler that has made uses in goroutines of its own.
	goroutinesIdleAfter = time.Second
	// askMin and askMax bound the time until open entries are asked for again.
	askMin = 10 * time.Millisecond
	askMax = time.Second
	// parkDelayMargin is added to the park delay of a job that was parked too early.
	parkDelayMargin = 100 * time.Millisecond
	parkDelayMax    = time.Hour
)

// errReplay ends a run as a shutdown does, so its job is given back.
var errReplay = fmt.Errorf("the journal differs from what this run has seen, so the job is given back as when %w", ErrClosing)

// advance does all that can be done now.
func (r *stepRun) advance() {
	if r.timer != nil {
		r.timer.Stop()
	}
	if r.ctx.Err() != nil {
		return
	}
	if r.stop == nil && !r.isParking {
		r.handOver()
		r.beginSteps()
	}
	switch {
	case r.isWriting:
	case len(r.results) > 0:
		r.write(nil, false)
	case r.stop == nil:
		r.writeWhenDue()
	case r.drained != nil && len(r.running) == 0:
		close(r.drained)
		r.drained = nil
	}
}

// live returns the pending uses that the handler still wants.
func (r *stepRun) live() []*use {
	return slices.DeleteFunc(slices.Clone(r.pending), func(u *use) bool {
		// A step that has begun gets its result after a deadline, too.
		err := u.ctx.Err()
		return err != nil && !(u.hasBegun && isDeadline(err))
	})
}

// isRacing reports whether a branch of a race is at work. One with goroutines may wait in several uses.
func (r *stepRun) isRacing(live []*use) bool {
	if len(r.branches) == 0 {
		return false
	}
	waits := map[*raceBranch]bool{}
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

// position returns that of a use in the journal, or -1.
func (r *stepRun) position(key entryKey) int {
	if position, isSettled := r.journal.positions[key]; isSettled {
		return position
	}
	return -1
}

// handOver gives uses their results in the order of the journal, and then failures that are not written.
// In a race only one branch works at a time.
func (r *stepRun) handOver() {
	live := r.live()
	isRacing := r.isRacing(live)
	ready := slices.DeleteFunc(slices.Clone(live), func(u *use) bool {
		// A step whose code runs has nobody who waits, and one that the handler makes after a failure follows its write.
		return r.position(u.key) < 0 || (u.hasBegun && u.entry == nil) || (len(r.failures) > 0 && !u.hasBegun && !u.isSent)
	})
	slices.SortFunc(ready, func(a, b *use) int { return r.position(a.key) - r.position(b.key) })
	if !r.isWriting && len(r.results) == 0 {
		for _, u := range live {
			if u.isFailing && r.position(u.key) < 0 {
				ready = append(ready, u)
			}
		}
	}
	for _, u := range ready {
		if u.isInRace && isRacing {
			continue
		}
		if position := r.position(u.key); position >= 0 {
			u.result = r.journal.settled[position]
			if position == len(r.journal.settled)-1 {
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

func (r *stepRun) noteFailure(u *use, live []*use) {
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
func (r *stepRun) beginSteps() {
	if len(r.failures) > 0 {
		return
	}
	live := r.live()
	isRacing := r.isRacing(live)
	isUnconfirmed := func(u *use) bool { return u.key.kind == waitKind && !u.isSent && r.position(u.key) < 0 }
	// The branches of a race begin in any order, so each of their waits counts as an earlier one.
	raceWaits := isRacing || slices.ContainsFunc(live, func(u *use) bool { return u.isInRace && isUnconfirmed(u) })
	for _, u := range live {
		if isUnconfirmed(u) {
			return
		}
		if u.key.kind != stepKind || u.hasBegun || r.position(u.key) >= 0 || (u.isInRace && raceWaits) {
			continue
		}
		if r.journal.held.session.demand.Err() != nil {
			_ = r.end(ErrClosing)
			return
		}
		u.hasBegun, r.running[u.goroutine] = true, true
		r.isLive.Store(true)
		u.wake <- struct{}{}
	}
}

// writeWhenDue writes failures that the handler has caught, sends open entries, parks the job or asks for
// news. If none of that is due, it sets the timer.
func (r *stepRun) writeWhenDue() {
	live := r.live()
	var unsent []*use
	hasOpen, hasSteps, hasNew := false, len(r.running) > 0, false
	for _, u := range live {
		isOpen := u.key.kind != stepKind && r.position(u.key) < 0
		hasOpen, hasSteps, hasNew = hasOpen || isOpen, hasSteps || !isOpen, hasNew || !(u.hasBegun || u.isSent)
		if isOpen && !u.isSent {
			unsent = append(unsent, u)
		}
	}
	now, idleAt := time.Now(), r.activeAt.Add(idleAfter)
	parkAt := r.activeAt.Add(max(idleAfter, r.journal.parkDelay))
	if r.hasGoroutines {
		parkAt = latest(parkAt, r.activeAt.Add(goroutinesIdleAfter))
	}
	mayPark := hasOpen && !hasSteps && !r.isRacing(live)
	isParkDue := mayPark && !now.Before(parkAt)
	switch {
	case len(r.failures) > 0 && (isParkDue || (hasNew && !now.Before(idleAt))):
		for _, u := range r.failures {
			r.results = append(r.results, u.entry)
		}
		r.write(nil, false)
	case len(r.failures) > 0 && hasNew:
		r.advanceAt(idleAt)
	case isParkDue:
		r.write(unsent, true)
	case mayPark && parkAt.Equal(idleAt):
		// So a sleep in sequential code is one write.
		r.advanceAt(parkAt)
	case len(unsent) > 0 && r.isRacing(live) && now.Before(idleAt):
		r.advanceAt(idleAt)
	case len(unsent) > 0, hasOpen && !now.Before(r.askAt):
		r.write(unsent, false)
	case mayPark:
		r.advanceAt(earliest(parkAt, r.askAt))
	case hasOpen:
		r.advanceAt(r.askAt)
	}
}

func (r *stepRun) advanceAt(at time.Time) {
	r.timer = time.AfterFunc(time.Until(at), func() {
		r.journal.mu.Lock()
		defer r.journal.mu.Unlock()
		r.advance()
	})
}

// write sends the results that wait, and the entries of open uses.
func (r *stepRun) write(open []*use, parks bool) {
	request := &millracepb.WriteJournalRequest{Known: uint32(len(r.journal.settled)), Entries: r.results, Park: parks}
	for _, u := range open {
		request.Entries = append(request.Entries, u.entry)
	}
	r.results, r.isWriting, r.isParking = nil, true, parks
	go r.send(request, open, r.activeAt)
}

func (r *stepRun) send(request *millracepb.WriteJournalRequest, open []*use, activeAt time.Time) {
	j := r.journal
	answer, delivery, err := j.write(r.ctx, request)
	j.mu.Lock()
	defer j.mu.Unlock()
	defer r.advance()
	r.isWriting, r.isParking = false, false
	if err == nil && answer.Parked && r.park(delivery) {
		if r.activeAt != activeAt {
			r.resume()
		}
		return
	}
	if err == nil {
		err = j.add(answer.Settled)
	}
	if err == nil {
		err = j.readHeader()
	}
	if err != nil {
		if r.ctx.Err() == nil {
			_ = r.end(valueFailure(err))
		}
		return
	}
	for _, u := range open {
		u.isSent = !answer.Parked
	}
	wait := askMax
	if answer.NextDueInMs != nil {
		wait = max(askMin, time.Duration(min(*answer.NextDueInMs, askMax.Milliseconds()))*time.Millisecond)
	}
	r.askAt = time.Now().Add(wait)
	r.checkFailures()
}

// checkFailures ends the run if a replay would not see the written failures as this run has.
func (r *stepRun) checkFailures() {
	r.failures = slices.DeleteFunc(r.failures, func(u *use) bool {
		position := r.position(u.key)
		isEarlier := func(rival entryKey) bool { return r.position(rival) >= 0 && r.position(rival) < position }
		if position >= 0 && (r.journal.settled[position].Failure == nil || slices.ContainsFunc(u.rivals, isEarlier)) {
			_ = r.end(errReplay)
		}
		return position >= 0
	})
}

// park ends the run, unless the job has woken and come again already.
func (r *stepRun) park(delivery *gatewaypb.ActivatedJob) bool {
	h := r.journal.held
	h.session.mu.Lock()
	defer h.session.mu.Unlock()
	if h.delivery() != delivery {
		return false
	}
	r.parked, r.told = delivery, map[string]bool{}
	for _, u := range r.pending {
		r.told[u.goroutine] = true
	}
	_ = r.end(ErrParked)
	h.abort(ErrParked)
	return true
}

// wentOn deals with a use after the parking: its goroutine has ignored the error, or was at work.
func (r *stepRun) wentOn() {
	if goroutine, _ := caller(); r.told[goroutine] {
		r.warnOfCaughtPark()
	} else {
		r.resume()
	}
}

func (r *stepRun) resume() {
	r.resumeOnce.Do(func() {
		idle := max(time.Since(r.activeAt), r.journal.parkDelay)
		go r.journal.held.resume(r.parked, min(2*idle+parkDelayMargin, parkDelayMax))
	})
}

func (r *stepRun) warnOfCaughtPark() {
	h := r.journal.held
	r.warnOnce.Do(func() {
		h.session.log.Warn("handler has ignored ErrParked: return it. Its outcome is dropped", "code", "worker-park-caught", "type", h.task.jobType, "jobKey", h.wire.Key)
	})
}
