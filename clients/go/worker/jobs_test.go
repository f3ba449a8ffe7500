package worker_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"go.opentelemetry.io/otel/attribute"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"
	"google.golang.org/grpc"
	"millrace.dev/clients/go/millrace"
	"millrace.dev/clients/go/otelmillrace"
	"millrace.dev/clients/go/worker"
)

type values = map[string]any

// anyType runs a process whose job type is the variable "type".
type anyType struct{ *millrace.Client }

func TestJobsDoNotHarmEachOther(t *testing.T) {
	broker := startBroker(t)
	client := anyType{broker.Client()}
	model, err := os.ReadFile("../testdata/order.bpmn")
	path := filepath.Join(t.TempDir(), "any.bpmn")
	if err := errors.Join(err, os.WriteFile(path, bytes.ReplaceAll(model, []byte(`"charge-card"`), []byte(`"=type"`)), 0o600)); err != nil {
		t.Fatal(err)
	}
	if _, err := client.Deploy(t.Context(), path); err != nil {
		t.Fatal(err)
	}
	t.Run("a handler fails only its job", client.oddHandlers)
	t.Run("idle job types tie up no credit", client.idleTypes)
	t.Run("a job type keeps to its own max", client.limitedType)
	t.Run("a worker that stops strands no job", client.bufferedJobs)
	t.Run("a worker that is behind its push stream gives the unread jobs back", withoutSessions(t, broker.Address).unreadJobs)
	t.Run("a busy type gets all slots and no more", client.busyType)
	t.Run("the next attempt finds the checkpoint", client.checkpoints)
	t.Run("a result has the name of a checkpoint", client.resultOverCheckpoint)
	t.Run("a worker stops during a long poll", client.longPoll)
	t.Run("one trace has the command and the job", client.traces)
	t.Run("a job that loses its leases gets an incident", func(t *testing.T) { client.lostLeases(t, broker.Advance) })
}

func (c anyType) newWorker(options worker.Options) *worker.Worker {
	options.Logger = slog.New(slog.DiscardHandler)
	w := worker.New(c.Client, options)
	w.Handle("other", func(context.Context, *worker.Job) (any, error) { return nil, nil })
	return w
}

func (c anyType) create(t *testing.T, jobType string) {
	t.Helper()
	if _, err := c.CreateInstance(t.Context(), millrace.CreateInstanceRequest{ProcessID: "order", Variables: values{"type": jobType}}); err != nil {
		t.Fatal(err)
	}
}

func (c anyType) result(t *testing.T, jobType string) (result values) {
	t.Helper()
	if _, err := c.RunInstance(t.Context(), millrace.CreateInstanceRequest{ProcessID: "order", Variables: values{"type": jobType}}, &result); err != nil {
		t.Fatal(err)
	}
	return result
}

func until(t *testing.T, what string, condition func() bool) {
	t.Helper()
	for endsAt := time.Now().Add(2 * time.Minute); !condition(); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(endsAt) {
			t.Fatalf("expected %s", what)
		}
	}
}

type panicking struct{}

func (panicking) MarshalJSON() ([]byte, error) { panic("no JSON") }

func (c anyType) oddHandlers(t *testing.T) {
	cut := "Müller"[:2]
	for name, one := range map[string]struct {
		handle func() (any, error)
		ending string
	}{
		"cut-message":     {func() (any, error) { return nil, errors.New(cut) }, "failed"},
		"cut-code":        {func() (any, error) { return nil, &worker.BPMNError{Code: cut} }, "error-thrown"},
		"cut-raw-result":  {func() (any, error) { return json.RawMessage(`{"name":"` + cut + `"}`), nil }, "failed"},
		"long-code":       {func() (any, error) { return nil, &worker.BPMNError{Code: strings.Repeat("x", 5_000_000)} }, "failed"},
		"nil-pointer":     {func() (any, error) { return nil, (*worker.BPMNError)(nil) }, "failed"},
		"nil-cause":       {func() (any, error) { return nil, worker.Permanent(nil) }, "completed"},
		"panic-in-result": {func() (any, error) { return panicking{}, nil }, "failed"},
		"goexit":          {func() (any, error) { runtime.Goexit(); return nil, nil }, "failed"},
		"channel":         {func() (any, error) { return make(chan values), nil }, "failed"},
	} {
		t.Run(name, func(t *testing.T) {
			w := c.newWorker(worker.Options{})
			w.Handle(name, func(context.Context, *worker.Job) (any, error) { return one.handle() })
			run(t, w)
			c.create(t, name)
			until(t, "the job to end as "+one.ending, func() bool { return w.Metrics().Types[name].Settled[one.ending] == 1 })
			c.result(t, "other")
		})
	}
}

