package worker

import (
	"context"
	"errors"
	"time"
)

// raceKey marks the context of a branch of a race.
type raceKey struct{}

// Race runs the branches in goroutines, and returns the index and the error of the first that returns.
// The context of the others ends, and Race does not wait for them. Unlike a select statement, it has the
// same winner in each run of the handler, because the branches get their results one at a time, in the
// order of the journal. So a branch must block only in steps, sleeps, waits and calls with its context.
//
// If the race has not begun, the winner is -1.
func Race(ctx context.Context, branches ...func(ctx context.Context) error) (winner int, err error) {
	r, err := runOf(ctx)
	if err != nil {
		return -1, err
	}
	if len(branches) == 0 {
		return -1, r.refuse(errors.New("expected a race with at least one branch, but it has none"))
	}
	added := len(branches)
	if ctx.Value(raceKey{}) != nil {
		// They take the place of the branch that waits for them.
		added--
	}
	ctx, cancel := context.WithCancel(context.WithValue(ctx, raceKey{}, true))
	defer cancel()
	if err := r.enterRace(ctx, added); err != nil {
		return -1, err
	}
	defer r.leaveRace(added)
	type ending struct {
		index int
		err   error
	}
	endings := make(chan ending, len(branches))
	for index, branch := range branches {
		go func() {
			err := errors.New("a branch of a race called runtime.Goexit")
			defer func() { endings <- ending{index, err} }()
			_, err = guarded(func(ctx context.Context, _ *Job) (any, error) { return nil, branch(ctx) })(ctx, &Job{})
		}()
	}
	first := <-endings
	// Before the race is left, or a loser could get a result.
	cancel()
	return first.index, first.err
}

func (r *stepRun) enterRace(ctx context.Context, branches int) error {
	r.journal.mu.Lock()
	defer r.journal.mu.Unlock()
	if r.parked != nil {
		r.wentOn()
	}
	err := r.problem(ctx)
	if err == nil {
		r.branches += branches
	}
	return err
}

func (r *stepRun) leaveRace(branches int) {
	r.journal.mu.Lock()
	defer r.journal.mu.Unlock()
	if r.parked != nil {
		goroutine, _ := caller()
		r.told[goroutine] = true
	}
	r.branches, r.activeAt = r.branches-branches, time.Now()
	r.advance()
}
