// Replays the handler of a run that is undone, until its undos can begin.

package worker

import (
	"errors"
	"slices"
	"time"

	"millrace.dev/clients/go/millracepb"
)

// noteReturn is called when a step with an undo returns to the handler.
func (r *legacyRun) noteReturn(step *stepCall) {
	r.journal.mu.Lock()
	defer r.journal.mu.Unlock()
	if r.unreturned[step] {
		delete(r.unreturned, step)
		r.activeAt = time.Now()
		r.advance()
	}
}

// hasAllUndos reports whether the run is being undone, and nothing that its handler does next may prevent that.
func (r *legacyRun) hasAllUndos() bool { return r.state == stateUndoing && len(r.undos.missing) == 0 }

// advanceUndoing replays until all undos are noted. They may read the variables that get the results of their steps, so they
// begin when the handler stands still behind those.
func (r *legacyRun) advanceUndoing() {
	switch {
	case r.undosDone != nil:
	case r.hasAllUndos() && len(r.unreturned) > 0:
		r.handOver()
	case r.hasAllUndos():
		if r.hasAssignedResults() || r.isDue(r.activeAt.Add(goroutinesIdleAfter)) {
			r.beginUndos()
		}
	default:
		r.handOver()
		r.admit()
		if live := r.live(); len(live) > 0 && !r.isRacing(live) && r.isDue(r.activeAt.Add(max(endlessIdleAfter, r.journal.parkDelay))) {
			r.missUndo()
		}
	}
}

// hasAssignedResults reports whether each lane that has made a step with an undo has ended, or waits in a later use.
func (r *legacyRun) hasAssignedResults() bool {
	for _, own := range r.undoLanes {
		if own == nil {
			return false
		}
		waits := own.races > 0 || slices.ContainsFunc(r.pending, func(u *use) bool { return u.lane == own })
		if !waits && (own == &r.root || r.branches[own]) {
			return false
		}
	}
	return true
}

func (r *legacyRun) beginUndos() {
	r.undosDone = make(chan struct{})
	go r.undoAll()
}

// awaitUndos is for a handler that comes no further.
func (r *legacyRun) awaitUndos(err error) {
	if r.hasAllUndos() && r.undosDone == nil && r.ctx.Err() == nil {
		r.beginUndos()
	}
	if done := r.undosDone; done != nil {
		r.unlocked(func() { <-done })
	} else if !isResult(err) && !errors.As(err, new(*StepError)) {
		// The next attempt may come further.
		_ = r.halt(err)
	} else if len(r.undos.missing) > 0 && r.ctx.Err() == nil {
		r.missUndo()
	}
}

func (r *legacyRun) missUndo() { _ = r.halt(r.missingUndo()) }

func (r *legacyRun) undoAll() {
	err := errors.New("an undo called runtime.Goexit")
	defer func() {
		r.journal.mu.Lock()
		defer r.journal.mu.Unlock()
		if errors.Is(err, ErrClosing) {
			_ = r.end(err)
		} else {
			_ = r.halt(err)
		}
		close(r.undosDone)
	}()
	err = r.runUndos(r.writeUndo)
}

// writeUndo waits for the answer, and returns why the run has ended, or nil.
func (r *legacyRun) writeUndo(entry *millracepb.NewEntry) error {
	j := r.journal
	j.mu.Lock()
	defer j.mu.Unlock()
	request := &millracepb.WriteJournalRequest{Known: uint32(len(j.settled)), Entries: []*millracepb.NewEntry{entry}}
	r.unlocked(func() { r.send(request, nil, nil, time.Time{}) })
	return r.problem(r.ctx)
}
