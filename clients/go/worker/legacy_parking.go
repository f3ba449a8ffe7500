// When a job is parked, and what follows if its handler was still at work.
// All of it runs with the journal locked.

package worker

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"millrace.dev/clients/go/gatewaypb"
	"millrace.dev/clients/go/millrace"
	"millrace.dev/clients/go/millracepb"
)

const (
	// idleAfter is the silence after which a handler counts as idle: Go does not say when all its goroutines wait.
	idleAfter = 10 * time.Millisecond
	// goroutinesIdleAfter is the same for a handler that has made uses in goroutines of its own.
	goroutinesIdleAfter = time.Second
	// endlessIdleAfter is the same, while the worker has a free slot, if such a goroutine may be all that can end a wait.
	endlessIdleAfter = 5 * time.Second
	// tellAfter is how long the uses of a parked job hold back ErrParked, so that an errgroup gets the error of cancelled work first.
	tellAfter = 50 * time.Millisecond
	// parkDelayMargin is added to the park delay of a job that was parked too early.
	parkDelayMargin = 100 * time.Millisecond
	parkDelayMax    = time.Hour
	// doubtDelayMax is the park delay from which a mere sign of work resumes no job. A heartbeat would give that sign for ever.
	doubtDelayMax = 30 * time.Second
	// resumeTimeout is how long the worker tries to wake a job that it has parked too early.
	resumeTimeout = 10 * time.Minute
)

const unseenWorkProblem = "Parking cancels what other goroutines do outside of steps, and no timer of the handler runs afterwards. " +
	"Put slow work into steps, and limit a wait with its timeout or worker.Race"

// A parking is what was known when the job was parked.
type parking struct {
	delivery *gatewaypb.ActivatedJob
	// idleAt is when the handler had last been at work, and toldAt when its uses return.
	idleAt, toldAt time.Time
	// These say what uses were pending.
	hasGoroutines, hasNeighbours, hasWaits bool
	// isFinal: no resume is needed, or one was sent.
	isFinal, hasWarned bool
}

func (u *use) isEndless() bool {
	wait, receive := u.entry.GetWait(), u.entry.GetReceive()
	return (wait != nil && wait.TimeoutMs == nil) || (receive != nil && receive.TimeoutMs == nil)
}

// needsMessage reports whether nothing else can wake a job with these uses.
func needsMessage(uses []*use) bool {
	return len(uses) > 0 && !slices.ContainsFunc(uses, func(u *use) bool { return !u.isEndless() })
}

// mayHaveNeighbours reports whether goroutines that make no use may be at work beside this one.
func (r *legacyRun) mayHaveNeighbours(u *use) bool {
	if u.lane == nil || r.attempt.legacy.hasWatcher.Load() {
		return true
	}
	_, hasDeadline := r.ownDeadline(u.ctx)
	return u.hasOwnCancel && !hasDeadline
}

// atRisk returns a wait that parking could leave without an end, or nil.
func (r *legacyRun) atRisk(live []*use) *use {
	if index := slices.IndexFunc(live, func(u *use) bool { return u.isEndless() && r.mayHaveNeighbours(u) }); index >= 0 {
		return live[index]
	}
	return nil
}

func (r *legacyRun) parkDelay(live []*use) time.Duration {
	delay := idleAfter
	if r.hasGoroutines {
		delay = goroutinesIdleAfter
	}
	if r.atRisk(live) != nil && r.hasFreeSlot() {
		delay = max(delay, min(endlessIdleAfter, r.timeLimit()/stayShare))
	}
	return max(delay, r.journal.parkDelay)
}

func (r *legacyRun) hasFreeSlot() bool {
	p := r.journal.held.session.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	return !p.isClosed && p.held < p.max && r.task.held < r.task.max
}

// park ends the run, unless the job has come again already. isFinal: the broker has ended this run of the handler for good.
func (r *legacyRun) park(delivery *gatewaypb.ActivatedJob, isFinal bool) bool {
	h := r.journal.held
	h.session.mu.Lock()
	defer h.session.mu.Unlock()
	if h.delivery() != delivery {
		return false
	}
	p := &parking{delivery: delivery, idleAt: r.activeAt, toldAt: time.Now(), isFinal: isFinal, hasWarned: isFinal || r.stop != nil}
	for _, u := range r.pending {
		if u.lane != nil {
			u.lane.isTold = true
		}
		p.hasGoroutines, p.hasWaits = p.hasGoroutines || u.lane == nil, p.hasWaits || u.key.kind == waitKind
		p.hasNeighbours = p.hasNeighbours || r.mayHaveNeighbours(u)
	}
	if p.hasNeighbours {
		p.toldAt = p.toldAt.Add(tellAfter)
	}
	r.parked = p
	if !p.hasNeighbours && needsMessage(r.pending) {
		r.attempt.legacy.parked.Store(r)
	}
	_ = r.end(ErrParked)
	r.enter(stateEnded)
	h.abort(ErrParked)
	return true
}

