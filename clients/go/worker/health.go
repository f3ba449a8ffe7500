package worker

import (
	"context"
	"errors"
	"sync"
	"time"

	"millrace.dev/clients/go/millrace"
)

// health says whether the cluster may be called. After a fault one caller tries for all.
type health struct {
	// onDown is called once for each outage.
	onDown func(*millrace.Error)

	mu        sync.Mutex
	isDown    bool
	isProbing bool
	failures  int
	probeAt   time.Time
	// cause is the latest failure of an outage.
	cause error
	// isUnreached: it is down because there was no connection.
	isUnreached bool
	// changed is closed at the next change.
	changed chan struct{}
	// answer is closed when the gateway answers any call; nil while nobody waits for that.
	answer chan struct{}
}

func newHealth(onDown func(*millrace.Error)) *health {
	return &health{onDown: onDown, changed: make(chan struct{})}
}

// acquire waits until the cluster may be called, perhaps as the one who tries. It returns false when
// the context ends first. The caller then reports the end of the call.
func (h *health) acquire(ctx context.Context) bool {
	for {
		h.mu.Lock()
		wait := time.Duration(-1)
		if !h.isDown {
			h.mu.Unlock()
			return ctx.Err() == nil
		}
		if !h.isProbing {
			wait = time.Until(h.probeAt)
			if wait <= 0 {
				h.isProbing = true
				h.mu.Unlock()
				return true
			}
		}
		changed := h.changed
		h.mu.Unlock()
		var timeout <-chan time.Time
		if wait > 0 {
			timeout = time.After(wait)
		}
		select {
		case <-changed:
		case <-timeout:
		case <-ctx.Done():
			return false
		}
	}
}

func (h *health) down() bool { return h.outage() != nil }

// outage returns why the cluster is down, or nil.
func (h *health) outage() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.isDown {
		return nil
	}
	return h.cause
}

// succeeded: the cluster has answered a source of jobs.
func (h *health) succeeded() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.end()
}

// reached: the gateway has answered any call. What waits because there was no connection goes on now.
func (h *health) reached() {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.isUnreached {
		h.end()
	}
	h.answered()
}

// end ends an outage. The health is locked.
func (h *health) end() {
	h.answered()
	if !h.isDown && h.failures == 0 {
		return
	}
	h.isDown, h.isProbing, h.isUnreached, h.failures = false, false, false, 0
	h.announce()
}

func (h *health) answered() {
	if h.answer != nil {
		close(h.answer)
		h.answer = nil
	}
}

// awaitAnswer waits until the gateway answers any call. It returns false when the time is over or the
// context ends.
func (h *health) awaitAnswer(ctx context.Context, limit time.Duration) bool {
	h.mu.Lock()
	if h.answer == nil {
		h.answer = make(chan struct{})
	}
	answer := h.answer
	h.mu.Unlock()
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case <-answer:
		return true
	case <-timer.C:
	case <-ctx.Done():
	}
	return false
}

// failed returns whether the cluster is down. When it is not, the failure concerns one call only, and
// the caller has to wait by itself.
func (h *health) failed(err *millrace.Error) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	defer h.announce()
	if concernsOneCall(err) {
		h.isProbing = false
		if err.Code != millrace.Canceled {
			h.isDown, h.isUnreached, h.failures = false, false, 0
			h.answered()
		}
		return false
	}
	// Calls that were under way when the cluster went down say nothing new.
	if h.isDown && !h.isProbing {
		return true
	}
	h.failures++
	h.cause = err
	h.probeAt = time.Now().Add(backoffAfter(h.failures, err.Unsent))
	h.isProbing, h.isUnreached = false, err.Unsent
	if !h.isDown {
		h.isDown = true
		h.onDown(err)
	}
	return true
}

// abandoned: the call has ended and said nothing about the cluster.
func (h *health) abandoned() {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.isProbing {
		h.isProbing = false
		h.announce()
	}
}

func (h *health) announce() {
	close(h.changed)
	h.changed = make(chan struct{})
}

// awaitReturn waits until the cluster was down and is back. It returns false when the context ends.
func (h *health) awaitReturn(ctx context.Context) bool {
	for wasDown := false; ; {
		h.mu.Lock()
		if wasDown && !h.isDown {
			h.mu.Unlock()
			return true
		}
		wasDown = wasDown || h.isDown
		changed := h.changed
		h.mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
			return false
		}
	}
}

func concernsOneCall(err *millrace.Error) bool {
	switch err.Code {
	case millrace.InvalidArgument, millrace.NotFound, millrace.AlreadyExists, millrace.PermissionDenied, millrace.FailedPrecondition,
		millrace.OutOfRange, millrace.Unimplemented, millrace.Canceled:
		return true
	}
	return false
}

// asError returns the error of a call, which is always of this type.
func asError(err error) *millrace.Error {
	if known, ok := errors.AsType[*millrace.Error](err); ok {
		return known
	}
	return &millrace.Error{Code: millrace.Unknown, Reason: err.Error()}
}
