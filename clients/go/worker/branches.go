// Runs branches of one handler side by side. The steps, sleeps, waits and calls of each branch are recorded in the
// job's journal, so that the handler gets the same results, in the same order, when it runs again.

package worker

import (
	"context"
	"errors"
)

// Race runs the branches side by side, and returns the index and the error of the first that returns. The context of the others ends.
// Unlike a select statement, it has the same winner in each run of the handler, because the branches get their results one at a time,
// in the order of the journal. So a branch must block only in steps, sleeps, waits and calls with its context.
//
// The broker cancels the sleeps, waits and calls of the losers, and the losers have returned when Race does. Their steps are aborted,
// except that one with an undo finishes.
//
// If the race has no winner, because it has not begun or the run of the handler has ended, the index is -1.
func Race(ctx context.Context, branches ...func(ctx context.Context) error) (winner int, err error) {
	r, err := runOf(ctx)
	if err != nil {
		return -1, err
	}
	if len(branches) == 0 {
		return -1, r.refuse(errors.New("expected a race with at least one branch, but it has none"))
	}
	return r.fork(ctx, true, branches)
}

// Single marks a branch of a [Race] that makes exactly one step, sleep, wait or call. The broker then decides the
// race at the moment when that ends, so no other branch takes a message afterwards. Any other branch wins only when the worker has
// recorded its return. To add or remove the mark is a change that needs [Patched].
func Single(branch func(ctx context.Context) error) func(ctx context.Context) error {
	return func(ctx context.Context) error {
		if r, err := runOf(ctx); err == nil {
			r.markSingle()
		}
		return branch(ctx)
	}
}

// All runs the branches side by side until all have returned, and returns the first error. That error ends the context of the others,
// which begin nothing more. As in a [Race], a branch must block only in steps, sleeps, waits and calls with its context.
//
// All and Race are the only ways to make steps, sleeps, waits and calls side by side. Only the code of steps runs in parallel, so the
// branches can share variables without a lock. What they have begun goes on after an error.
func All(ctx context.Context, branches ...func(ctx context.Context) error) error {
	r, err := runOf(ctx)
	if err == nil {
		_, err = r.fork(ctx, false, branches)
	}
	return err
}
