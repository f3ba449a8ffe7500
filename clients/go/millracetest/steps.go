// Tests of handlers with durable steps.

package millracetest

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"millrace.dev/clients/go/api"
	"millrace.dev/clients/go/internal/hooks"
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
	jobTypes := slices.Clone(cmp.Or(b.whenIdle, &api.IdleWait{}).AwaitedJobTypes)
	if own, hasTypes := w.(interface{ Metrics() worker.Metrics }); hasTypes {
		jobTypes = slices.AppendSeq(jobTypes, maps.Keys(own.Metrics().Types))
	}
	b.whenIdle = &api.IdleWait{Timeout: idleTimeout, AwaitedJobTypes: jobTypes}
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
	for endsAt := time.Now().Add(sleepingTimeout); ; time.Sleep(sleepingCheck) {
		answer, err := b.client.API().GetRun(b.test.Context(), api.GetRunRequest{Ref: api.RunRef{Key: key}})
		switch run := answer.Run; {
		case err != nil:
			b.test.Fatal(err)
		case run != nil && run.State == api.RunStateSleeping:
			return
		case run == nil || !run.EndedAt.IsZero() || run.HasIncident || time.Now().After(endsAt):
			b.test.Fatalf("expected the run %d to sleep, but it is %+v", key, run)
		}
	}
}
