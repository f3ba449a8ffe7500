// Schedules the branches of a handler: its own goroutine, and one for each function of All and Race. The broker records the handler's
// steps, sleeps, waits and calls as entries of the job's journal, and a replay must make them in the same order. So only one branch runs
// outside of steps at a time: it "has the turn", and passes it on when it waits for a result.
//
// Except for fork, runBranch and markSingle, all functions here expect the journal to be locked.

package worker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"millrace.dev/clients/go/millracepb"
)

const (
	// raceDepthMax is the deepest nesting of races that the broker accepts.
	raceDepthMax = 16
	// longTurn is the time after which a branch that keeps the others waiting gets a warning. It has no other effect.
	longTurn        = 10 * time.Second
	longTurnProblem = "a branch of worker.All or worker.Race is busy outside of steps, and the others wait for it. Put slow work into " +
		"steps. A branch that waits for another one, as at a channel or a semaphore, waits for ever"
)

// A branch is the goroutine of a handler, or of a function in All or Race.
type branch struct {
	outer *branch
	// races are the names of the races around the branch, the outermost first.
	races  []string
	turn   chan struct{}
	cancel context.CancelFunc
	// isBlocked: it waits to be woken. It then has a request or inner branches, unless the worker has stopped it for a mistake.
	isBlocked bool
	request   *request
	inner     []*branch
	// isStopped: it gets no result, and begins nothing. isRacer: it is an operand of Race. isSingle: it is marked with Single.
	isStopped                       bool
	isRacer, isSingle, hasOperation bool
}

// An operation is one call of a step, sleep, wait or call, or the end of a branch of a race.
type operation struct {
	branch *branch
	// beganAfter is how far into the journal's results the handler had got when it made the operation.
	beganAfter int
	// decides: its end decides the innermost race.
	decides bool
}

// A fork is one call of All or Race.
type fork struct {
	operation
	// race is its name in the journal. It is empty for All, and in journals of earlier SDK releases, which do not record races.
	race string
	left int
	// first is the branch that has won or failed, or -1.
	first int
	err   error
}

type turns struct {
	root branch
	// current has the turn, and is nil while the handler is idle. The branches in due get it next, in that order.
	current *branch
	due     []*branch
}

func (b *branch) isWithin(other *branch) bool {
	return b != nil && (b == other || b.outer.isWithin(other))
}

// stamp adds to an entry of the operation what the broker needs for races and retries.
func (o operation) stamp(entry *millracepb.NewEntry) *millracepb.NewEntry {
	entry.BeganAfter = proto.Uint32(uint32(o.beganAfter))
	if step := entry.GetStep(); len(o.branch.races) > 0 {
		entry.Race = &millracepb.Race{Names: o.branch.races, Decides: o.decides && (step.GetFailure() == nil || step.Value != retriedMark)}
	}
	return entry
}

// caller returns the branch of the calling goroutine. It is nil in a step, and in a goroutine that the handler has started.
func (t *turns) caller() *branch {
	if !isBranchGoroutine() {
		return nil
	}
	return t.current
}

func (t *turns) wake(b *branch) {
	if b.isBlocked {
		b.isBlocked, t.due = false, append(t.due, b)
	}
}

func (t *turns) passTurn() {
	if t.current == nil && len(t.due) > 0 {
		t.current, t.due = t.due[0], t.due[1:]
		t.current.turn <- struct{}{}
	}
}

// yield gives up the turn until the branch is woken.
func (r *execution) yield(b *branch) {
	b.isBlocked, r.current = true, nil
	r.advance()
	r.unlocked(func() { <-b.turn })
}

// problemOf returns why a branch must not go on, or nil.
func (r *execution) problemOf(b *branch) error {
	if r.stop == nil && b.isStopped {
		return context.Canceled
	}
	return r.stop
}

// stopBranch makes a branch and its inner ones return with an error. isWithdrawn means that the broker has closed their waits. Otherwise
// those may still take a message, which is recorded as abandoned.
func (r *execution) stopBranch(b *branch, isWithdrawn bool) {
	b.isStopped = true
	if b.cancel != nil {
		b.cancel()
	}
	if q := b.request; q != nil {
		delete(r.waiting, q.key)
		for _, message := range q.messages() {
			r.abandoned[message] = r.abandoned[message] || !isWithdrawn
		}
	}
	for _, inner := range b.inner {
		r.stopBranch(inner, isWithdrawn)
	}
	if b.inner == nil {
		r.wake(b)
	}
}

