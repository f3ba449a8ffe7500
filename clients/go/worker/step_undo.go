// Undoes the steps of a run that was canceled or has failed for good.

package worker

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"time"

	"millrace.dev/clients/go/millracepb"
)

// StepUndo names code that undoes a successful step when its run is canceled with CancelRun, or fails for good. An incident undoes
// nothing. The undos run one at a time, that of the last step first, each at least once and within the timeout of its step. id is its
// idempotency key. An error fails the attempt, and the next one goes on with that undo.
//
// The handler is replayed first, until it has the results of these steps. If it then returns, its deferred calls precede the undos.
//
// T is the type of the step's result. It needs feature level 4, and a job that is no task of a process.
func StepUndo[T any](undo func(ctx context.Context, id string, result T) error) StepOption {
	run := func(ctx context.Context, id string, decode func(target any) error) error {
		var result T
		if err := decode(&result); err != nil {
			return err
		}
		return undo(ctx, id, result)
	}
	return func(s *stepSettings) { s.undo = &undoCode{reflect.TypeFor[T](), run} }
}

// An undoCode is an undo without its type parameter.
type undoCode struct {
	takes reflect.Type
	run   func(ctx context.Context, id string, decode func(target any) error) error
}

// undos belong to the mutex of the journal.
type undos struct {
	isAnnounced bool
	// missing and noted have the steps to undo by their positions.
	missing map[int]bool
	noted   map[int]*use
	// unreturned are the noted steps whose results the handler still lacks.
	unreturned map[*stepCall]bool
	// done is made when they begin, and closed at their end.
	done chan struct{}
}

func (s *undos) expect(j *journal) {
	s.missing, s.noted, s.unreturned = map[int]bool{}, map[int]*use{}, map[*stepCall]bool{}
	for position, entry := range j.settled {
		if entry.GetHasUndo() && j.position(keyOf(entry)) == position {
			s.missing[position] = true
		}
	}
}

func (s *undos) note(u *use, position int) {
	if s.missing[position] && u.step.undo != nil {
		delete(s.missing, position)
		s.noted[position], s.unreturned[u.step] = u, true
	}
}

// noteReturn is called when a step with an undo returns to the handler.
func (r *stepRun) noteReturn(step *stepCall) {
	r.journal.mu.Lock()
	defer r.journal.mu.Unlock()
	if r.undos.unreturned[step] {
		delete(r.undos.unreturned, step)
		r.activeAt = time.Now()
		r.advance()
	}
}

// hasAllUndos reports whether the run is being undone, and nothing that its handler does next may prevent that.
func (r *stepRun) hasAllUndos() bool { return r.state == stateUndoing && len(r.undos.missing) == 0 }

func undoEntry(key entryKey) *millracepb.NewEntry {
	return &millracepb.NewEntry{Name: key.name, Occurrence: key.occurrence, Undo: &millracepb.UndoEntry{Finished: key == undoneKey}}
}

// announceUndos reports whether the broker knows that this run has steps to undo, and tells it otherwise.
func (r *stepRun) announceUndos() bool {
	isKnown := r.journal.position(undoKey) >= 0
	if !isKnown && !r.undos.isAnnounced {
		r.results, r.undos.isAnnounced = append(r.results, undoEntry(undoKey)), true
	}
	return isKnown
}

// advanceUndoing replays until all undos are noted. They may read the variables that get the results of their steps, so they
// begin when the handler stands still behind those.
func (r *stepRun) advanceUndoing() {
	switch {
	case r.undos.done != nil:
	case r.hasAllUndos() && len(r.undos.unreturned) > 0:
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
func (r *stepRun) hasAssignedResults() bool {
	for _, step := range r.undos.noted {
		own := step.lane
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

func (r *stepRun) beginUndos() {
	r.undos.done = make(chan struct{})
	go r.undoAll()
}

// awaitUndos is for a handler that comes no further.
func (r *stepRun) awaitUndos(err error) {
	if r.hasAllUndos() && r.undos.done == nil && r.ctx.Err() == nil {
		r.beginUndos()
	}
	if done := r.undos.done; done != nil {
		r.unlocked(func() { <-done })
	} else if !isResult(err) && !errors.As(err, new(*StepError)) {
		// The next attempt may come further.
		_ = r.halt(err)
	} else if len(r.undos.missing) > 0 && r.ctx.Err() == nil {
		r.missUndo()
	}
}

func (r *stepRun) missUndo() { _ = r.halt(r.missingUndo()) }

func (r *stepRun) missingUndo() error {
	step := keyOf(r.journal.settled[slices.Min(slices.Collect(maps.Keys(r.undos.missing)))])
	return checkFailure("expected the replay to reach %s with its undo, but it did not. "+
		"Deploy code that makes the same steps in the same order, with worker.StepUndo, and retry the run", step)
}

func (r *stepRun) undoAll() {
	err := errors.New("an undo called runtime.Goexit")
	defer func() {
		r.journal.mu.Lock()
		defer r.journal.mu.Unlock()
		if errors.Is(err, ErrClosing) {
			_ = r.end(err)
		} else {
			_ = r.halt(err)
		}
		close(r.undos.done)
	}()
	for _, position := range slices.Backward(slices.Sorted(maps.Keys(r.undos.noted))) {
		if problem := r.undo(position); problem != nil {
			err = problem
			return
		}
	}
	if err = r.writeUndo(undoEntry(undoneKey)); err == nil {
		err = errReplay
	}
}

func (r *stepRun) undo(position int) error {
	j, u := r.journal, r.undos.noted[position]
	key := sequelOf(u.counted.name, " (undo)", position)
	j.mu.Lock()
	isUndone, value := j.position(key) >= 0, j.settled[position].Value
	j.mu.Unlock()
	if isUndone {
		return nil
	}
	if j.held.session.demand.Err() != nil {
		return ErrClosing
	}
	beganAt := time.Now()
	_, err := guarded(func(ctx context.Context, _ *Job) (any, error) {
		return r.callCode(ctx, u, func(ctx context.Context) (any, error) {
			return nil, u.step.undo.run(ctx, u.step.id+":undo", func(target any) error { return r.decodeValue(u.key, value, target) })
		})
	})(context.WithoutCancel(u.ctx), &Job{})
	if errors.As(err, new(*BPMNError)) {
		// Nobody is left to catch it.
		err = Permanent(errors.New(err.Error()))
	}
	if err != nil {
		return fmt.Errorf("the undo of %s failed: %w", u.counted, err)
	}
	return r.writeUndo(stepEntry(key, &millracepb.StepEntry{DurationMs: time.Since(beganAt).Milliseconds()}))
}

// writeUndo waits for the answer, and returns why the run has ended, or nil.
func (r *stepRun) writeUndo(entry *millracepb.NewEntry) error {
	j := r.journal
	j.mu.Lock()
	defer j.mu.Unlock()
	request := &millracepb.WriteJournalRequest{Known: uint32(len(j.settled)), Entries: []*millracepb.NewEntry{entry}}
	r.unlocked(func() { r.send(request, nil, time.Time{}) })
	return r.problem(r.ctx)
}