func (c anyType) idleTypes(t *testing.T) {
	for _, jobs := range []int{1, 32} {
		w := c.newWorker(worker.Options{Max: jobs})
		for number := range 13 {
			w.Handle(fmt.Sprint("idle-", number), func(context.Context, *worker.Job) (any, error) { return nil, nil })
		}
		stop := run(t, w)
		c.result(t, "idle-12")
		until(t, "all credits at the broker", func() bool { return w.Metrics().Requested == jobs })
		for name, figures := range w.Metrics().Types {
			if figures.Requested != 0 {
				t.Errorf("expected all credits in the pool, but %s has %d", name, figures.Requested)
			}
		}
		if err := stop(); err != nil || w.Metrics().Requested != 0 {
			t.Errorf("expected a drain that frees the pool, but got %v and %+v", err, w.Metrics())
		}
	}
}

func (c anyType) limitedType(t *testing.T) {
	w, mayEnd := c.newWorker(worker.Options{Max: 8}), make(chan struct{})
	var isExceeded atomic.Bool
	w.Handle("limited", func(context.Context, *worker.Job) (any, error) {
		isExceeded.CompareAndSwap(false, w.Metrics().Types["limited"].Held > 2)
		<-mayEnd
		return nil, nil
	}, worker.WithMax(2))
	run(t, w)
	for range 6 {
		c.create(t, "limited")
	}
	c.result(t, "other")
	close(mayEnd)
	until(t, "6 completed jobs", func() bool { return w.Metrics().Types["limited"].Settled["completed"] == 6 })
	if isExceeded.Load() {
		t.Error("expected 2 jobs at a time, but there were more")
	}
}

func (c anyType) checkpoints(t *testing.T) {
	w := c.newWorker(worker.Options{})
	w.Handle("count", worker.Typed(func(_ context.Context, job *worker.Job, saved struct{ Page int }) (values, error) {
		if job.Retries < 3 {
			return values{"found": saved.Page}, nil
		}
		if err := errors.Join(job.Progress(values{"page": 1}), job.Progress(values{"page": 2})); err != nil {
			t.Error(err)
		}
		return nil, errors.New("the disk is full")
	}), worker.WithBackoff(func(int) time.Duration { return 0 }))
	run(t, w)
	if result := c.result(t, "count"); result["found"] != json.Number("2") || result["page"] != nil {
		t.Errorf("expected the last checkpoint, local to the element, but got %v", result)
	}
}

func (c anyType) traces(t *testing.T) {
	spans := tracetest.NewSpanRecorder()
	tracing := otelmillrace.Tracing{Provider: sdktrace.NewTracerProvider(sdktrace.WithSpanProcessor(spans))}
	traced, err := millrace.New(millrace.Options{Addresses: c.Addresses(), DialOptions: []grpc.DialOption{tracing.Commands()}})
	if err != nil {
		t.Fatal(err)
	}
	defer traced.Close()
	run(t, c.newWorker(worker.Options{Interceptors: []worker.Interceptor{tracing.Jobs()}}))
	anyType{traced}.result(t, "other")
	_ = traced.CancelInstance(t.Context(), 1<<51+999_999)
	ended := spans.Ended()
	if len(ended) != 3 || ended[0].Name() != "job other" || ended[0].Parent().SpanID() != ended[1].SpanContext().SpanID() {
		t.Fatalf("expected the job as a child of the first command, but got %v", tracetest.SpanStubsFromReadOnlySpans(ended))
	}
	got := attribute.NewSet(ended[2].Attributes()...)
	want := attribute.NewSet(attribute.String("rpc.system.name", "grpc"), attribute.String("rpc.method", "gateway_protocol.Gateway/CancelProcessInstance"),
		attribute.String("rpc.response.status_code", "NOT_FOUND"), attribute.String("error.type", "NOT_FOUND"))
	if !got.Equals(&want) {
		t.Errorf("expected the attributes of a failed command, but got %v", ended[2].Attributes())
	}
	runs, err := traced.EnqueueAll(t.Context(), []millrace.EnqueueRequest{{Type: "other"}, {Type: "other"}})
	if err != nil {
		t.Fatal(err)
	}
	for _, one := range runs {
		if err := c.Result(t.Context(), one.Run.Key, nil); err != nil {
			t.Fatal(err)
		}
	}
	traces := map[string]int{}
	for _, span := range spans.Ended()[3:] {
		traces[span.SpanContext().TraceID().String()]++
	}
	if len(traces) != 1 || len(spans.Ended()) != 6 {
		t.Errorf("expected one trace with a command and its two jobs, but got %v", traces)
	}
}
