// The steps, sleeps, waits and calls of one run of a handler, from their beginning to its end.

package worker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"millrace.dev/clients/go/millracepb"
)

// A role says which checks apply to a use.
type role int

const (
	plainRole role = iota
	// sequelRole continues a step of the journal, so it cannot depart: a further try, the pause before it, or a rerun.
	sequelRole
	patchRole
	receiveRole
)

// A use is one call of a step, sleep, wait or call.
type use struct {
	// counted has the name that the handler gave. key differs from it for a rerun.
	counted, key entryKey
	role         role
	ctx          context.Context
	// lane is nil in a goroutine that the handler has started.
	lane     *lane
	isInRace bool
	// hasOwnCancel: the handler has derived a context for it that can end, as errgroup.WithContext does.
	hasOwnCancel bool
	// step is nil unless the use is a try of one. isPause: it is the sleep between two tries.
	step    *stepCall
	isPause bool
	// entry is what the broker gets. A step has one when its code has ended. parts precede that of a large fan-out.
	entry *millracepb.NewEntry
	parts []*millracepb.NewEntry
	// isHeld: it is new, and not known to fit. The searches for entries ahead of it go on behind these places.
	isHeld                      bool
	place, barePlace, itemPlace int
	// hasBegun: the code of a step may run. isSent: the broker has confirmed an open entry.
	hasBegun, isSent bool
	// isFailing: the step has failed, and that is not written unless the handler goes on.
	isFailing bool
	// expires: the job is not parked, so that the deadline of ctx can end this wait.
	expires bool
	// wake tells a step to begin, and a use that it has its result.
	wake   chan struct{}
	result *millracepb.JournalEntry
	cause  error
	// rivals were in a race when this use got a failure that was not written.
	rivals []entryKey
}

// A legacyRun serves a journal without an edition. Its fields belong to the mutex of the journal.
type legacyRun struct {
	*execution
	// isWary: since its last replayed use, the handler may have decided by something that a replay lacks. Any worker then refuses
	// a departure. It needs no lock.
	isWary atomic.Bool

	state stepState
	// past is nil until the journal is read. hasDeparted: a worker that is not strict has gone on all the same.
	past        *replayedPast
	hasDeparted bool
	watch       checkpointWatch
	// pending are the uses that are not handed over, in the order in which they were made.
	pending []*use
	// openWaits are the names of the waits that were not handed over. One that is dropped stays open in the broker.
	openWaits map[string]bool
	// runningSteps run their code. isReading: a fan-out reads its outcomes.
	runningSteps int
	isReading    bool
	// results wait for the next write. failures are handed over, and not written.
	results  []*millracepb.NewEntry
	failures []*use
	// thrown are the failures of steps as the handler got them.
	thrown []thrownFailure
	// hasEffects: the handler has got the result of a step or call. hasRunStep: a step of this run has ended.
	hasEffects, hasRunStep bool
	root                   lane
	// branches are those of the races that are under way. hasGoroutines: a new use was made in a goroutine of the handler's own.
	branches      map[*lane]bool
	hasGoroutines bool
	// mayShareContext: an unseen goroutine may work with a context of the handler. hasLoggedRisk: the job's log says so.
	mayShareContext, hasLoggedRisk bool
	hasExplainedWait               bool
	// hasDeadline: the handler has given a use a deadline. expired is the last wait that one has ended.
	hasDeadline bool
	expired     *use
	isWriting   bool
	// activeAt is when the handler was last seen to work, askAt when open entries are asked for again, and dueAt when the timer ends.
	activeAt, askAt, dueAt time.Time
	timer                  *time.Timer
	// undosDone is made when the undos begin, and closed at their end. unreturned are the noted steps whose results the handler lacks.
	undosDone  chan struct{}
	unreturned map[*stepCall]bool
	undoLanes  []*lane
	// starts wait for the write of their marks. marks has those that were sent and have not begun: true once they are confirmed.
	starts []*use
	marks  map[*use]bool
	// failed are the steps that have failed in this run. isFailedDue: the broker must learn of those that have no entry.
	failed      []entryKey
	isFailedDue bool
	// unwanted ends when the run is canceled, or has failed for good, under its handler.
	unwanted    context.Context
	endUnwanted context.CancelFunc

	// stop is why no use begins or is handed over any more. stopped is closed with it. haltedBy replaces it in the outcome.
	stop, haltedBy error
	stopped        chan struct{}
	// drained is made when the handler has ended, and closed when nothing is left to write.
	drained chan struct{}
	// parked is nil until the job is.
	parked *parking
}

