// Lets the test kit (package millracetest) tell a worker that is busy from one whose handlers a test blocks on purpose.

package worker

import (
	"slices"
	"time"

	"millrace.dev/clients/go/internal/hooks"
)

func (s *session) addActivity(to *hooks.Activity, blockedAfter time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var blocked []*task
	for _, held := range s.held {
		if held.isReporting || time.Since(held.arrivedAt) < blockedAfter {
			to.IsBusy = true
		} else {
			to.HasBlocked, blocked = true, append(blocked, held.task)
		}
	}
	takesNone := len(blocked) >= s.pool.max || s.demand.Err() != nil
	for _, t := range s.worker.tasks {
		to.Served = append(to.Served, t.jobType)
		if takesNone || slices.Contains(blocked, t) || t.gate.isClosed() || t.metrics.settled[endLater].Load() > 0 {
			to.Stalled = append(to.Stalled, t.jobType)
		}
	}
}
