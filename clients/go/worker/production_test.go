package worker_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"millrace.dev/clients/go/millrace"
	"millrace.dev/clients/go/worker"
)

func TestProduction(t *testing.T) {
	broker := startBroker(t)
	for name, test := range map[string]func(*rig){
		"pause": testPause, "rapid-pauses": testRapidPauses, "breaker": testBreaker, "on-failure": testOnFailure, "later": testLater,
	} {
		for _, source := range []worker.Source{worker.JobStream, worker.Push, worker.Poll} {
			t.Run(name+"-"+string(source), func(t *testing.T) {
				r := newRig(t, broker)
				ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
				defer cancel()
				// A job that comes while a push stream opens is left to the next poll.
				r.ctx, r.options.Source, r.options.Max, r.options.BacklogPoll = ctx, source, 4, 200*time.Millisecond
				r.worker = worker.New(r.client, r.options)
				test(r)
			})
		}
	}
	t.Run("breaker-hanging-trial", func(t *testing.T) { testBreakerWithHangingTrial(newRig(t, broker)) })
	t.Run("breaker-bad-jobs", func(t *testing.T) { testBreakerWithBadJobs(newRig(t, broker)) })
	t.Run("results", func(t *testing.T) { testPlainResults(newRig(t, broker)) })
	t.Run("panic", func(t *testing.T) { testOnFailureAfterPanic(newRig(t, broker)) })
	t.Run("options", func(t *testing.T) { testRunOptions(newRig(t, broker)) })
}

func (r *rig) enqueue(jobType string, attempts int32) int64 {
	r.Helper()
	started, err := r.client.Enqueue(r.ctx, millrace.EnqueueRequest{Type: jobType, Options: millrace.JobOptions{Attempts: attempts}})
	r.must(err)
	return started.Key
}

// awaitEnd moves the clock, because a job that is sent to a call as it is cancelled waits for the end of its lease.
func (r *rig) awaitEnd(key int64) error {
	for {
		ctx, cancel := context.WithTimeout(r.ctx, 10*time.Second)
		err := r.client.Result(ctx, key, nil)
		cancel()
		if !errors.Is(err, context.DeadlineExceeded) || r.ctx.Err() != nil {
			return err
		}
		r.broker.Jump(2 * time.Minute)
	}
}

func testPause(r *rig) {
	var handled atomic.Int32
	other := r.Name() + "-other"
	r.worker.Handle(r.Name(), func(context.Context, *worker.Job) (any, error) { return handled.Add(1), nil }, worker.WithMax(2))
	r.worker.Handle(other, func(context.Context, *worker.Job) (any, error) { return nil, nil })
	r.equal([]bool{r.worker.Pause(other, "unknown") != nil, r.worker.Health() != nil}, []bool{true, true})
	r.must(r.worker.Pause())
	stop := run(r.T, r.worker)
	for round := range int32(3) {
		key := r.enqueue(r.Name(), 1)
		r.must(r.worker.Resume(other))
		r.must(r.awaitEnd(r.enqueue(other, 1)))
		until(r.T, "a ready worker", func() bool { return r.worker.Health() == nil })
		r.equal(handled.Load(), round)
		r.must(r.worker.Resume())
		r.must(r.awaitEnd(key))
		r.must(errors.Join(r.worker.Pause(), r.worker.Resume(), r.worker.Pause()))
	}
	if r.options.Source == worker.JobStream {
		// Credits that the broker had twice would show with a backlog.
		var keys []int64
		for range 12 {
			keys = append(keys, r.enqueue(other, 1))
		}
		r.must(r.worker.Resume())
		for _, key := range keys {
			r.must(r.awaitEnd(key))
		}
		r.equal(r.worker.Metrics().Types[other].Surplus, int64(0))
	}
	r.must(stop())
	r.equal(fmt.Sprint(r.worker.Health()), "the worker is not running")
}

// No lease ends in this test, so a job that a pause has lost never runs.
func testRapidPauses(r *rig) {
	if testing.Short() && r.options.Source != worker.JobStream {
		r.Skip("it takes long")
	}
	const jobs = 100
	var handled atomic.Int32
	r.worker.Handle(r.Name(), func(context.Context, *worker.Job) (any, error) {
		time.Sleep(time.Millisecond)
		return handled.Add(1), nil
	}, worker.WithLease(time.Hour))
	run(r.T, r.worker)
	for round := range jobs / 5 {
		_, err := r.client.EnqueueAll(r.ctx, slices.Repeat([]millrace.EnqueueRequest{{Type: r.Name()}}, 5))
		r.must(errors.Join(err, r.worker.Pause()))
		time.Sleep(time.Duration(round) * time.Millisecond)
		r.must(r.worker.Resume())
	}
	until(r.T, "all jobs", func() bool { return r.worker.Metrics().Types[r.Name()].Settled["completed"] == jobs })
	r.equal([]int{int(handled.Load()), r.count("worker-subscription-refused")}, []int{jobs, 0})
}

