// Tests of handlers with durable steps.

package millracetest

import (
	"context"
	"maps"
	"slices"
	"time"

	"millrace.dev/clients/go/internal/hooks"
	"millrace.dev/clients/go/millracepb"
	"millrace.dev/clients/go/worker"
)

const (
	// sleepingTimeout is how long AwaitSleeping waits, and sleepingCheck how often it asks.
	sleepingTimeout = time.Minute
	sleepingCheck   = 10 * time.Millisecond
)

// Serve runs a worker until the test ends. Between two steps it gives each job back, as a shutdown does, so a handler that does not
// survive a replay fails in the test.
func (b *Broker) Serve(w interface{ Run(context.Context) error }) {
	b.mu.Lock()
	defer b.mu.Unlock()
	jobTypes := slices.Clone(b.whenIdle.GetAwaitedJobTypes())
	if own, hasTypes := w.(interface{ Metrics() worker.Metrics }); hasTypes {
		jobTypes = slices.AppendSeq(jobTypes, maps.Keys(own.Metrics().Types))
	}
	b.whenIdle = &millracepb.IdleWait{TimeoutMs: idleTimeout.Milliseconds(), AwaitedJobTypes: jobTypes}
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		if err := w.Run(context.WithValue(b.test.Context(), hooks.ReplayEachStep{}, true)); err != nil {
			b.test.Error(err)
		}
	}()
	b.test.Cleanup(func() { <-stopped })
}

// AwaitSleeping waits until a run is parked in a sleep, wait or call. The test fails if the
// run ends or fails first, and after a minute.
func (b *Broker) AwaitSleeping(key int64) {
	b.test.Helper()
	runs, endsAt := millracepb.NewRunsClient(b.client.Conn()), time.Now().Add(sleepingTimeout)
	for ; ; time.Sleep(sleepingCheck) {
		answer, err := runs.GetRun(b.test.Context(), &millracepb.GetRunRequest{Ref: &millracepb.RunRef{Key: key}})
		switch run := answer.GetRun(); {
		case err != nil:
			b.test.Fatal(err)
		case run.GetState() == millracepb.RunState_RUN_STATE_SLEEPING:
			return
		case run == nil || run.EndedAtMs != nil || run.HasIncident || time.Now().After(endsAt):
			b.test.Fatalf("expected the run %d to sleep, but it is %v", key, run)
		}
	}
}
