// Runs the branches of Race and All in goroutines, which get their results one at a time.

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

func (r *legacyRun) fork(ctx context.Context, isRace bool, branches []func(context.Context) error) (int, error) {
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
	first := ending{index: -1}
	for range branches {
		end := <-endings
		if first.index < 0 && (isRace || end.err != nil) {
			// Before the branch is left, or another could get a result.
			first = end
			cancel()
		}
		if isRace {
			break
		}
		r.leaveRace(nil, added[end.index:end.index+1])
	}
	return first.index, first.err
}

func (r *legacyRun) enterRace(ctx context.Context, outer *lane, count int) ([]*lane, error) {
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

func (r *legacyRun) leaveRace(outer *lane, added []*lane) {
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
