//go:build go1.25

package worker_test

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"sync"
	"sync/atomic"
	"time"

	"millrace.dev/clients/go/millrace"
	"millrace.dev/clients/go/millracepb"
	"millrace.dev/clients/go/worker"
)

// habitTests have handlers that use steps as Go programs use any function.
var habitTests = map[string]func(*rig){
	"map-loop": testMapLoop, "retry-loop": testRetryLoop, "deferred-step": testDeferredStep, "compensation": testCompensation,
	"recovered-panic": testRecoveredPanic, "passing-panic": testPassingPanic, "cause": testCause, "lost-field": testLostField,
	"cancelled-step": testCancelledStep, "cancelled-sibling": testCancelledSibling, "cancelled-look-up": testCancelledLookUp,
	"deadline": testDeadline, "deadline-of-run": testDeadlineOfRun, "strict-deadline": testStrictDeadline, "timer": testTimerBesideWait,
	"pool": testPoolInAnotherOrder, "shared-context": testSharedContext, "late-goroutine": testLateGoroutine,
	"unseen-goroutine": testUnseenGoroutine,
}

func (r *rig) beStrict() {
	r.options.StrictSteps = true
	r.worker = worker.New(r.client, r.options)
}

// failingOnce makes a step that fails when its code runs first.
func (r *rig) failingOnce(ctx context.Context, name string) error {
	if r.count("<"+name+">") == 0 {
		return r.step(ctx, name, errDeclined)
	}
	return r.step(ctx, name, nil)
}

// hangingOnce makes a step that calls begun and lasts until its context ends, when its code runs first.
func (r *rig) hangingOnce(ctx context.Context, begun func()) error {
	_, err := worker.Step(ctx, "hang", func(ctx context.Context, _ string) (any, error) {
		if fmt.Fprint(r, "<hang>"); r.count("<hang>") == 1 {
			begun()
			<-ctx.Done()
		}
		return nil, ctx.Err()
	})
	return err
}

func (r *rig) wait(ctx context.Context, timeout time.Duration) error {
	_, _, err := worker.WaitFor[order](ctx, "reply", worker.Wait{CorrelationKey: r.Name(), Timeout: timeout})
	return err
}

// group does what errgroup.WithContext does.
func group(ctx context.Context, branches ...func(context.Context) error) (first error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var all sync.WaitGroup
	var once sync.Once
	for _, branch := range branches {
		all.Go(func() {
			if err := branch(ctx); err != nil {
				once.Do(func() { first = err; cancel(err) })
			}
		})
	}
	all.Wait()
	return first
}

// expectFallback expects that a handler which has fallen back does so in its replay, too.
func (r *rig) expectFallback(fails func(context.Context) bool, whileParked func()) {
	key := r.start(func(ctx context.Context, _ *worker.Job) (any, error) {
		if !fails(ctx) {
			return is("primary"), nil
		}
		return is("fallback"), errors.Join(r.step(ctx, "fallback", nil), worker.Sleep(ctx, "nap", time.Hour))
	})
	until(r.T, "a parked job", func() bool { return r.parks.Load() > 0 })
	whileParked()
	r.wake(1, time.Hour)
	r.expectResult(key, "fallback")
}

func testMapLoop(r *rig) {
	r.beStrict()
	r.expectResult(r.start(func(ctx context.Context, job *worker.Job) (any, error) {
		for seller := range map[int]bool{1: true, 2: true, 3: true, 4: true, 5: true, 6: true} {
			if r.count("<pay[") == 3 && job.Attempt() == 1 {
				return nil, errDeclined
			}
			if err := r.step(ctx, worker.Key("pay", seller), nil); err != nil {
				return nil, err
			}
		}
		return is("paid"), nil
	}), "paid")
	for seller := 1; seller <= 6; seller++ {
		r.equal(r.count(fmt.Sprintf(":pay[%d]:1]", seller)), 1)
	}
}

func testPoolInAnotherOrder(r *rig) {
	r.beStrict()
	r.expectResult(r.start(func(ctx context.Context, job *worker.Job) (any, error) {
		if job.Attempt() == 1 {
			return nil, errors.Join(r.step(ctx, worker.Key("reserve", "a"), nil), errDeclined)
		}
		return is("paid"), group(ctx, func(ctx context.Context) (err error) {
			for _, item := range []string{"b", "a"} {
				err = errors.Join(err, r.step(ctx, worker.Key("reserve", item), nil), r.step(ctx, worker.Key("pay", item), nil))
			}
			return err
		})
	}), "paid")
	r.equal([]int{r.count("<reserve["), r.count("<pay[")}, []int{2, 2})
}

