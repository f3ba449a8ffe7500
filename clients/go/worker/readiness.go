// Whether a worker can get jobs, for the health route of a service.

package worker

import (
	"errors"
	"fmt"
	"net/http"
)

// The states of the source of a job type.
const (
	sourceOpening int32 = iota
	sourceOpen
	sourceRefused
	sourceUnsupported
)

var sourceProblems = [...]string{sourceOpening: "opening", sourceRefused: "refused", sourceUnsupported: "unsupported"}

// Health returns nil while the worker runs and the cluster serves each job type that is not paused. Otherwise it says why not.
// It makes no call. Use it for readiness, not for liveness: a restart does not fix a cluster that is down.
func (w *Worker) Health() error {
	w.mu.Lock()
	s := w.session
	w.mu.Unlock()
	switch {
	case s == nil || s.commands.Err() != nil:
		return errors.New("the worker is not running")
	case s.demand.Err() != nil:
		return errors.New("the worker is draining")
	}
	if err := s.health.outage(); err != nil {
		return fmt.Errorf("the cluster is down: %w", err)
	}
	for _, t := range w.tasks {
		if state := t.source.Load(); state != sourceOpen && !t.gate.isClosed() {
			return fmt.Errorf("the source of %q is %s", t.jobType, sourceProblems[state])
		}
	}
	return nil
}

// HealthHandler answers a readiness probe with 200, or with 503 and the error of [Worker.Health].
func (w *Worker) HealthHandler() http.Handler {
	return http.HandlerFunc(func(response http.ResponseWriter, _ *http.Request) {
		if err := w.Health(); err != nil {
			http.Error(response, err.Error(), http.StatusServiceUnavailable)
		}
	})
}