func testBreaker(r *rig) {
	var calls atomic.Int32
	breaker := worker.CircuitBreaker{Volume: 2, OpenFor: 300 * time.Millisecond, OnChange: func(_ string, state worker.CircuitState) {
		fmt.Fprintf(r, "<%s after %d>", state, calls.Load())
	}}
	r.worker.Handle(r.Name(), func(context.Context, *worker.Job) (any, error) {
		if calls.Add(1) <= 3 {
			return nil, errDeclined
		}
		return nil, nil
	}, worker.WithCircuitBreaker(breaker))
	run(r.T, r.worker)
	for range 2 {
		r.equal(errors.As(r.awaitEnd(r.enqueue(r.Name(), 1)), new(*millrace.ResultError)), true)
	}
	failures := 0
	for _, key := range []int64{r.enqueue(r.Name(), 1), r.enqueue(r.Name(), 1), r.enqueue(r.Name(), 1), r.enqueue(r.Name(), 1)} {
		if r.awaitEnd(key) != nil {
			failures++
		}
	}
	r.equal(failures, 1)
	for _, change := range []string{"<open after 2>", "<half-open after 2>", "<open after 3>", "<half-open after 3>", "<closed after 4>"} {
		r.equal(r.count(change), 1)
	}
}

func testBreakerWithHangingTrial(r *rig) {
	var calls atomic.Int32
	release := make(chan struct{})
	r.worker.Handle(r.Name(), func(context.Context, *worker.Job) (any, error) {
		switch calls.Add(1) {
		case 1:
			return nil, errDeclined
		case 2:
			<-release
		}
		return nil, nil
	}, worker.WithCircuitBreaker(worker.CircuitBreaker{Volume: 1, OpenFor: 50 * time.Millisecond}))
	run(r.T, r.worker)
	defer close(release)
	r.equal(r.awaitEnd(r.enqueue(r.Name(), 1)) != nil, true)
	until(r.T, "the open circuit", func() bool { return r.count("worker-circuit-open") == 1 })
	r.enqueue(r.Name(), 1)
	until(r.T, "the trial", func() bool { return calls.Load() == 2 })
	r.must(r.awaitEnd(r.enqueue(r.Name(), 1)))
}

func testBreakerWithBadJobs(r *rig) {
	breaker := worker.CircuitBreaker{Volume: 2, OpenFor: 200 * time.Millisecond, OnChange: func(_ string, state worker.CircuitState) {
		fmt.Fprintf(r, "<%s>", state)
	}}
	r.worker.Handle(r.Name(), func(_ context.Context, job *worker.Job) (any, error) {
		var input struct{ Kind string }
		r.must(job.Decode(&input))
		fmt.Fprintf(r, "<%s>", input.Kind)
		return nil, map[string]error{"permanent": worker.Permanent(errDeclined), "bad": errDeclined}[input.Kind]
	}, worker.WithCircuitBreaker(breaker))
	run(r.T, r.worker)
	enqueueTwo := func(kind string, attempts int32) {
		options := millrace.JobOptions{Attempts: attempts, Backoff: millrace.Backoff{From: time.Millisecond, To: time.Millisecond}}
		for range 2 {
			_, err := r.client.Enqueue(r.ctx, millrace.EnqueueRequest{Type: r.Name(), Variables: map[string]string{"Kind": kind}, Options: options})
			r.must(err)
		}
	}
	failures := func() int { return int(r.worker.Metrics().Types[r.Name()].Settled["failed"]) }
	enqueueTwo("permanent", 1)
	until(r.T, "the permanent failures", func() bool { return failures() == 2 })
	r.equal(r.count("<open>"), 0)
	enqueueTwo("bad", 50)
	until(r.T, "a failed trial", func() bool { return r.count("<open>") >= 2 })
	enqueueTwo("good", 1)
	until(r.T, "the end of the bad jobs", func() bool { return failures() == 102 })
	r.equal([]int{r.count("<bad>"), r.count("<good>"), r.count("<closed>")}, []int{100, 2, 1})
	r.equal(r.count("<open>") < 50, true)
}

