// The clock of a test's broker.

package millracetest

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"millrace.dev/clients/go/api"
	"millrace.dev/clients/go/internal/hooks"
	"millrace.dev/clients/go/millrace"
)

const (
	// idleTimeout limits each wait for the workers after Serve, and advanceTimeout all of one Advance.
	idleTimeout    = time.Minute
	advanceTimeout = 10 * time.Minute
	// blockedAfter is how long a handler may run before it counts as blocked on purpose.
	blockedAfter = 800 * time.Millisecond
	// settleTimeout limits a wait without Serve, and settleCheck each of its calls. The broker holds such a call to its end
	// for a job that has no worker.
	settleTimeout = 5 * time.Second
	settleCheck   = 20 * time.Millisecond
)

// Advance moves the clock of the broker. Timers that are due by then fire. It waits until the workers are idle, before and
// afterwards, so Advance(0) only waits.
//
// Without [Broker.Serve], the clock moves in one jump, and a test may block a handler: one that has run for 0.8 s is not waited
// for, nor is a paused job type. Each wait ends after 5 s, without a failure.
//
// Once Serve was called, the clock also stops at each due time on the way, and all handlers are waited for. The test fails if
// they stay busy for a minute.
func (b *Broker) Advance(duration time.Duration) {
	b.test.Helper()
	b.mu.Lock()
	wait := b.whenIdle
	b.mu.Unlock()
	var err error
	if wait == nil {
		err = b.clock.jumpWhenSettled(duration)
	} else {
		_, err = b.clock.api.AdvanceClock(context.Background(), api.AdvanceClockRequest{Duration: duration, WhenIdle: wait})
	}
	if err != nil {
		b.test.Fatal(err)
	}
}

// Jump moves the clock at once, also while a handler blocks, a worker is paused, or a job waits for another program.
func (b *Broker) Jump(duration time.Duration) {
	b.test.Helper()
	if _, err := b.clock.move(duration, nil); err != nil {
		b.test.Fatal(err)
	}
}

type clock struct {
	api                         api.Client
	address                     string
	blockedAfter, settleTimeout time.Duration
	// isStuck: the last wait timed out, as for a handler that blocks in another process. The next wait then checks only
	// once.
	isStuck atomic.Bool
}

func (c *clock) move(duration time.Duration, wait *api.IdleWait) (now time.Time, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), startTimeout)
	defer cancel()
	answer, err := c.api.AdvanceClock(ctx, api.AdvanceClockRequest{Duration: duration, WhenIdle: wait})
	return answer.Time, err
}

func (c *clock) jumpWhenSettled(duration time.Duration) error {
	beganAt, err := c.move(0, nil)
	if err != nil {
		return err
	}
	isIdle, err := c.settle()
	if err != nil {
		return err
	}
	if !isIdle && duration > 0 {
		// The clock has run during the wait. A test that stops just short of a timer must not reach it.
		now, err := c.move(0, nil)
		if err != nil {
			return err
		}
		duration = max(0, duration-now.Sub(beganAt))
	}
	if _, err = c.move(duration, nil); err == nil {
		_, err = c.settle()
	}
	return err
}

// settle waits until the workers are idle or blocked.
func (c *clock) settle() (isIdle bool, err error) {
	for endsAt := time.Now().Add(c.settleTimeout); ; {
		before := c.activity()
		_, err := c.move(0, &api.IdleWait{Timeout: settleCheck, AwaitedJobTypes: before.Served, IgnoredJobTypes: before.Stalled})
		switch after := c.activity(); {
		case err != nil && !errors.Is(err, millrace.FailedPrecondition):
			return false, err
		case err == nil && !before.IsBusy && !after.IsBusy && len(before.Served) == len(after.Served) && len(before.Stalled) == len(after.Stalled):
			c.isStuck.Store(false)
			return !after.HasBlocked, nil
		case c.isStuck.Load() || time.Now().After(endsAt):
			c.isStuck.Store(true)
			return false, nil
		case err == nil && after.IsBusy:
			time.Sleep(settleCheck)
		}
	}
}

// activity is that of the workers of this broker in this process, whichever client and host name they use.
func (c *clock) activity() (all hooks.Activity) {
	port := c.address[strings.LastIndex(c.address, ":"):]
	for _, value := range hooks.Workers.Range {
		if w := value.(hooks.Worker); slices.ContainsFunc(w.Addresses, func(address string) bool { return strings.HasSuffix(address, port) }) {
			w.AddActivity(&all, c.blockedAfter)
		}
	}
	return all
}
