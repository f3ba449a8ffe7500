// The clock of a test's broker.

package millracetest

import (
	"context"
	"time"

	"millrace.dev/clients/go/internal/hooks"
	"millrace.dev/clients/go/millracepb"
)

const (
	// idleTimeout limits each wait for the workers, and advanceTimeout all of one Advance.
	idleTimeout    = time.Minute
	advanceTimeout = 10 * time.Minute
)

// Advance moves the clock of the broker. Timers that are due by then fire.
//
// Once [Broker.Serve] was called, it waits until the workers are idle: before, at each due time on the way, and afterwards.
// Advance(0) only waits. The test fails if they stay busy for a minute. Without Serve it is [Broker.Jump].
func (b *Broker) Advance(duration time.Duration) {
	b.test.Helper()
	b.mu.Lock()
	wait := b.whenIdle
	b.mu.Unlock()
	b.advance(duration, wait)
}

// Jump moves the clock at once, also while a handler blocks, a worker is paused, or a job waits for another program.
func (b *Broker) Jump(duration time.Duration) {
	b.test.Helper()
	b.advance(duration, nil)
}

func (b *Broker) advance(duration time.Duration, wait *millracepb.IdleWait) {
	b.test.Helper()
	limit := startTimeout
	if wait != nil {
		limit = advanceTimeout
	}
	request := &millracepb.AdvanceClockRequest{DurationMs: duration.Milliseconds(), WhenIdle: wait}
	if _, err := millracepb.NewCommandsClient(b.client.Conn()).AdvanceClock(context.Background(), request, hooks.Held{For: limit}); err != nil {
		b.test.Fatal(err)
	}
}