func testOnFailure(r *rig) {
	r.options.OnFailure = func(_ context.Context, job *worker.Job, failure worker.FailedAttempt) {
		fmt.Fprintf(r, "<%d %v %v>", job.Attempt(), errors.Is(failure.Err, errDeclined), failure.Final)
		panic("in the hook")
	}
	r.worker = worker.New(r.client, r.options)
	key := r.start(func(context.Context, *worker.Job) (any, error) { return nil, errDeclined })
	r.equal(errors.As(r.await(key, nil), new(*millrace.ResultError)), true)
	r.must(r.stop())
	r.equal([]int{r.count("<1 true false>"), r.count("<2 true false>"), r.count("<3 true true>"), r.count("worker-on-failure")}, []int{1, 1, 1, 3})
}

func testOnFailureAfterPanic(r *rig) {
	thrown := worker.Permanent(errDeclined)
	r.options.OnFailure = func(_ context.Context, _ *worker.Job, failure worker.FailedAttempt) {
		var panicked *worker.PanicError
		fmt.Fprintf(r, "<%v>", errors.As(failure.Err, &panicked) && panicked.Value == thrown)
	}
	r.worker = worker.New(r.client, r.options)
	r.expectIncident(r.start(func(context.Context, *worker.Job) (any, error) { panic(thrown) }), "panic: ")
	until(r.T, "three attempts", func() bool { return r.count("<true>") == 3 })
}

func testLater(r *rig) {
	var jobKey atomic.Int64
	key := r.start(func(_ context.Context, job *worker.Job) (any, error) {
		jobKey.Store(job.Key)
		return nil, worker.ErrCompleteLater
	})
	until(r.T, "a free slot", func() bool {
		figures := r.worker.Metrics().Types[r.Name()]
		return figures.Settled["later"] == 1 && figures.Held == 0
	})
	refusal := r.client.CompleteJob(r.ctx, jobKey.Load(), []int{7})
	r.equal(errors.Is(refusal, millrace.InvalidArgument) && strings.Contains(refusal.Error(), "JobDefinition.Complete"), true)
	list := millrace.JobDefinition[order, []int]{Type: r.Name()}
	r.must(list.Complete(r.ctx, r.client, jobKey.Load(), []int{7}))
	result, err := list.Result(r.ctx, r.client, key)
	r.equal([]any{result, err}, []any{[]int{7}, nil})
}

func testPlainResults(r *rig) {
	list := millrace.JobDefinition[order, []int]{Type: "list"}
	worker.HandleJob(r.worker, list, func(_ context.Context, _ *worker.Job, input order) ([]int, error) {
		return append([]int(nil), make([]int, int(input.Total))...), nil
	})
	key := r.start(func(ctx context.Context, _ *worker.Job) (any, error) {
		lists, err := worker.CallAll(ctx, "lists", list, []order{{0}, {2}}, worker.CallAllOptions{})
		return fmt.Sprint(lists), err
	})
	var text string
	var whole any
	r.must(errors.Join(r.client.Result(r.ctx, key, &text), r.client.Result(r.ctx, key, &whole)))
	r.equal([]any{text, whole}, []any{"[{[] <nil>} {[0 0] <nil>}]", text})
	r.equal(errors.Is(r.client.Result(r.ctx, key, new(int)), millrace.MalformedAnswer), true)
}

func testRunOptions(r *rig) {
	r.worker.Handle(r.Name(), func(_ context.Context, job *worker.Job) (any, error) {
		own, _ := job.Run()
		return is(fmt.Sprint(own.ID, own.Tags, own.Attempts, own.EnqueuedAt.IsZero())), nil
	})
	run(r.T, r.worker)
	request := millrace.EnqueueRequest{Type: r.Name(), ID: "a", At: time.Now().Add(1000 * time.Hour), Queue: "slow"}
	first, err := r.client.Enqueue(r.ctx, request)
	r.must(err)
	for rule, want := range map[millrace.IfExists]error{millrace.IfExistsFail: millrace.AlreadyExists, "drop": millrace.InvalidArgument} {
		request.IfExists = rule
		_, err = r.client.Enqueue(r.ctx, request)
		r.equal(errors.Is(err, want), true)
	}
	request.IfExists, request.At, request.Tags = millrace.IfExistsReplace, time.Time{}, &millrace.Tags{"eu"}
	second, err := r.client.Enqueue(r.ctx, request)
	r.must(err)
	r.expectResult(second.Key, "a[eu] 20 false")
	r.equal(r.client.Result(r.ctx, first.Key, nil), error(&millrace.ResultError{Key: first.Key}))
}
