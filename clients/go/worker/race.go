package worker

import (
	"context"
	"errors"
	"time"
)

// raceKey finds the branch of a race in a context.
type raceKey struct{}

func branchOf(ctx context.Context) *lane {
	branch, _ := ctx.Value(raceKey{}).(*lane)
	return branch
}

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
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	outer := branchOf(ctx)
	if outer == nil && isOnLane() {
		outer = &r.root
	}
	added, err := r.enterRace(ctx, outer, len(branches))
	if err != nil {
		return -1, err
	}
	defer r.leaveRace(outer, added)
	type ending struct {
		index int
		err   error
	}
	endings := make(chan ending, len(branches))
	for index, branch := range branches {
		own := context.WithValue(ctx, raceKey{}, added[index])
		go func() {
			defer markLane()()
			err := errors.New("a branch of a race called runtime.Goexit")
			defer func() { endings <- ending{index, err} }()
			_, err = guarded(func(ctx context.Context, _ *Job) (any, error) { return nil, branch(ctx) })(own, &Job{})
		}()
	}
	first := <-endings
	// Before the race is left, or a loser could get a result.
	cancel()
	return first.index, first.err
}

func (r *stepRun) enterRace(ctx context.Context, outer *lane, count int) ([]*lane, error) {
	r.journal.mu.Lock()
	defer r.journal.mu.Unlock()
	if r.parked != nil {
		r.wentOn(r.laneOf(ctx))
	}
	if err := r.problem(ctx); err != nil {
		return nil, err
	}
	isForked := r.laneOf(ctx).hasNoOrder()
	added := make([]*lane, count)
	for index := range added {
		added[index] = &lane{ctx: ctx, isForked: isForked}
		r.branches[added[index]] = true
	}
	if outer != nil {
		outer.races++
	}
	return added, nil
}

func (r *stepRun) leaveRace(outer *lane, added []*lane) {
	r.journal.mu.Lock()
	defer r.journal.mu.Unlock()
	for _, branch := range added {
		delete(r.branches, branch)
	}
	if outer != nil {
		outer.races--
		outer.isTold = r.parked != nil
	}
	r.activeAt = time.Now()
	r.advance()
}
