package millracetest

import (
	"context"
	"log/slog"
	"os"
	"sync/atomic"
	"testing"
	"time"

	"millrace.dev/clients/go/api"
	"millrace.dev/clients/go/millrace"
	"millrace.dev/clients/go/worker"
)

func TestAdvanceWithoutServe(t *testing.T) {
	for name, start := range map[string]func(testing.TB) *Broker{"memory": InMemory, "broker": Start} {
		t.Run(name, func(t *testing.T) {
			if name == "broker" && os.Getenv("MILLRACE_BROKER") == "" {
				t.Skip("MILLRACE_BROKER does not name the command of a broker")
			}
			b := start(t)
			// No limit may end a wait on a busy machine.
			b.clock.blockedAfter, b.clock.settleTimeout = time.Minute, time.Minute
			enqueue(t, b, "without-worker")
			t.Run("busy", func(t *testing.T) { testBusyHandler(t, b, worker.Auto) })
			t.Run("busy-poll", func(t *testing.T) { testBusyHandler(t, b, worker.Poll) })
			t.Run("blocked", func(t *testing.T) { testBlockedHandler(t, b) })
		})
	}
}

func enqueue(t *testing.T, b *Broker, jobType string) int64 {
	run, err := b.Client().Enqueue(t.Context(), millrace.EnqueueRequest{Type: jobType})
	if err != nil {
		t.Fatal(err)
	}
	return run.Key
}

// runWorker starts a worker with one slot, for the name of the test.
func runWorker(t *testing.T, b *Broker, source worker.Source, handler worker.Handler) {
	w := worker.New(b.Client(), worker.Options{Max: 1, Source: source, Lease: 24 * time.Hour, Logger: slog.New(slog.DiscardHandler)})
	w.Handle(t.Name(), handler)
	stopped := make(chan error)
	go func() { stopped <- w.Run(t.Context()) }()
	t.Cleanup(func() { <-stopped })
	for endsAt := time.Now().Add(time.Minute); len(b.clock.activity().Served) == 0; time.Sleep(time.Millisecond) {
		if time.Now().After(endsAt) {
			t.Fatal("expected the clock to know the worker")
		}
	}
}

func testBusyHandler(t *testing.T, b *Broker, source worker.Source) {
	var naps atomic.Int32
	key := enqueue(t, b, t.Name())
	runWorker(t, b, source, func(ctx context.Context, _ *worker.Job) (any, error) {
		time.Sleep(3 * settleCheck)
		for index, name := range []string{"one", "two"} {
			if err := worker.Sleep(ctx, name, time.Hour); err != nil {
				return nil, err
			}
			naps.Store(int32(index + 1))
		}
		return nil, nil
	})
	// One jump ends one sleep, however far it goes.
	for index, want := range []api.RunState{api.RunStateSleeping, api.RunStateCompleted} {
		b.Advance(3 * time.Hour)
		answer, err := b.Client().API().GetRun(t.Context(), api.GetRunRequest{Ref: api.RunRef{Key: key}})
		if err != nil || answer.Run.State != want || int(naps.Load()) != index+1 {
			t.Fatalf("expected %s after %d sleeps, but got %+v after %d, and %v", want, index+1, answer.Run, naps.Load(), err)
		}
	}
}

func testBlockedHandler(t *testing.T, b *Broker) {
	b.clock.blockedAfter = 5 * settleCheck
	runWorker(t, b, worker.Auto, func(context.Context, *worker.Job) (any, error) {
		<-t.Context().Done()
		return nil, nil
	})
	enqueue(t, b, t.Name())
	enqueue(t, b, t.Name())
	before, _ := b.clock.move(0, nil)
	b.Advance(time.Hour)
	after, err := b.clock.move(0, nil)
	if err != nil || after.Sub(before) < time.Hour || b.clock.isStuck.Load() || !b.clock.activity().HasBlocked {
		t.Errorf("expected an hour beside a handler that counts as blocked, but got %s, %+v and %v", after.Sub(before), b.clock.activity(), err)
	}
}
