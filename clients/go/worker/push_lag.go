// Notices when jobs may have waited in the buffers of a push stream for a good part of their lease. The worker cannot
// renew the lease of a job that it has not read yet. Such leases would expire, and a job that loses too many leases
// fails. So the worker ends a stream that lags, and polls until it has caught up.

package worker

import (
	"context"
	"errors"
	"math"
	"time"

	"millrace.dev/clients/go/gatewaypb"
)

const (
	// unreadParts: a job may wait unread for a quarter of its lease. Its first renewal then still
	// comes in time.
	unreadParts = 4
	// returnWaitMax is the longest wait for unread jobs to be back at the broker, before the polls for them.
	returnWaitMax = time.Second
)

// errLagged ends a push stream that the worker cannot keep up with.
var errLagged = errors.New("the worker is behind its push stream")

// A pushLag follows one stream. An unread job is not older than the last one that was read.
type pushLag struct {
	lease    time.Duration
	openedAt time.Time
	// leastMs is the smallest value of arrival time minus deadline so far. It belongs to the job that has waited least,
	// so it tells how much longer the others have waited.
	leastMs int64
	// due is when an unread job would have waited too long. It is zero when jobs have no lease tokens.
	due time.Time
}

func newPushLag(lease time.Duration, now time.Time) *pushLag {
	return &pushLag{lease: lease, openedAt: now, leastMs: math.MaxInt64, due: now.Add(lease / unreadParts)}
}

func (l *pushLag) read(job *gatewaypb.ActivatedJob, now time.Time) {
	distanceMs := now.Sub(l.openedAt).Milliseconds() - job.Deadline
	l.leastMs = min(l.leastMs, distanceMs)
	l.due = now.Add(l.lease/unreadParts - time.Duration(distanceMs-l.leastMs)*time.Millisecond)
	if job.GetJobLeaseToken() == "" {
		l.due = time.Time{}
	}
}

// exceeded fires when a stream that is not read shall be cancelled.
func (l *pushLag) exceeded() <-chan time.Time {
	if l.due.IsZero() {
		return nil
	}
	return time.After(time.Until(l.due))
}

// A backlog is what a push stream and the polls beside it tell each other.
type backlog struct {
	// now asks for a poll at once.
	now chan struct{}
	// polled has one element after each poll that succeeded, and emptied after each that found no job.
	polled, emptied chan struct{}
}

// catchUp polls until no job is left, in place of a stream that the worker could not keep up with.
func (s *session) catchUp(ctx context.Context, polls backlog) {
	s.await(time.Now().Add(returnWaitMax), func() bool { return s.givingBack == 0 || ctx.Err() != nil })
	clearSignal(polls.emptied)
	setSignal(polls.now)
	select {
	case <-polls.emptied:
	case <-ctx.Done():
	}
}
