package worker_test

import (
	"context"
	"testing"
	"time"

	"millrace.dev/clients/go/worker"
)

// bufferedJobs stops a full worker. A push stream has the further jobs in its buffers then.
func (c anyType) bufferedJobs(t *testing.T) {
	for _, source := range []worker.Source{worker.JobStream, worker.Push, worker.Poll} {
		t.Run(string(source), func(t *testing.T) {
			const jobs = 6
			name := "buffered-" + string(source)
			ctx, stop := context.WithCancel(t.Context())
			defer stop()
			first := worker.New(c.Client, worker.Options{Max: 1, Source: source, Lease: time.Hour, DrainTimeout: time.Minute, BacklogPoll: time.Second})
			first.Handle(name, func(context.Context, *worker.Job) (any, error) {
				<-ctx.Done()
				return nil, nil
			})
			ended := make(chan error, 1)
			go func() { ended <- first.Run(ctx) }()
			for range jobs {
				c.create(t, name)
				until(t, "a full worker", func() bool { return first.Metrics().Held == 1 })
			}
			stop()
			if err := <-ended; err != nil {
				t.Fatal(err)
			}
			second := c.newWorker(worker.Options{})
			second.Handle(name, func(context.Context, *worker.Job) (any, error) { return nil, nil })
			run(t, second)
			until(t, "the next worker to get all other jobs", func() bool {
				return first.Metrics().Types[name].Settled["completed"]+second.Metrics().Types[name].Settled["completed"] == jobs
			})
		})
	}
}
