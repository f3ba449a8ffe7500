package worker_test

import (
	"context"
	"errors"
	"log/slog"
	"math/big"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"millrace.dev/clients/go/codec"
	"millrace.dev/clients/go/millrace"
	"millrace.dev/clients/go/millracetest"
	"millrace.dev/clients/go/worker"
)

// brittleStore fails so many writes, and ignores its context while it hangs.
type brittleStore struct {
	codec.ObjectStore
	failures atomic.Int64
	hangs    atomic.Bool
	end      <-chan struct{}
}

func (s *brittleStore) Put(ctx context.Context, id string, content []byte) error {
	if s.hangs.Load() {
		<-s.end
	}
	if s.hangs.Load() || s.failures.Add(-1) >= 0 {
		return errors.New("the disk is away")
	}
	return s.ObjectStore.Put(ctx, id, content)
}

func (s *brittleStore) Get(ctx context.Context, id string) ([]byte, error) {
	if s.hangs.Load() {
		<-s.end
	}
	return s.ObjectStore.Get(ctx, id)
}

type text struct{ Text string }

var largeText = text{strings.Repeat("x", 2_000)}

// A storeRig is a worker whose handler, or the step in it, counts its runs and returns a result.
type storeRig struct {
	*testing.T
	store  *brittleStore
	client *millrace.Client
	worker *worker.Worker
	runs   atomic.Int64
}

func newStoreRig(t *testing.T, kind string, result any, options ...worker.TaskOption) *storeRig {
	r := &storeRig{T: t, store: &brittleStore{ObjectStore: codec.FolderStore{Path: t.TempDir()}, end: t.Context().Done()}}
	values, err := codec.New(codec.Options{Offload: &codec.Offload{Store: r.store, Above: 1_000}})
	if err != nil {
		t.Fatal(err)
	}
	settings := millrace.Options{Addresses: []string{"grpc://" + millracetest.InMemory(t).Address}, Auth: millrace.NoAuth(), Codec: values}
	if kind == "plain" || kind == "plain step" {
		settings.Codec = nil
	}
	if r.client, err = millrace.New(settings); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = r.client.Close() })
	work := func(context.Context, string) (any, error) { r.runs.Add(1); return result, nil }
	r.worker = worker.New(r.client, worker.Options{DrainTimeout: 100 * time.Millisecond, Logger: slog.New(slog.DiscardHandler)})
	r.worker.Handle("work", func(ctx context.Context, _ *worker.Job) (any, error) {
		if strings.HasSuffix(kind, "step") {
			_, err := worker.Step(ctx, "work", work)
			return nil, err
		}
		return work(ctx, "")
	}, options...)
	return r
}

func (r *storeRig) enqueue(input any, attempts int32) int64 {
	one, err := r.client.Enqueue(r.Context(), millrace.EnqueueRequest{Type: "work", Variables: input, Options: millrace.JobOptions{Attempts: attempts}})
	if err != nil {
		r.Fatal(err)
	}
	return one.Key
}

// expect waits for the end of a run, which has an error with this text unless that is empty.
func (r *storeRig) expect(key, runs int64, problem string) {
	r.Helper()
	err := r.client.Result(patiently(r.T), key, nil)
	if (err == nil) != (problem == "") || (err != nil && !strings.Contains(err.Error(), problem)) || r.runs.Load() != runs {
		r.Errorf("expected %d runs and %q, but got %d and %v", runs, problem, r.runs.Load(), err)
	}
}

func TestOnlyTheStoringOfAResultIsRepeated(t *testing.T) {
	for _, kind := range []string{"handler", "step"} {
		r := newStoreRig(t, kind, map[string]any{"text": largeText.Text})
		r.store.failures.Store(2)
		run(t, r.worker)
		r.expect(r.enqueue(nil, 20), 1, "")
	}
}

func TestAStoreThatHangsIsInsideTheTimeout(t *testing.T) {
	r := newStoreRig(t, "handler", largeText, worker.WithTimeout(time.Second), worker.WithVariables("Text"))
	reading := r.enqueue(largeText, 1)
	r.store.hangs.Store(true)
	run(t, r.worker)
	r.expect(reading, 0, "have not answered in time")
	r.expect(r.enqueue(nil, 20), 1, "incident JOB_NO_RETRIES: the handler has succeeded")
}

func TestADrainGivesNoFinishedJobBack(t *testing.T) {
	r := newStoreRig(t, "handler", largeText)
	r.store.failures.Store(1_000)
	stop, key := run(t, r.worker), r.enqueue(nil, 20)
	for r.store.failures.Load() == 1_000 {
		time.Sleep(10 * time.Millisecond)
	}
	_ = stop()
	r.expect(key, 1, "could not be stored")
}

func TestAResultThatCannotBeWrittenIsNotMadeAgain(t *testing.T) {
	for _, kind := range []string{"plain", "plain step", "handler", "step"} {
		r := newStoreRig(t, kind, map[string]any{"value": panicking{}})
		run(t, r.worker)
		r.expect(r.enqueue(nil, 20), 1, "no JSON")
	}
}

func TestTheBrokerInMemoryRefusesWhatARealOneDoes(t *testing.T) {
	for problem, value := range map[string]any{"64 bits": new(big.Int).Lsh(big.NewInt(1), 64), "bytes": strings.Repeat("x", 4_100_000)} {
		variables := map[string]any{"value": value}
		r := newStoreRig(t, "plain", variables)
		run(t, r.worker)
		r.expect(r.enqueue(nil, 20), 1, problem)
		if _, err := r.client.Enqueue(t.Context(), millrace.EnqueueRequest{Type: "work", Variables: variables}); !errors.Is(err, millrace.InvalidArgument) {
			t.Errorf("expected the input to be refused, but got %v", err)
		}
	}
}
