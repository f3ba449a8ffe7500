package worker_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"reflect"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"millrace.dev/clients/go/api"
	"millrace.dev/clients/go/millrace"
	"millrace.dev/clients/go/millracepb"
	"millrace.dev/clients/go/millracetest"
	"millrace.dev/clients/go/worker"
)

// A rig is a worker for the job type of one test, at a broker that the tests share.
type rig struct {
	*testing.T
	ctx     context.Context
	broker  *millracetest.Broker
	client  *millrace.Client
	worker  *worker.Worker
	options worker.Options
	// tap sees each call of the client, and makes it with send.
	tap   func(request any, send func() error) error
	parks atomic.Int32
	stop  func() error

	mu   sync.Mutex
	text strings.Builder
}

// Write collects the log of the worker, and the notes of the test.
func (r *rig) Write(line []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.text.Write(line)
}

func (r *rig) count(text string) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return strings.Count(r.text.String(), text)
}

func newRig(t *testing.T, broker *millracetest.Broker) *rig {
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	t.Cleanup(cancel)
	r := &rig{T: t, ctx: ctx, broker: broker, tap: func(_ any, send func() error) error { return send() }}
	tap := grpc.WithChainUnaryInterceptor(func(ctx context.Context, method string, request, answer any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
		if _, isReport := request.(*millracepb.ReportProgressRequest); isReport {
			// A busy machine may need more than the second that the last report gets.
			ctx = r.ctx
		}
		return r.tap(request, func() error { return invoke(ctx, method, request, answer, conn, options...) })
	})
	client, err := millrace.New(millrace.Options{Addresses: []string{"grpc://" + broker.Address}, Auth: millrace.NoAuth(), DialOptions: []grpc.DialOption{tap}})
	r.must(err)
	t.Cleanup(func() {
		_ = client.Close()
		if t.Failed() {
			r.mu.Lock()
			defer r.mu.Unlock()
			t.Logf("%.3000s", r.text.String())
		}
	})
	countParks := func(next worker.Handler) worker.Handler {
		return func(ctx context.Context, job *worker.Job) (any, error) {
			result, err := next(ctx, job)
			if errors.Is(err, worker.ErrParked) && worker.Interrupted(err) {
				r.parks.Add(1)
			}
			return result, err
		}
	}
	r.client = client
	r.options = worker.Options{Logger: slog.New(slog.NewTextHandler(r, nil)), Interceptors: []worker.Interceptor{countParks}}
	r.worker = worker.New(client, r.options)
	return r
}