func testRetryLoop(r *rig) {
	r.beStrict()
	r.expectIncident(r.start(func(ctx context.Context, _ *worker.Job) (_ any, err error) {
		for range 3 {
			err = r.step(ctx, "charge", errDeclined)
		}
		fmt.Fprintf(r, "<%v>", worker.Interrupted(err))
		return nil, err
	}), "without a key")
	r.equal([]int{r.count("<charge>"), r.count("<true>")}, []int{1, 1})
}

func testDeferredStep(r *rig) {
	key := r.start(func(ctx context.Context, _ *worker.Job) (any, error) {
		defer func() { _ = r.step(ctx, "audit", nil) }()
		return is("done"), r.failingOnce(ctx, "upload")
	})
	r.expectIncident(key, "A retry runs the step again")
	_, err := millracepb.NewRunsClient(r.client.Conn()).RetryRun(r.ctx, &millracepb.RetryRunRequest{Ref: &millracepb.RunRef{Key: key}})
	r.must(err)
	r.expectResult(key, "done")
	r.equal([]int{r.count(":upload:1]"), r.count("<audit>")}, []int{2, 1})
}

func testCompensation(r *rig) {
	r.beStrict()
	r.expectIncident(r.start(func(ctx context.Context, _ *worker.Job) (_ any, err error) {
		defer func() {
			if err != nil && !worker.Interrupted(err) {
				fmt.Fprint(r, "<release>")
			}
		}()
		return nil, errors.Join(r.step(ctx, "reserve", nil), r.failingOnce(ctx, "ship"))
	}), "worker.StepUndo")
	r.equal([]int{r.count("<release>"), r.count("<ship>")}, []int{1, 1})
}

func (r *rig) panickingOnce(ctx context.Context) error {
	_, err := worker.Step(ctx, "risky", func(context.Context, string) (any, error) {
		if fmt.Fprint(r, "<risky>"); r.count("<risky>") == 1 {
			panic("broken")
		}
		return nil, nil
	})
	return err
}

func testRecoveredPanic(r *rig) {
	r.expectFallback(func(ctx context.Context) (fails bool) {
		defer func() { fails = recover() == "broken" }()
		return r.panickingOnce(ctx) != nil
	}, func() {})
	r.equal(r.count("<risky>"), 1)
}

func testPassingPanic(r *rig) {
	r.expectResult(r.start(func(ctx context.Context, job *worker.Job) (any, error) {
		defer func() { _ = r.step(ctx, "audit", nil) }()
		return is(job.Attempt()), r.panickingOnce(ctx)
	}), "2")
	r.equal(r.count("panickingOnce.func1"), 1)
}

func testCause(r *rig) {
	key := r.start(func(ctx context.Context, _ *worker.Job) (any, error) {
		var failed *worker.StepError
		if err := r.step(ctx, "read", &fs.PathError{Op: "open", Err: fs.ErrNotExist}); !errors.As(err, &failed) {
			return nil, err
		}
		fmt.Fprintf(r, "<%v %v>", errors.Is(failed.Cause, fs.ErrNotExist), errors.Is(failed.Cause, fs.ErrClosed))
		branch := fmt.Sprint(errors.As(failed.Cause, new(*fs.PathError)))
		return nil, errors.Join(r.step(ctx, branch, nil), worker.Sleep(ctx, "nap", time.Hour))
	})
	r.wake(1, time.Hour)
	r.expectIncident(key, "decide by these")
	r.equal([]int{r.count("<true false>"), r.count("<true>"), r.count("<false>")}, []int{2, 1, 0})
}

func testLostField(r *rig) {
	type money struct {
		Currency string
		cents    int
	}
	r.expectIncident(r.start(func(ctx context.Context, _ *worker.Job) (any, error) {
		price, err := worker.Step(ctx, "price", func(context.Context, string) (money, error) { return money{"EUR", 1999}, nil })
		return is(price.cents), err
	}), "result.cents is not exported")
}

func testCancelledStep(r *rig) {
	r.expectFallback(func(ctx context.Context) bool {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		return errors.Is(r.hangingOnce(ctx, cancel), context.Canceled)
	}, func() {})
	r.equal(r.count("<hang>"), 1)
}

func testCancelledSibling(r *rig) {
	r.beStrict()
	begun := make(chan struct{})
	r.expectResult(r.start(func(ctx context.Context, job *worker.Job) (any, error) {
		defer func() { _ = r.step(ctx, "audit", nil) }()
		return is(job.Attempt()), group(ctx,
			func(ctx context.Context) error { return r.hangingOnce(ctx, func() { close(begun) }) },
			func(ctx context.Context) error { <-begun; return r.failingOnce(ctx, "upload") })
	}), "2")
	r.equal([]int{r.count("<hang>"), r.count("<upload>"), r.count("<audit>")}, []int{2, 2, 1})
}

