// Limits the running handlers of a worker to its max. Normally "credits" do that: the broker sends a job only for a
// credit of the worker. But a handler may "stay" in memory during a short durable wait, to avoid a replay, and lends
// its credit to other jobs meanwhile. When it continues, the broker may have sent a job for that credit. So each
// handler also needs a slot, for which it may have to wait in line. All of this runs with the session locked.

package worker

import (
	"context"
	"slices"
	"time"
)

const (
	// lendAfter is how long a handler stays in its slot if no job is in line.
	// Its stays add up, or a loop of short ones would keep all other jobs out.
	lendAfter = 50 * time.Millisecond
	// slotWaitMax is how long a job waits for a slot before it is given back.
	slotWaitMax = 2 * time.Second
	// stayersMin handlers of a job type may stay at a time, or its max if that is more.
	stayersMin = 16
)

// A slot is the permission of one job to run its handler.
type slot struct {
	isTaken bool
	// granted ends the wait for it.
	granted chan struct{}
	// stayed is the time for which the handler has stayed since it has got the slot.
	stayed time.Duration
	stay   *stay
}

// A stay lasts from the journal write that begins the wait until the handler has a slot again.
type stay struct {
	beganAt            time.Time
	timer              *time.Timer
	isLent, isAnswered bool
}

func (h *heldJob) tryToTakeSlot() bool {
	if s := h.session; !h.slot.isTaken && s.running < s.pool.max && h.task.running < h.task.max {
		h.slot.isTaken, h.slot.stayed = true, 0
		s.running++
		h.task.running++
	}
	return h.slot.isTaken
}

// takeSlot reports whether the job has got one within its share of a time limit. The session is unlocked while it waits.
func (h *heldJob) takeSlot(ctx context.Context, limit time.Duration) bool {
	s := h.session
	if h.tryToTakeSlot() {
		return true
	}
	place := slices.IndexFunc(s.slotLine, func(other *heldJob) bool { return other.slot.stay == nil })
	if place < 0 || h.slot.stay == nil {
		place = len(s.slotLine)
	}
	granted := make(chan struct{})
	h.slot.granted, s.slotLine = granted, slices.Insert(s.slotLine, place, h)
	s.mu.Unlock()
	select {
	case <-granted:
	case <-ctx.Done():
	case <-s.demand.Done():
	case <-time.After(min(slotWaitMax, limit/stayShare)):
	}
	s.mu.Lock()
	h.leaveLine()
	return h.slot.isTaken
}

func (h *heldJob) leaveLine() {
	h.session.slotLine = slices.DeleteFunc(h.session.slotLine, func(other *heldJob) bool { return other == h })
}

// freeSlot passes it to the first job in line that it fits.
func (h *heldJob) freeSlot() {
	s := h.session
	if !h.slot.isTaken {
		h.leaveLine()
		return
	}
	h.slot.isTaken = false
	s.running--
	h.task.running--
	for _, next := range s.slotLine {
		if next.tryToTakeSlot() {
			close(next.slot.granted)
			next.leaveLine()
			return
		}
	}
}

// beginStay reports whether the handler may stay.
func (h *heldJob) beginStay() bool {
	s, t := h.session, h.task
	if !h.slot.isTaken || h.slot.stay != nil || t.staying >= max(t.max, stayersMin) || s.demand.Err() != nil || t.gate.isClosed() {
		return false
	}
	own, kept := &stay{beganAt: time.Now()}, lendAfter-h.slot.stayed
	if len(s.slotLine) > 0 {
		kept = 0
	}
	own.timer = time.AfterFunc(kept, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if !own.isAnswered {
			own.isLent = true
			h.freeSlot()
			s.pool.release(t, 1)
		}
	})
	h.slot.stay = own
	t.staying++
	return true
}

// returnFromStay reports whether the handler has a slot to go on in.
func (h *heldJob) returnFromStay(ctx context.Context, limit time.Duration) bool {
	if h.slot.stay == nil {
		return false
	}
	defer h.endStay()
	h.stopLending()
	return h.slot.isTaken || (h.session.demand.Err() == nil && h.takeSlot(ctx, limit))
}

// stopLending takes the credit back even if none is free, so that the next free one brings no further job.
func (h *heldJob) stopLending() {
	own := h.slot.stay
	if own.isAnswered {
		return
	}
	own.isAnswered = true
	own.timer.Stop()
	h.slot.stayed += time.Since(own.beganAt)
	if own.isLent {
		h.session.pool.overdraw(h.task)
	}
}

func (h *heldJob) endStay() {
	if h.slot.stay != nil {
		h.stopLending()
		h.slot.stay = nil
		h.task.staying--
	}
}
