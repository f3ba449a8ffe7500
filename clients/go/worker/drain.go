package worker

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

const (
	// confirmTimeout is how long the broker may take to confirm the jobs of abandoned handlers.
	confirmTimeout = 300 * time.Millisecond
	// idleCheck is how often it is checked whether the last job is settled.
	idleCheck = 5 * time.Millisecond
	// closeTimeout is how long the streams may take to close.
	closeTimeout = 300 * time.Millisecond
	// namedJobsMax is the number of jobs that one warning names.
	namedJobsMax = 20
)

// drain stops the session. Each step has a limit, so it takes the drain timeout and 1.4 s at most.
func (s *session) drain(endDemand, endCommands func(), sources <-chan struct{}) error {
	deadline := time.Now().Add(s.worker.options.DrainTimeout)
	s.pool.close()
	endDemand()
	isSettled := func() bool { return len(s.held)+s.givingBack+s.arriving+len(s.calls) == 0 }
	s.await(deadline, func() bool { return isSettled() && s.hooks == 0 })
	s.warnOfCutOff()
	s.mu.Lock()
	for _, held := range s.held {
		held.abort(ErrClosing)
	}
	s.mu.Unlock()
	abortedAt := time.Now()
	s.await(abortedAt.Add(abandonAfter+confirmTimeout), isSettled)
	s.mu.Lock()
	streams := slices.Clone(s.streams)
	s.mu.Unlock()
	for _, stream := range streams {
		stream.finishSending()
	}
	select {
	case <-sources:
	case <-time.After(closeTimeout):
	}
	s.await(abortedAt.Add(abandonAfter+confirmTimeout+closeTimeout), isSettled)
	s.mu.Lock()
	left := slices.Clone(s.unconfirmed)
	for _, held := range s.held {
		left = append(left, JobRef{Type: held.task.jobType, Key: held.wire.Key})
	}
	endCommands()
	// Locked, because a runner that is about to wait would miss it and stay for ever.
	s.hasJob.Broadcast()
	s.mu.Unlock()
	if len(left) > 0 {
		return &DrainError{Left: left}
	}
	return nil
}

// warnOfCutOff names the jobs whose handlers still run at the deadline.
func (s *session) warnOfCutOff() {
	var running []string
	s.mu.Lock()
	for _, held := range s.held {
		if held.cancel != nil && held.lost == nil && !held.isConcluded {
			running = append(running, fmt.Sprint(held.task.jobType, " ", held.wire.Key))
		}
	}
	s.mu.Unlock()
	if len(running) > 0 {
		slices.Sort(running)
		s.log.Warn("drain deadline passed: running jobs are aborted, and will run again. Raise the drain deadline if they need longer",
			"code", "worker-drain-cut-off", "deadlineMs", s.worker.options.DrainTimeout.Milliseconds(), "count", len(running),
			"jobs", strings.Join(running[:min(len(running), namedJobsMax)], ", "))
	}
}

// await waits until the condition holds or the time is over. The session is locked for the condition.
func (s *session) await(deadline time.Time, condition func() bool) {
	for {
		s.mu.Lock()
		holds := condition()
		s.mu.Unlock()
		if holds || !time.Now().Before(deadline) {
			return
		}
		time.Sleep(idleCheck)
	}
}
