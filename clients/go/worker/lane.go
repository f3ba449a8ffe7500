// Tells the goroutines that the worker knows from those that a handler starts. They share a context, so that cannot tell.

package worker

import (
	"context"
	"runtime/debug"
)

// A lane is the goroutine of a handler, or of a branch of a race. It belongs to the mutex of the journal.
type lane struct {
	ctx context.Context
	// races counts the inner ones that it waits for.
	races int
	// isInStep: it runs the code of a step. isTold: it has got ErrParked.
	isInStep, isTold bool
	// isForked: its race runs in a goroutine that the handler has started.
	isForked bool
}

// hasNoOrder reports whether other goroutines may be anywhere in their replay. The lane may be nil.
func (l *lane) hasNoOrder() bool { return l == nil || l.isForked }

// markLane marks the calling goroutine. SetPanicOnFault is the only public value of Go that belongs to one goroutine and is not
// inherited. Its own effect suits a handler: a memory fault is a panic, which costs one job and not the process.
func markLane() (unmark func()) {
	before := debug.SetPanicOnFault(true)
	return func() { debug.SetPanicOnFault(before) }
}

func isOnLane() bool {
	isMarked := debug.SetPanicOnFault(false)
	debug.SetPanicOnFault(isMarked)
	return isMarked
}

// laneOf returns that of the calling goroutine, or nil if the handler has started it.
func (r *stepRun) laneOf(ctx context.Context) *lane {
	own := branchOf(ctx)
	if own == nil {
		own = &r.root
	}
	// A lane that waits for a race makes no use, so a branch has taken its context.
	if !isOnLane() || own.races > 0 {
		return nil
	}
	return own
}
