// Parks a job whose handler only waits for a durable sleep, message or call. The lease ends, and the broker offers the job again when one
// of these "settles" (has its result). The handler is then replayed from the top with the results in its journal, the broker's record of
// them.
//
// To save that replay, a handler with a long journal first "stays" in memory: the broker delays its answer to the parking write for a
// moment, while the handler lends its concurrency slot to other jobs. All of this runs with the journal locked.

package worker

import (
	"cmp"
	"context"
	"time"

	"google.golang.org/protobuf/proto"
	"millrace.dev/clients/go/gatewaypb"
	"millrace.dev/clients/go/millracepb"
)

const (
	// askMin and askMax bound the time between two polls for settled entries.
	askMin = 10 * time.Millisecond
	askMax = time.Second
	// stayMax is how long the broker may hold a write that parks. A journal with fewer than stayEntriesMin is cheap to replay.
	stayMax        = 2 * time.Second
	stayEntriesMin = 16
	// stayShare is the part of the time of an attempt within which a job may stay: a tenth.
	stayShare = 10
)

// nextAsk returns when a handler that waits, and is not parked, next polls for settled entries.
func nextAsk(answer *millracepb.WriteJournalResponse) time.Time {
	if answer.NextDueInMs == nil {
		return time.Now().Add(askMax)
	}
	return time.Now().Add(max(askMin, time.Duration(min(*answer.NextDueInMs, askMax.Milliseconds()))*time.Millisecond))
}

// timeLimit returns how long after its arrival the job may be in this worker.
func (e *execution) timeLimit() time.Duration {
	limit := e.task.maxLifetime
	if !e.task.renew {
		limit = e.task.lease
	}
	if deadline, hasDeadline := e.ctx.Deadline(); hasDeadline {
		limit = min(limit, deadline.Sub(e.journal.held.arrivedAt))
	}
	return limit
}

// beginStay returns for how many milliseconds the waiting handler may stay in memory, or nil if its job must be parked at once.
func (e *execution) beginStay() *uint32 {
	j, h := e.journal, e.journal.held
	if len(j.settled) < stayEntriesMin || h.session.replaysEachStep {
		return nil
	}
	h.session.mu.Lock()
	defer h.session.mu.Unlock()
	length := min(stayMax, e.timeLimit()/stayShare-time.Since(h.arrivedAt))
	if !h.renews || length < time.Millisecond || !h.beginStay() {
		return nil
	}
	return proto.Uint32(uint32(length.Milliseconds()))
}

// returnFromStay returns nil when the handler has a slot again. Without one, it ends as if parked, and the job is given back.
func (e *execution) returnFromStay() error {
	h, hasSlot := e.journal.held, false
	e.unlocked(func() {
		h.session.mu.Lock()
		defer h.session.mu.Unlock()
		hasSlot = h.returnFromStay(e.ctx, e.timeLimit())
	})
	if hasSlot {
		return nil
	}
	cause := cmp.Or(context.Cause(e.ctx), ErrParked)
	h.session.mu.Lock()
	defer h.session.mu.Unlock()
	h.cancel(ErrParked)
	h.abort(ErrClosing)
	return cause
}

// endAsParked ends the handler without an outcome, unless the job has come again since this delivery.
func (h *heldJob) endAsParked(delivery *gatewaypb.ActivatedJob) bool {
	h.session.mu.Lock()
	defer h.session.mu.Unlock()
	if h.delivery() != delivery {
		return false
	}
	h.abort(ErrParked)
	return true
}

func (h *heldJob) warnOfCaughtPark() {
	h.session.log.Warn("handler has ignored ErrParked: return it. Its outcome is dropped", "code", "worker-park-caught", "type", h.task.jobType, "jobKey", h.wire.Key)
}
