// The rules of steps in the forms that only Go has. test/conformance/languages/steps has the others.

package worker_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"millrace.dev/clients/go/millrace"
	"millrace.dev/clients/go/worker"
)

var stepRuleTests = map[string]func(*rig){
	"race-of-functions": testRaceOfFunctions, "pool": testPool, "panic": testPanicIsATry, "checkpoint": testCheckpointOfATry, "rollback": testRollback,
	"cancellation": testAllAtACancellation, "refusals": testRefusedForms, "retry-loop": testRetryLoop, "lost-field": testLostField,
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

func (r *rig) panickingOnce(ctx context.Context) error {
	_, err := worker.Step(ctx, "risky", func(context.Context, string) (any, error) {
		if fmt.Fprint(r, "<risky>"); r.count("<risky>") == 1 {
			panic("broken")
		}
		return nil, nil
	})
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

func (r *rig) stepping(name string, err error) func(context.Context) error {
	return func(ctx context.Context) error { return r.step(ctx, name, err) }
}

func testRaceOfFunctions(r *rig) {
	key := r.start(func(ctx context.Context, _ *worker.Job) (any, error) {
		var notes []string
		winner, err := worker.Race(ctx, func(ctx context.Context) error {
			defer func() { notes = append(notes, "lost") }()
			return r.hangingOnce(ctx, func() {})
		}, worker.Single(receiving("late")), func(ctx context.Context) error {
			return errors.Join(receiving("stop")(ctx), r.step(ctx, "tidy", nil))
		})
		if err != nil {
			return nil, err
		}
		return is(fmt.Sprint(winner, notes)), receiving("late")(ctx)
	})
	r.awaitNote("<hang>")
	r.post(key, "stop")
	r.wake(1, 0)
	r.post(key, "late")
	r.expectResult(key, "2 [lost]")
	r.equal([]int{r.count("<hang>"), r.count("<tidy>")}, []int{1, 1})
}

// The branches share variables without a lock, and each replay gives them the same items.
func testPool(r *rig) {
	key := r.start(func(ctx context.Context, _ *worker.Job) (any, error) {
		next, order := 0, ""
		drain := func(ctx context.Context) (err error) {
			for next < 12 && err == nil {
				item := next
				next++
				err = r.step(ctx, worker.Key("pay", item), nil)
				order += fmt.Sprint(item, " ")
			}
			return err
		}
		if err := worker.All(ctx, drain, drain, drain); err != nil {
			return nil, err
		}
		first, err := worker.Step(ctx, "order", func(context.Context, string) (string, error) { return order, nil })
		return is(first == order), errors.Join(err, worker.Sleep(ctx, "nap", time.Hour))
	})
	r.wake(1, time.Hour)
	r.expectResult(key, "true")
	r.equal(r.count("<pay["), 12)
}

func testPanicIsATry(r *rig) {
	r.expectResult(r.start(func(ctx context.Context, job *worker.Job) (any, error) {
		return is(job.Attempt()), r.panickingOnce(ctx)
	}), "1")
	r.equal([]int{r.count("<risky>"), r.count("worker-step-retried")}, []int{2, 1})
}

// With so many entries the handler may stay in its worker between two tries.
func testCheckpointOfATry(r *rig) {
	r.expectResult(r.start(func(ctx context.Context, job *worker.Job) (_ any, err error) {
		for index := range 16 {
			err = errors.Join(err, r.step(ctx, worker.Key("fill", index), nil))
		}
		if err != nil {
			return nil, err
		}
		return worker.Step(ctx, "copy", func(context.Context, string) (values, error) {
			var saved struct{ Page int }
			if err := job.Decode(&saved); err != nil || saved.Page == 2 {
				return is(saved.Page), err
			}
			return nil, errors.Join(job.Progress(values{"Page": saved.Page + 1}), errDeclined)
		}, worker.StepAttempts(3), worker.StepBackoff(time.Nanosecond, time.Nanosecond))
	}), "2")
}

func testAllAtACancellation(r *rig) {
	aborted, abort := context.WithCancel(r.ctx)
	defer abort()
	key := r.start(func(ctx context.Context, _ *worker.Job) (any, error) {
		return nil, worker.All(ctx, r.hold, func(ctx context.Context) error {
			return r.hangingOnce(ctx, func() {})
		}, func(ctx context.Context) error {
			_, err := worker.Step(ctx, "watch", func(ctx context.Context, _ string) (string, error) {
				defer abort()
				fmt.Fprint(r, "<watch>")
				<-ctx.Done()
				return "half", nil
			})
			return err
		}, func(ctx context.Context) error {
			_, err := worker.Step(ctx, "book", func(ctx context.Context, _ string) (string, error) {
				fmt.Fprint(r, "<book>")
				<-aborted.Done()
				return "", ctx.Err()
			}, r.undo("book", nil))
			return err
		})
	})
	for _, note := range []string{"<hold>", "<hang>", "<watch>", "<book>"} {
		r.awaitNote(note)
	}
	r.cancelRun(key)
	r.expectCanceled(key)
	r.equal([]int{r.count("<undo hold>"), r.count("<undo book>")}, []int{1, 1})
}

func testRollback(r *rig) {
	release := func(isPatched bool, steps ...string) worker.Handler {
		return func(ctx context.Context, _ *worker.Job) (_ any, err error) {
			if isPatched {
				_, err = worker.Patched(ctx, "prepay")
			}
			for _, name := range steps {
				err = errors.Join(err, r.step(ctx, name, nil))
			}
			return is("done"), errors.Join(err, receiving("go")(ctx), r.step(ctx, "ship", nil))
		}
	}
	var isRolledBack atomic.Bool
	key := r.start(func(ctx context.Context, job *worker.Job) (any, error) {
		return release(!isRolledBack.Load(), "pay")(ctx, job)
	})
	r.wake(1, 0)
	for problem, handler := range map[string]worker.Handler{
		"": release(true, "pay"), `the patch "prepay"`: release(false, "pay"), `the step "pay"`: release(true),
		`the wait "receive:go"`: release(true, "pay", "fee"),
	} {
		var report worker.ReplayReport
		until(r.T, "the run in the history", func() (isListed bool) {
			var err error
			report, err = worker.CheckReplay(r.ctx, r.client, r.Name(), handler)
			r.must(err)
			return report.Checked == 1
		})
		if text := fmt.Sprint(report.Departures); !strings.Contains(text, problem) || (problem == "") != (text == "[]") {
			r.Errorf("expected a departure with %q, but got %s", problem, text)
		}
	}
	isRolledBack.Store(true)
	r.post(key, "go")
	r.awaitNote("worker-run-handed-back")
	r.equal(r.count("<ship>"), 0)
	isRolledBack.Store(false)
	r.expectResult(key, "done")
	r.equal([]int{r.count("<pay>"), r.count("<fee>"), r.count("<ship>")}, []int{1, 0, 1})
}

func testRefusedForms(r *rig) {
	inside := func(call func(context.Context) error) func(context.Context) error {
		return func(ctx context.Context) error {
			_, err := worker.Step(ctx, "outer", func(context.Context, string) (any, error) { _ = call(ctx); return nil, nil })
			return err
		}
	}
	never := r.stepping("never", nil)
	forms := []struct {
		remedy string
		call   func(context.Context) error
	}{
		{"worker.All", func(ctx context.Context) error { return group(ctx, never) }},
		{"out of the step", inside(never)},
		{"out of the step", inside(func(ctx context.Context) error { return worker.DeprecatePatch(ctx, "fee") })},
		{"worker.StepTimeout", func(ctx context.Context) error {
			ctx, cancel := context.WithTimeout(ctx, time.Hour)
			defer cancel()
			return never(ctx)
		}},
		{"worker.Single", func(ctx context.Context) error {
			_, err := worker.Race(ctx, worker.Single(func(ctx context.Context) error { return errors.Join(r.step(ctx, "one", nil), never(ctx)) }))
			return err
		}},
		{"abandoned", func(ctx context.Context) error {
			_ = worker.All(ctx, receiving("go"), r.stepping("pay", worker.Permanent(errDeclined)))
			return receiving("go")(ctx)
		}},
	}
	r.worker.Handle(r.Name(), worker.Typed(func(ctx context.Context, _ *worker.Job, form struct{ Index int }) (any, error) {
		// The handler cannot pass over a refusal.
		_ = errors.Join(r.hold(ctx), forms[form.Index].call(ctx))
		return nil, nil
	}))
	run(r.T, r.worker)
	for index, form := range forms {
		options := millrace.JobOptions{OnExhausted: millrace.ExhaustedFail}
		job, err := r.client.Enqueue(r.ctx, millrace.EnqueueRequest{Type: r.Name(), Variables: values{"Index": index}, Options: options})
		r.must(err)
		r.expectIncident(job.Key, form.remedy)
	}
	r.equal([]int{r.count("<never>"), r.count("<undo")}, []int{0, 0})
}

func testRetryLoop(r *rig) {
	r.expectIncident(r.start(func(ctx context.Context, _ *worker.Job) (_ any, err error) {
		for range 3 {
			err = r.step(ctx, "charge", errDeclined, worker.StepAttempts(1))
		}
		fmt.Fprintf(r, "<%v>", worker.Interrupted(err))
		return nil, err
	}), "it repeats")
	r.equal([]int{r.count("<charge>"), r.count("<true>")}, []int{1, 1})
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
