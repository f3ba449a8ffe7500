// Ends polls and push streams gently. The broker may already have leased jobs that are on their way, and cancelling the
// call at once would drop them.

package worker

import (
	"context"
	"time"
)

const (
	// cancelGrace is the time for jobs that are on their way to a source that stops.
	cancelGrace = 100 * time.Millisecond
	// cancelNotice is the time for a cancellation to reach the gateway.
	cancelNotice = 50 * time.Millisecond
	// graceStep: these times pass in steps. After the process has stood still, a single timer would fire
	// before the sockets are read.
	graceStep = 10 * time.Millisecond
)

// An openCall is a poll or a push stream. A job that is sent to it as it is cancelled stays leased to
// nobody.
type openCall struct {
	stop  context.Context
	ended chan struct{}
}

// beginCall returns the context for a poll or push stream, which is cancelled a moment after stop. The
// caller calls end when it has received the last job.
func (s *session) beginCall(stop context.Context) (ctx context.Context, end func()) {
	ctx, cancel := context.WithCancel(s.commands)
	forget := context.AfterFunc(stop, func() {
		pauseInSteps(ctx, cancelGrace)
		cancel()
	})
	call := &openCall{stop: stop, ended: make(chan struct{})}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.calls[call] = true
	return ctx, func() {
		forget()
		if ctx.Err() != nil {
			pauseInSteps(s.commands, cancelNotice)
		}
		cancel()
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.calls, call)
		close(call.ended)
	}
}

// awaitStoppingCalls waits for the end of the calls that are about to be cancelled. A job that is given back before
// that could be sent to one of them.
func (s *session) awaitStoppingCalls(ctx context.Context) {
	var stopping []*openCall
	s.mu.Lock()
	for call := range s.calls {
		if s.demand.Err() != nil || call.stop.Err() != nil {
			stopping = append(stopping, call)
		}
	}
	s.mu.Unlock()
	for _, call := range stopping {
		select {
		case <-call.ended:
		case <-ctx.Done():
		}
	}
}

func pauseInSteps(ctx context.Context, wait time.Duration) {
	for range wait / graceStep {
		pause(ctx, graceStep)
	}
}