// wentOn deals with a use after the parking: its goroutine has ignored the error, or was at work.
func (r *legacyRun) wentOn(own *lane) {
	switch sinceTold := time.Since(r.parked.toldAt); {
	case own != nil && own.isTold:
		r.warnOfCaughtPark()
	case !r.parked.hasGoroutines:
		r.resume()
	default:
		// Right after ErrParked, it is most likely a clean-up, or the next item of a pool.
		r.doubtParking(sinceTold < 0 || sinceTold > parkDelayMargin)
	}
}

// watchedLate deals with a goroutine that first uses the context after the parking, perhaps to ask for the message. It takes the lock.
func (r *legacyRun) watchedLate(at time.Time) {
	r.journal.mu.Lock()
	defer r.journal.mu.Unlock()
	switch late := at.Sub(r.parked.toldAt); {
	case r.mayShareContext && late < parkDelayMargin:
		// It is most likely the clean-up of a goroutine that the parking has woken.
	case late < doubtDelayMax:
		r.doubtParking(true)
	default:
		r.warnOfDoubt()
	}
}

// returnedParked looks at what the handler of a parked job has returned. wasParked is false if it has returned during the write.
func (r *legacyRun) returnedParked(wasParked bool, err error) {
	// Package net/http wraps the cause of the context.
	isCancelled := errors.Is(err, context.Canceled) || errors.As(err, new(net.Error))
	switch {
	case !wasParked:
		r.resume()
	case r.parked.hasNeighbours && err != nil && (isCancelled || !errors.Is(err, ErrParked)):
		r.doubtParking(false)
	case !errors.Is(err, ErrParked) && !errors.Is(err, context.Canceled):
		r.warnOfCaughtPark()
	}
}

// doubtParking acts on a sign that the parking has cut work off. A sleep or a call ends without that work, but a wait may not.
func (r *legacyRun) doubtParking(isLikely bool) {
	if (isLikely || r.parked.hasWaits) && r.journal.parkDelay < doubtDelayMax {
		r.resume()
	} else {
		r.warnOfDoubt()
	}
}

func (r *legacyRun) warnOfDoubt() {
	if !r.parked.isFinal {
		r.warn("worker-park-unsure", "job parked while its handler may have been at work. "+unseenWorkProblem)
	}
}

// warnOfRisk leaves a line in each job that parking could leave without an end. Only the first clear sign in a job type is a warning.
func (r *legacyRun) warnOfRisk(live []*use) {
	u := r.atRisk(live)
	isClear := u != nil
	switch {
	case isClear:
	case !needsMessage(live):
		return
	case r.mayShareContext:
		u = live[0]
	default:
		r.explainWait(live[0])
		return
	}
	message := fmt.Sprintf("job parked until %s gets a message. %s", u.key, unseenWorkProblem)
	if hasWarned := isClear && r.warn("worker-park-unsure", message); !hasWarned && !r.hasLoggedRisk {
		r.attempt.job.Logger().Info(message, "code", "worker-park-unsure")
	}
	r.hasLoggedRisk = true
}

// explainWait needs no sign of other work, because a goroutine or timer that has not used the context gives none.
// The worker's log gets the line once for each job type, and the job's at the first wait of a name.
func (r *legacyRun) explainWait(u *use) {
	const code = "worker-parked-for-message"
	message := fmt.Sprintf("only a message ends %s. Parking ends the handler and its context, so ask for that message in a step, "+
		"not in a goroutine or timer, or give the wait a timeout", u.key)
	if _, isKnown := r.task.warned.LoadOrStore(code, true); !isKnown {
		r.attempt.job.Logger().Info(message, "code", code)
	} else if u.key.occurrence == 1 && !r.hasExplainedWait && !r.task.keepsLogs {
		r.attempt.job.historyLogger().Info(message, "code", code)
	}
	r.hasExplainedWait = true
}

func (r *legacyRun) resume() {
	if p := r.parked; !p.isFinal {
		p.isFinal = true
		idle := max(time.Since(p.idleAt), r.journal.parkDelay)
		go r.journal.held.resume(p.delivery, min(2*idle+parkDelayMargin, parkDelayMax))
	}
}

func (r *legacyRun) warnOfCaughtPark() {
	if h := r.journal.held; !r.parked.hasWarned {
		r.parked.hasWarned = true
		h.warnOfCaughtPark()
	}
}

// resume wakes a job whose handler has gone on after it was parked.
func (h *heldJob) resume(parked *gatewaypb.ActivatedJob, delay time.Duration) {
	s := h.session
	log := s.log.With("type", h.task.jobType, "jobKey", parked.Key, "parkDelayMs", delay.Milliseconds())
	log.Warn("handler went on after its job was parked: put slow work into steps", "code", "worker-parked-early")
	ctx, cancel := context.WithTimeout(s.commands, resumeTimeout)
	defer cancel()
	_, err := s.writeJournal(ctx, parked, &millracepb.WriteJournalRequest{ResumeWithParkDelayMs: uint32(delay.Milliseconds())})
	if err != nil && !errors.Is(err, millrace.NotFound) {
		log.Error("parked job not resumed", "code", "worker-resume-failed", "error", err)
	}
}
