package worker_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"millrace.dev/clients/go/millrace"
	"millrace.dev/clients/go/worker"
)

// withoutSessions lets the broker answer as Zeebe does, which does not know the call of job sessions.
func withoutSessions(t *testing.T, address string) anyType {
	rename := grpc.WithStreamInterceptor(func(ctx context.Context, desc *grpc.StreamDesc, conn *grpc.ClientConn, method string, open grpc.Streamer, options ...grpc.CallOption) (grpc.ClientStream, error) {
		return open(ctx, desc, conn, strings.Replace(method, "ExchangeWork", "Unknown", 1), options...)
	})
	client, err := millrace.New(millrace.Options{Addresses: []string{"grpc://" + address}, Auth: millrace.NoAuth(), Timeout: time.Minute, DialOptions: []grpc.DialOption{rename}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = client.Close() })
	return anyType{client}
}

// busyType fills a worker that also has an idle type.
func (c anyType) busyType(t *testing.T) {
	for _, source := range []worker.Source{worker.Push, worker.Poll} {
		t.Run(string(source), func(t *testing.T) {
			name, mayEnd := "busy-"+string(source), make(chan struct{})
			defer close(mayEnd)
			first := c.newWorker(worker.Options{Max: 3, Source: source, Lease: time.Hour})
			first.Handle(name, func(context.Context, *worker.Job) (any, error) { return <-mayEnd, nil })
			run(t, first)
			for range 6 {
				c.create(t, name)
			}
			until(t, "a full worker", func() bool { return first.Metrics().Held == 3 })
			second := c.newWorker(worker.Options{})
			second.Handle(name, func(context.Context, *worker.Job) (any, error) { return nil, nil })
			run(t, second)
			until(t, "the next worker to get the other jobs", func() bool { return second.Metrics().Types[name].Settled["completed"] == 3 })
		})
	}
}