func (r *execution) fork(ctx context.Context, isRace bool, functions []func(context.Context) error) (int, error) {
	r.journal.mu.Lock()
	defer r.journal.mu.Unlock()
	outer, err := r.enter(ctx, "its branches")
	switch {
	case err != nil || len(functions) == 0:
		return -1, err
	case outer.isSingle:
		return -1, r.refuseLocked(errors.New("expected one operation in a branch of worker.Single, but it has branches"))
	case isRace && len(outer.races) >= raceDepthMax:
		return -1, r.refuseLocked(fmt.Errorf("expected at most %d races inside one another, but there are more", raceDepthMax))
	}
	f, races := &fork{operation: operation{branch: outer, beganAfter: r.given}, left: len(functions), first: -1}, outer.races
	if isRace && r.old == nil {
		// A race is named by its position in the journal. Unlike a count of all races, that stays the same when earlier code changes.
		place := r.take(stepKind, fmt.Sprint("millrace:race:", r.given))
		f.race = fmt.Sprintf("%s.%d", place.name, place.occurrence)
		races = append(slices.Clip(races), f.race)
	}
	for index, function := range functions {
		b := &branch{outer: outer, races: races, turn: make(chan struct{}, 1), isRacer: isRace}
		var own context.Context
		own, b.cancel = context.WithCancel(ctx)
		outer.inner = append(outer.inner, b)
		go r.runBranch(own, f, b, index, function)
	}
	// The new branches get the turn before any that are already due, as the body of a called function would.
	r.due = slices.Concat(outer.inner, r.due)
	r.yield(outer)
	if outer.inner = nil; outer.isStopped {
		return -1, r.problemOf(outer)
	}
	return f.first, f.err
}

func (r *execution) runBranch(ctx context.Context, f *fork, b *branch, index int, function func(context.Context) error) {
	defer markBranchGoroutine()()
	<-b.turn
	err := errors.New("a branch called runtime.Goexit")
	defer func() {
		r.journal.mu.Lock()
		defer r.journal.mu.Unlock()
		b.cancel()
		if !b.isStopped && (b.isRacer || err != nil) {
			r.decide(f, b, index, err)
		}
		if f.left--; f.left == 0 {
			r.wake(f.branch)
		}
		r.current = nil
		r.advance()
	}()
	_, err = guarded(func(ctx context.Context, _ *Job) (any, error) { return nil, function(ctx) })(ctx, &Job{})
}

// decide stops the other branches when this one has won or failed.
func (r *execution) decide(f *fork, b *branch, index int, err error) {
	isDecided := (b.isSingle && b.hasOperation) || (b.isRacer && r.old != nil)
	// Only a success, or the failure of a step or call, is recorded as the race's end. Any other error may not recur in the next attempt.
	if !isDecided && b.isRacer && (err == nil || isStepFailure(err)) {
		end := &millracepb.StepEntry{}
		if err != nil {
			end.Failure = &millracepb.EntryFailure{Type: typeOf(err), Message: shortened(r.journal.held.redact(err.Error()))}
		}
		key := entryKey{stepKind, fmt.Sprintf("%s[%d]", f.race, index), 1}
		if r.await(&request{operation: operation{b, f.beganAfter, true}, key: key, entries: []*millracepb.NewEntry{stepEntry(key, end)}}) != nil {
			return
		}
		isDecided = true
	}
	f.first, f.err = index, err
	for _, other := range f.branch.inner {
		if other == b {
			continue
		}
		if r.stopBranch(other, isDecided); isDecided {
			r.dropSteps(other)
		}
	}
}

func (r *execution) markSingle() {
	r.journal.mu.Lock()
	defer r.journal.mu.Unlock()
	if b := r.caller(); b != nil && b.isRacer {
		b.isSingle, b.hasOperation = true, false
	}
}
