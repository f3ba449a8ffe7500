// Pausing a job type. Each type has a "gate", which the user or a circuit breaker can close. While it is closed, the
// worker's polls and streams ask for no jobs of that type.

package worker

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
)

// Pause stops asking for jobs of these types, or of all without any. Running handlers go on, and jobs that have not begun go back
// with all their retries. It may precede Run. It fails, and changes nothing, if the worker lacks one of the types.
func (w *Worker) Pause(jobTypes ...string) error { return w.setPaused(jobTypes, true) }

// Resume undoes [Worker.Pause]. An open circuit stays open.
func (w *Worker) Resume(jobTypes ...string) error { return w.setPaused(jobTypes, false) }

func (w *Worker) setPaused(jobTypes []string, isPaused bool) error {
	for _, jobType := range jobTypes {
		if !slices.ContainsFunc(w.tasks, func(t *task) bool { return t.jobType == jobType }) {
			return fmt.Errorf("expected a job type that the worker has a handler for, but got %q", jobType)
		}
	}
	for _, t := range w.tasks {
		if len(jobTypes) == 0 || slices.Contains(jobTypes, t.jobType) {
			t.gate.set(byPause, isPaused)
		}
	}
	return nil
}

// The causes that close a gate.
const (
	byPause uint32 = 1 << iota
	byBreaker
)

// A gate is open unless one of the causes holds.
type gate struct {
	causes atomic.Uint32
	// wasClosed: at any time so far.
	wasClosed atomic.Bool

	mu       sync.Mutex
	watchers []*func()
}

func (g *gate) isClosed() bool { return g.causes.Load() != 0 }

func (g *gate) set(cause uint32, holds bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if holds {
		g.causes.Or(cause)
		g.wasClosed.Store(true)
	} else {
		g.causes.And(^cause)
	}
	for _, changed := range g.watchers {
		(*changed)()
	}
}

// watch calls changed now and after each change. The gate is locked meanwhile.
func (g *gate) watch(changed func()) (forget func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.watchers = append(g.watchers, &changed)
	changed()
	return func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.watchers = slices.DeleteFunc(g.watchers, func(other *func()) bool { return other == &changed })
	}
}

// until runs work with a context that ends when the gate is in this state.
func (g *gate) until(ctx context.Context, isClosed bool, work func(context.Context)) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer g.watch(func() {
		if g.isClosed() == isClosed {
			cancel()
		}
	})()
	if ctx.Err() == nil {
		work(ctx)
	}
}

// whileOpen keeps a source running whenever the gate is open, until ctx ends.
func (g *gate) whileOpen(ctx context.Context, source func(context.Context)) {
	for ctx.Err() == nil {
		g.until(ctx, false, func(closed context.Context) { <-closed.Done() })
		g.until(ctx, true, source)
	}
}

// followGate leaves or renews a subscription. One change is under way at a time, and its answer leads here again.
func (j *jobStream) followGate(one *subscription) {
	j.mu.Lock()
	defer j.mu.Unlock()
	switch isClosed := one.task.gate.isClosed(); {
	case isClosed && one.stream != nil && !one.isLeaving:
		one.isLeaving = true
		one.stream.unsubscribe(one)
	case !isClosed && one.left != nil && j.session.demand.Err() == nil:
		// The broker keeps the subscription's number in use until the jobs that it has delivered are acknowledged.
		one.left.acknowledge()
		one.left.subscribe(one)
		one.left = nil
	}
}