// problem returns why a use with this context cannot go on, or nil.
func (r *legacyRun) problem(ctx context.Context) error {
	if r.stop != nil {
		return r.stop
	}
	if err := context.Cause(ctx); err != nil {
		return err
	}
	return context.Cause(r.ctx)
}

// readJournal takes in the latest delivery. It fails with errReplay if the run was canceled under its handler.
func (r *legacyRun) readJournal() error {
	j := r.journal
	if err := j.readHeader(); err != nil {
		return err
	}
	if r.past == nil {
		r.past = pastOf(j)
		if j.isUndoing {
			r.enter(stateUndoing)
		}
		if j.isUndoing || r.task.isDry {
			r.undos.expect(j)
		}
	}
	if r.state < stateUndoing && (j.isUndoing || j.position(undoingKey) >= 0) {
		r.endUnwanted()
		return errReplay
	}
	return nil
}

// begin makes a use. The caller gives it its role, and its entry or step.
func (r *legacyRun) begin(ctx context.Context, kind millracepb.EntryKind, name string, u *use) error {
	j := r.journal
	j.mu.Lock()
	defer j.mu.Unlock()
	u.ctx, u.lane, u.isInRace, u.wake = ctx, r.laneOf(ctx), branchOf(ctx) != nil, make(chan struct{}, 1)
	r.mayShareContext = r.mayShareContext || u.lane == nil || r.attempt.legacy.isWatchedSinceUse.Load()
	u.hasOwnCancel = u.lane != nil && ctx.Done() != nil && ctx.Done() != u.lane.ctx.Done()
	if r.parked != nil {
		r.wentOn(u.lane)
	} else if r.stop == errReturned && ctx.Err() == nil {
		j.held.warnOfDroppedStep()
	}
	if r.stop != nil || r.ctx.Err() != nil {
		return r.problem(ctx)
	}
	if err := r.readJournal(); err != nil {
		return r.end(refusal(err))
	}
	defer r.advance()
	// Also with a context that has ended: an earlier run may have come here before that.
	r.identify(u, r.next(kind, name))
	if err := r.problem(ctx); err != nil {
		return err
	}
	r.counts[entryKey{kind: kind, name: name}]++
	r.hasGoroutines = r.hasGoroutines || (u.lane == nil && j.position(u.key) < 0)
	if r.hasAllUndos() && ctx.Value(stepKey{}) == nil {
		// It needs no check, because nothing new begins.
		r.pending = append(r.pending, u)
		return nil
	}
	if err := r.misuse(u); err != nil {
		return r.end(Permanent(err))
	}
	if kind == waitKind && u.role != receiveRole {
		r.openWaits[name] = true
	}
	if err := r.checkDeadline(u); err != nil {
		return err
	}
	if err := r.check(u); err != nil {
		return err
	}
	r.pending, r.activeAt = append(r.pending, u), time.Now()
	return nil
}

// identify finds the entry of a use.
func (r *legacyRun) identify(u *use, counted entryKey) {
	u.counted, u.key = counted, counted
	if u.step != nil {
		if u.step.id == "" {
			u.step.id = fmt.Sprintf("%s:%s:%d", r.jobID, counted.name, counted.occurrence)
		}
		if u.key = r.past.latestOf(counted); u.key != counted {
			u.role = sequelRole
		}
		if r.undos.note(u.ctx, counted.name, u.step, r.journal.position(u.key)) {
			r.unreturned[u.step], r.undoLanes = true, append(r.undoLanes, u.lane)
		}
	}
	u.isSent = r.past.ask(u.key)
	for _, entry := range append(u.parts, u.entry) {
		if entry != nil {
			entry.Name, entry.Occurrence = counted.name, counted.occurrence
		}
	}
}

