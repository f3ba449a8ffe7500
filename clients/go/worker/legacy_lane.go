// Tells the goroutines that the worker knows from those that a handler starts. They share a context, so that cannot tell.

package worker

import (
	"context"
	"sync/atomic"
	"time"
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

// laneOf returns that of the calling goroutine, or nil if the handler has started it.
func (r *legacyRun) laneOf(ctx context.Context) *lane {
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

// A legacyWatch collects the signs that goroutines of a handler work with its context. It needs no lock.
type legacyWatch struct {
	// hasWatcher: a goroutine that the handler has started has taken the channel or derived a context, outside of a use.
	hasWatcher atomic.Bool
	// isWatchedSinceUse: any goroutine has done so since the end of the last use.
	isWatchedSinceUse atomic.Bool
	// parked is set while the job is parked until a message comes, and no such goroutine was seen before.
	parked atomic.Pointer[legacyRun]
}

func (w *legacyWatch) noteWatcher() {
	w.isWatchedSinceUse.Store(true)
	if !isOnLane() {
		w.hasWatcher.Store(true)
		if r := w.parked.Swap(nil); r != nil {
			// The caller may hold the lock of the journal.
			go r.watchedLate(time.Now())
		}
	}
}

// forgetWatcher follows a use, which has taken the channel itself.
func (w *legacyWatch) forgetWatcher(u *use) {
	w.isWatchedSinceUse.Store(false)
	if u.lane == nil {
		w.hasWatcher.Store(false)
	}
}
