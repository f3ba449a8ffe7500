package worker

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"millrace.dev/clients/go/gatewaypb"
	"millrace.dev/clients/go/millrace"
)

const (
	// renewalTimeout is how long one renewal may take before it is tried again.
	renewalTimeout = 10 * time.Second
	// renewalTimeoutMin is the least time that one renewal gets.
	renewalTimeoutMin = 100 * time.Millisecond
	// leakAfter is how long a handler may go on after the lease before that is reported.
	leakAfter = 5 * time.Second
	// leaseCheckMin and leaseCheckMax bound how often it is checked which leases have to be renewed.
	leaseCheckMin = 5 * time.Millisecond
	leaseCheckMax = time.Second
	// checksPerLease is how often the shortest lease of the worker is checked.
	checksPerLease = 30
)

// heldJob is a job that this worker has, with its lease. Its fields belong to the mutex of the session.
type heldJob struct {
	session *session
	wire    *gatewaypb.ActivatedJob
	task    *task
	// arrivedAt is when the first lease began, and endsAt when the present one ends.
	arrivedAt, endsAt time.Time
	// nextAt is the time of the next renewal, or the end of the lease.
	nextAt time.Time
	renews bool
	// isRenewing: a renewal is under way.
	isRenewing bool
	// isReporting: the handler has ended, and the broker is being told.
	isReporting bool
	// redelivery is the same job, if it has arrived again before the result of its last outcome.
	redelivery *gatewaypb.ActivatedJob
	// isLeaked: it was reported that the handler goes on after the lease.
	isLeaked bool
	// lost says why the job is not ours any more; nil while it is.
	lost error
	// cancel aborts the handler; nil before it has begun.
	cancel context.CancelCauseFunc
	// progress is locked while a checkpoint is written, and before the session.
	progress sync.Mutex
}

// beginLease sets the lease to end so long after this time.
func (h *heldJob) beginLease(since time.Time, lease time.Duration) {
	h.endsAt = since.Add(lease)
	h.schedule(since)
}

// schedule sets the time of the next renewal, or the end of the lease.
func (h *heldJob) schedule(now time.Time) {
	h.nextAt = h.endsAt
	if h.mayRenew(now) {
		// 10 % more or less, so that jobs that came together are not renewed together. With little
		// time left, as after a failed renewal, half of it leaves time for another try.
		third := time.Duration(float64(h.task.lease) / 3 * (0.9 + 0.2*rand.Float64()))
		h.nextAt = now.Add(min(third, h.endsAt.Sub(now)/2))
	}
}

func (h *heldJob) mayRenew(now time.Time) bool {
	return h.renews && now.Sub(h.arrivedAt) < h.task.maxLifetime
}

// watchLeases renews leases, and aborts handlers whose lease has ended, until all jobs are settled.
func (s *session) watchLeases() {
	every := leaseCheckMax
	for _, t := range s.worker.tasks {
		every = min(every, max(t.lease/checksPerLease, leaseCheckMin))
	}
	ticker := time.NewTicker(every)
	defer ticker.Stop()
	for {
		select {
		case <-s.commands.Done():
			return
		case <-ticker.C:
			s.checkLeases(time.Now())
		}
	}
}

func (s *session) checkLeases(now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, held := range s.held {
		switch {
		case held.isReporting || now.Before(held.nextAt):
		case held.lost != nil:
			held.reportLeak(now)
		case !now.Before(held.endsAt):
			held.abort(ErrLeaseEnded)
		case held.isRenewing:
		case held.mayRenew(now):
			held.isRenewing = true
			go held.renew()
		default:
			held.schedule(now)
		}
	}
}

// reportLeak reports a handler that goes on although its context has ended. It takes a credit from the
// worker.
func (h *heldJob) reportLeak(now time.Time) {
	if h.isLeaked || now.Sub(h.endsAt) < leakAfter {
		return
	}
	h.isLeaked = true
	h.task.metrics.leaks.Add(1)
	h.session.log.Error("handler goes on after the lease of its job", "code", "worker-credit-leak", "type", h.task.jobType, "jobKey", h.wire.Key)
}

func (h *heldJob) renew() {
	err := h.extend(h.session.commands, h.task.lease)
	s := h.session
	s.mu.Lock()
	defer s.mu.Unlock()
	h.isRenewing = false
	if err == nil {
		h.task.metrics.renewals.Add(1)
		return
	}
	h.task.metrics.failedRenewals.Add(1)
	if errors.Is(err, millrace.NotFound) {
		h.abort(ErrGone)
		return
	}
	if errors.Is(err, millrace.Unimplemented) || errors.Is(err, millrace.PermissionDenied) {
		h.renews = false
	}
	h.schedule(time.Now())
}

// extend sets the lease to end so long from now.
func (h *heldJob) extend(ctx context.Context, lease time.Duration) error {
	s, askedAt := h.session, time.Now()
	s.mu.Lock()
	timeout := min(renewalTimeout, max(renewalTimeoutMin, h.endsAt.Sub(askedAt)))
	s.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if err := s.sendWithin(ctx, extended(h.wire.Key, lease), h.wire.Retries); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	// Counted from the question, because the broker may have begun the new lease at any moment since.
	h.beginLease(askedAt, lease)
	return nil
}

// abort ends the handler.
func (h *heldJob) abort(reason error) {
	if h.isReporting || h.lost != nil {
		return
	}
	h.lost = reason
	if h.cancel != nil {
		h.cancel(reason)
	}
}