func (r *legacyRun) misuse(u *use) error {
	key, name := u.counted, u.counted.name
	if err := r.misnamed(name); err != nil {
		return err
	}
	isTwin := func(other *use) bool {
		return other.key.kind == key.kind && other.counted.name == name && other.ctx.Err() == nil
	}
	switch {
	case u.ctx.Value(stepKey{}) != nil || (u.lane != nil && u.lane.isInStep):
		return fmt.Errorf("expected %s in the handler, but it is inside a step. Move it out of that step", key)
	case u.role == patchRole || u.role == receiveRole:
	case slices.ContainsFunc(r.pending, isTwin):
		return fmt.Errorf("expected %s once at a time, but two are under way. Give each a name of its own, as with worker.Key", key)
	case key.kind == waitKind && r.openWaits[name]:
		return fmt.Errorf("expected %s to get the next message, but an earlier wait of that name was dropped and would take it. "+
			"Use Wait.Timeout in place of a race or a deadline", key)
	}
	return nil
}

// await waits until the use is woken. After an error the use is dropped.
func (r *legacyRun) await(ctx context.Context, u *use) error {
	select {
	case <-u.wake:
		return nil
	case <-ctx.Done():
	case <-r.stopped:
	case <-r.ctx.Done():
	}
	r.journal.mu.Lock()
	defer r.journal.mu.Unlock()
	if len(u.wake) > 0 {
		<-u.wake
		return nil
	}
	if r.parked != nil {
		r.unlocked(func() { time.Sleep(time.Until(r.parked.toldAt)) })
	}
	r.noteExpiry(u)
	r.drop(u)
	r.advance()
	return r.problem(ctx)
}

func (r *legacyRun) drop(u *use) {
	r.pending = slices.DeleteFunc(r.pending, func(other *use) bool { return other == u })
	r.activeAt = time.Now()
}

func (r *legacyRun) finish(hasResult bool, err error) error {
	j, h := r.journal, r.journal.held
	defer r.cancel()
	j.mu.Lock()
	defer j.mu.Unlock()
	defer r.enter(stateEnded)
	wasParked := r.parked != nil
	r.checkReturn(hasResult, err)
	_ = r.end(errReturned)
	if hasResult && !errors.Is(r.stop, ErrClosing) {
		// They have lost a race.
		r.runningSteps, r.results = 0, nil
	}
	r.drain()
	hasFailed := r.stop == errReturned && !isResult(err) && !r.task.isDry
	if hasFailed {
		r.markReruns(err)
	}
	if !hasResult && r.parked == nil && !r.task.isDry {
		r.markFailures()
	}
	if hasFailed {
		wasParked = r.parkAtExpiry(err)
	}
	switch {
	case r.parked != nil:
		r.returnedParked(wasParked, err)
		return ErrParked
	case errors.Is(r.stop, ErrClosing):
		h.giveUp()
		return r.stop
	case r.stop != errReturned:
		return cmp.Or(r.haltedBy, r.stop)
	}
	return r.uncaught(err)
}

// checkReturn ends a run whose handler should not have returned.
func (r *legacyRun) checkReturn(hasResult bool, err error) {
	if r.past == nil {
		_ = r.readJournal() // A handler without steps needs no journal that can be read.
	}
	if r.state == stateUndoing {
		r.awaitUndos(err)
	}
	if index := slices.IndexFunc(r.pending, func(u *use) bool { return u.ctx.Err() == nil }); hasResult && index >= 0 {
		_ = r.end(Permanent(fmt.Errorf("expected the handler to wait for %s, but it has returned. "+
			"Wait for its goroutine, cancel its context, or use worker.Race", r.pending[index].key)))
	}
	if r.stop == nil && (hasResult || errors.As(err, new(*BPMNError))) {
		_ = r.checkShift()
	}
}

// drain waits until no step runs, and nothing is left to write.
func (r *legacyRun) drain() {
	drained := make(chan struct{})
	r.drained = drained
	r.advance()
	r.unlocked(func() {
		select {
		case <-drained:
		case <-r.ctx.Done():
		}
	})
}