func testCancelledLookUp(r *rig) {
	var hasRun atomic.Bool
	r.expectResult(r.start(func(ctx context.Context, _ *worker.Job) (any, error) {
		lookUp := make(chan error)
		go func() {
			if hasRun.Swap(true) {
				lookUp <- r.publish("reply")
				return
			}
			done := ctx.Done()
			lookUp <- nil
			<-done
			lookUp <- ctx.Err()
		}()
		if err := errors.Join(<-lookUp, r.wait(ctx, 24*time.Hour)); err != nil {
			return nil, errors.Join(err, <-lookUp)
		}
		return is("replied"), nil
	}), "replied")
}

func (r *rig) waitBriefly(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 500*time.Millisecond)
	defer cancel()
	return r.wait(ctx, 0)
}

func testDeadline(r *rig) {
	r.expectFallback(func(ctx context.Context) bool { return errors.Is(r.waitBriefly(ctx), context.DeadlineExceeded) },
		func() { r.must(r.publish("reply")) })
}

func testDeadlineOfRun(r *rig) {
	key := r.start(func(ctx context.Context, job *worker.Job) (any, error) { return is(job.Attempt()), r.waitBriefly(ctx) })
	r.broker.AwaitSleeping(key)
	r.must(r.publish("reply"))
	r.expectResult(key, "1")
	r.equal([]int{r.count("worker-deadline-ignored"), r.count("worker-")}, []int{1, 1})
}

func testStrictDeadline(r *rig) {
	r.beStrict()
	r.expectIncident(r.start(func(ctx context.Context, _ *worker.Job) (any, error) { return nil, r.waitBriefly(ctx) }), "Wait.Timeout")
}

func testTimerBesideWait(r *rig) {
	r.worker.Handle(r.Name(), func(ctx context.Context, _ *worker.Job) (any, error) {
		waited := make(chan error, 1)
		go func() { waited <- r.wait(ctx, 0) }()
		select {
		case err := <-waited:
			return nil, err
		case <-time.After(time.Hour):
			return nil, nil
		}
	}, worker.WithMax(1))
	run(r.T, r.worker)
	job, err := r.client.Enqueue(r.ctx, millrace.EnqueueRequest{Type: r.Name()})
	r.must(err)
	r.broker.AwaitSleeping(job.Key)
	r.equal(r.count("worker-park-unsure"), 1)
}

func testSharedContext(r *rig) {
	r.worker.Handle(r.Name(), worker.Typed(func(ctx context.Context, _ *worker.Job, input struct{ Shares bool }) (any, error) {
		if input.Shares {
			lookUp, cancel := context.WithCancel(ctx)
			defer cancel()
			go func() { <-lookUp.Done() }()
		}
		return nil, errors.Join(r.step(ctx, "a", nil), r.wait(ctx, 0))
	}))
	run(r.T, r.worker)
	for lines, shares := range []bool{false, true, true} {
		job, err := r.client.Enqueue(r.ctx, millrace.EnqueueRequest{Type: r.Name(), Variables: values{"shares": shares}})
		r.must(err)
		r.broker.AwaitSleeping(job.Key)
		r.equal([]int{r.count("worker-park-unsure"), r.count("level=WARN")}, []int{lines, 0})
	}
}

func testLateGoroutine(r *rig) {
	r.expectResult(r.start(func(ctx context.Context, _ *worker.Job) (any, error) {
		go func() {
			for r.parks.Load() == 0 && r.ctx.Err() == nil {
				time.Sleep(time.Millisecond)
			}
			_, _ = r.client.PublishMessage(ctx, millrace.PublishMessageRequest{Name: "reply", CorrelationKey: r.Name(), TimeToLive: time.Hour})
		}()
		return is("replied"), r.wait(ctx, 0)
	}), "replied")
}

func testUnseenGoroutine(r *rig) {
	r.tap = func(request any, send func() error) error {
		if report, isReport := request.(*millracepb.ReportProgressRequest); isReport {
			fmt.Fprintf(r, "<sent %s>", report.Lines[0].Message)
		}
		return send()
	}
	r.start(func(ctx context.Context, _ *worker.Job) (any, error) {
		defer time.AfterFunc(time.Hour, func() { _ = r.publish("reply") }).Stop()
		return nil, r.wait(ctx, 0)
	})
	_, err := r.client.Enqueue(r.ctx, millrace.EnqueueRequest{Type: r.Name()})
	r.must(err)
	until(r.T, "a line in each job", func() bool { return r.count(`<sent only a message ends the wait "reply"`) == 2 })
	r.equal([]int{r.count(`msg="only a message`), r.count("level=WARN")}, []int{1, 0})
}