func (r *rig) must(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

func (r *rig) equal(got, want any) {
	r.Helper()
	if !reflect.DeepEqual(got, want) {
		r.Fatalf("expected %+v, but got %+v", want, got)
	}
}

// start runs the worker, and enqueues one job for the handler.
func (r *rig) start(handler worker.Handler) int64 {
	r.Helper()
	r.serve(handler)
	return r.enqueueOwn()
}

func (r *rig) serve(handler worker.Handler) {
	r.worker.Handle(r.Name(), handler, worker.WithJobLogFields())
	r.stop = run(r.T, r.worker)
}

// enqueueOwn starts a job of the test's type that gets an incident after three attempts.
func (r *rig) enqueueOwn() int64 {
	r.Helper()
	options := millrace.JobOptions{Attempts: 3, Backoff: millrace.Backoff{From: time.Millisecond, To: time.Millisecond}, OnExhausted: millrace.ExhaustedIncident}
	job, err := r.client.Enqueue(r.ctx, millrace.EnqueueRequest{Type: r.Name(), Options: options})
	r.must(err)
	return job.Key
}

// await waits for the end of a run. Meanwhile the clock goes on, so that backoffs end.
func (r *rig) await(key int64, result any) error {
	ended := make(chan error, 1)
	go func() { ended <- r.client.Result(r.ctx, key, result) }()
	for {
		select {
		case err := <-ended:
			return err
		case <-time.After(20 * time.Millisecond):
			// The clock would end the lease of a job that runs.
			if r.worker.Metrics().Held == 0 {
				r.broker.Jump(time.Second)
			}
		}
	}
}

// wake waits for the next parking, and moves the clock.
func (r *rig) wake(parks int32, by time.Duration) {
	r.Helper()
	until(r.T, "a parked job", func() bool { return r.parks.Load() >= parks })
	r.broker.Jump(by)
}

func (r *rig) expectResult(key int64, want string) {
	r.Helper()
	var result struct{ Is any }
	r.must(r.await(key, &result))
	r.equal(fmt.Sprint(result.Is), want)
}

func (r *rig) expectIncident(key int64, text string) {
	r.Helper()
	var failure *millrace.ResultError
	if err := r.await(key, nil); !errors.As(err, &failure) || failure.Incident == nil || !strings.Contains(failure.Incident.Message, text) {
		r.Fatalf("expected an incident with %q, but got %v", text, err)
	}
}

func (r *rig) expectFailed(key int64) {
	r.Helper()
	err := r.await(key, nil)
	if end, hasEnded := errors.AsType[*millrace.ResultError](err); !hasEnded || end.State() != api.ResultStateFailed {
		r.Fatalf("expected a run that has ended as failed, but got %v", err)
	}
}

// step makes a step that notes each run of its code.
func (r *rig) step(ctx context.Context, name string, err error, options ...worker.StepOption) error {
	_, err = worker.Step(ctx, name, func(_ context.Context, id string) (string, error) {
		fmt.Fprintf(r, "<%s>[%s]", name, id)
		return name, err
	}, options...)
	return err
}

func is(value any) values { return values{"is": value} }

func TestJobsStepsAndSchedules(t *testing.T) {
	broker := startBroker(t)
	tests := map[string]func(*rig){"jobs": testJobs, "attempts": testAttempts, "reports": testReports, "schedules": testSchedules}
	for _, all := range []map[string]func(*rig){tests, stepTests, misuseTests(), runTests, journalRuleTests, stepRuleTests, oldJournalTests} {
		for name, test := range all {
			t.Run(name, func(t *testing.T) { test(newRig(t, broker)) })
		}
	}
}

func testJobs(r *rig) {
	double := millrace.JobDefinition[order, receipt]{Type: "double"}
	var lost atomic.Bool
	r.tap = func(request any, send func() error) error {
		err := send()
		if _, isEnqueue := request.(*millracepb.EnqueueJobRequest); isEnqueue && !lost.Swap(true) {
			return errUnavailable
		}
		return err
	}
	worker.HandleJob(r.worker, double, func(_ context.Context, _ *worker.Job, in order) (receipt, error) {
		fmt.Fprintf(r, "<%v>", in.Total)
		return receipt{Charged: 2 * in.Total}, nil
	})
	run(r.T, r.worker)
	first, err := double.Enqueue(r.ctx, r.client, order{Total: 4})
	r.must(err)
	paid, err := double.Result(r.ctx, r.client, first.Key)
	r.equal([]any{paid.Charged, err}, []any{8.0, nil})

	later := millrace.EnqueueRequest{Type: "nobody", ID: "once", Delay: 1000 * time.Hour}
	requests := []millrace.EnqueueRequest{later, {Type: ""}}
	for len(requests) < 100 {
		requests = append(requests, later)
	}
	results, err := r.client.EnqueueAll(r.ctx, append(requests, double.Request(order{Total: 5})))
	r.equal([]any{errors.Is(err, millrace.InvalidArgument), len(results), results[0].Err}, []any{true, 101, nil})
	r.equal(results[99].Run, millrace.Run{Key: results[0].Run.Key, Repeated: true})
	r.must(r.client.Result(r.ctx, results[100].Run.Key, &paid))
	r.equal([]any{paid.Charged, r.count("<4>")}, []any{10.0, 1})
	r.must(r.client.CancelInstance(r.ctx, results[0].Run.Key))
	r.equal(r.client.Result(r.ctx, results[0].Run.Key, nil), &millrace.ResultError{Key: results[0].Run.Key})
}

func testAttempts(r *rig) {
	r.tap = func(request any, send func() error) error {
		fmt.Fprintf(r, "%T", request)
		return send()
	}
	key := r.start(func(_ context.Context, job *worker.Job) (any, error) {
		return nil, fmt.Errorf("attempt %d, headers %d", job.Attempt(), len(job.Headers))
	})
	r.expectIncident(key, "attempt 3, headers 0")
	r.equal([]int{r.count("nextTryInMs"), r.count("Journal"), r.count("Progress")}, []int{0, 0, 0})
}

func testReports(r *rig) {
	r.tap = func(request any, send func() error) error {
		err := send()
		if report, isReport := request.(*millracepb.ReportProgressRequest); isReport && err == nil {
			fmt.Fprintf(r, "<%d of %d>", report.Progress.GetDone(), report.Progress.GetTotal())
			for _, line := range report.Lines {
				fmt.Fprintf(r, "<%s>", line.Message)
			}
			fmt.Fprint(r, strings.Repeat("<dropped>", int(report.DroppedLines)))
		}
		return err
	}
	key := r.start(func(ctx context.Context, job *worker.Job) (any, error) {
		job.Logger().With("a", 1).Info("before", "error", errors.New("x"), "secret", order{})
		job.Logger().Debug("quiet")
		if err := worker.Sleep(ctx, "nap", time.Hour); err != nil {
			return nil, err
		}
		for range 150 {
			job.Logger().Info("after")
		}
		job.Report(2, 3, "")
		job.Report(-1, 3, "")
		return is(1), nil
	})
	r.wake(1, time.Hour)
	r.expectResult(key, "1")
	r.equal([]int{r.count("<before a=1 error=x secret=[object]>"), r.count("quiet"), r.count("<2 of 3>"), r.count("worker-report-ignored")}, []int{1, 0, 1, 1})
	r.equal([]int{r.count("<after>"), r.count("<dropped>")}, []int{150, 0})
}

func testSchedules(r *rig) {
	r.worker.Handle("nightly", worker.Typed(func(_ context.Context, _ *worker.Job, in values) (values, error) { return is(in["customer"]), nil }))
	run(r.T, r.worker)
	schedules := r.client.Schedules()
	settings := millrace.ScheduleSettings{JobType: "nightly", Cron: "30 2 * * *", TimeZone: "Europe/Berlin", Variables: values{"customer": "acme"}, Overlap: millrace.OverlapAllow}
	set, changed, err := schedules.Set(r.ctx, "ledger", settings)
	r.equal([]any{set.Settings.Overlap, set.Settings.Missed, changed, err}, []any{millrace.OverlapAllow, millrace.MissedOnce, true, nil})
	_, changed, err = schedules.Set(r.ctx, "ledger", set.Settings)
	r.equal([]any{changed, err}, []any{false, nil})
	settings.Overlap = "never"
	_, _, err = schedules.Set(r.ctx, "ledger", settings)
	r.equal(errors.Is(err, millrace.InvalidArgument), true)

	now, err := schedules.Run(r.ctx, "ledger")
	r.must(err)
	r.expectResult(now.Key, "acme")
	list, err := schedules.List(r.ctx, millrace.ScheduleFilter{})
	r.equal([]any{len(list.Schedules), err}, []any{1, nil})
	r.equal(*list.Schedules[0].LastRun, millrace.ScheduleRun{ScheduledAt: now.ScheduledAt, Key: now.Key, State: "completed"})
	added, _, err := schedules.Backfill(r.ctx, "ledger", time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC), time.Date(2020, 1, 3, 0, 0, 0, 0, time.UTC))
	r.equal([]any{added, err}, []any{2, nil})
	for _, change := range []func(context.Context, string) (bool, error){schedules.Pause, schedules.Resume, schedules.Remove} {
		changed, err := change(r.ctx, "ledger")
		r.equal([]any{changed, err}, []any{true, nil})
	}
	_, err = schedules.Get(r.ctx, "ledger")
	r.equal(errors.Is(err, millrace.NotFound), true)
}
