package worker_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"millrace.dev/clients/go/millrace"
	"millrace.dev/clients/go/millracepb"
	"millrace.dev/clients/go/worker"
)

var (
	errUnavailable = status.Error(codes.Unavailable, "the answer is lost")
	errDeclined    = errors.New("declined")
)

var stepTests = map[string]func(*rig){
	"replay": testReplay, "parallel": testParallel, "race": testRace, "race-with-wait": testRaceWithWait,
	"caught-parking": testCaughtParking, "messages": testMessages, "calls": testCalls,
	"caught-failure": testCaughtFailure, "uncaught-failure": testUncaughtFailure, "tries": testTries, "lost-answer": testLostAnswer,
	"drain": testDrainBetweenSteps, "race-with-group": testRaceWithGroup,
	"race-won-by-group": testRaceWonByGroup, "large-calls": testLargeCalls,
}

func (r *rig) publish(name string) error {
	_, err := r.client.PublishMessage(r.ctx, millrace.PublishMessageRequest{Name: name, CorrelationKey: r.Name(), Variables: order{Total: 7}})
	return err
}

func sleeping(name string, duration time.Duration) func(context.Context) error {
	return func(ctx context.Context) error { return worker.Sleep(ctx, name, duration) }
}

func testReplay(r *rig) {
	key := r.start(func(ctx context.Context, job *worker.Job) (any, error) {
		fmt.Fprint(r, "<run>")
		value, err := worker.Step(ctx, "time", func(context.Context, string) (any, error) { return time.Unix(0, 0).UTC(), nil })
		fmt.Fprintf(r, "<%T>", value)
		for index := 0; index < 20 && err == nil; index++ {
			err = r.step(ctx, worker.Key("loop", index), nil)
		}
		if err != nil {
			return nil, err
		}
		return is(job.Attempt()), worker.Sleep(ctx, "nap", time.Hour)
	})
	until(r.T, "a free slot", func() bool { return r.parks.Load() == 1 && r.worker.Metrics().Held == 0 })
	r.wake(1, time.Hour)
	r.expectResult(key, "1")
	r.equal([]int{r.count("<run>"), r.count("<string>"), r.count("<loop["), r.count(":loop[19]:1]"), r.count("worker-")}, []int{2, 2, 20, 1, 0})
}

func testParallel(r *rig) {
	sent := make(chan struct{})
	var once sync.Once
	r.tap = func(request any, send func() error) error {
		// The step lasts until the worker asks for the sleep again, or wrongly parks the job.
		if write, isWrite := request.(*millracepb.WriteJournalRequest); isWrite && (len(write.Entries) == 0 || write.Park) {
			defer once.Do(func() { close(sent) })
		}
		return send()
	}
	key := r.start(func(ctx context.Context, _ *worker.Job) (any, error) {
		return is("both"), worker.All(ctx, sleeping("nap", time.Hour), func(ctx context.Context) error {
			_, err := worker.Step(ctx, "slow", func(ctx context.Context, _ string) (any, error) {
				fmt.Fprint(r, "<slow>")
				<-sent
				return nil, ctx.Err()
			})
			return err
		})
	})
	r.wake(1, time.Hour)
	r.expectResult(key, "both")
	r.equal(r.count("<slow>"), 1)
}

func testRace(r *rig) {
	key := r.start(func(ctx context.Context, _ *worker.Job) (any, error) {
		winner, err := worker.Race(ctx, sleeping("late", 2*time.Hour), sleeping("soon", time.Hour))
		if err != nil {
			return nil, err
		}
		fmt.Fprintf(r, "<%d>", winner)
		return is(winner), worker.Sleep(ctx, "nap", 3*time.Hour)
	})
	r.wake(1, time.Hour)
	r.wake(2, 3*time.Hour)
	r.expectResult(key, "1")
	r.equal(r.count("<0>"), 0)
}

// sleepingTwice is a branch with two inner ones.
func sleepingTwice(duration time.Duration) func(context.Context) error {
	return func(ctx context.Context) error {
		return worker.All(ctx, sleeping("left", duration), sleeping("right", duration))
	}
}

func testRaceWonByGroup(r *rig) {
	key := r.start(func(ctx context.Context, _ *worker.Job) (any, error) {
		winner, err := worker.Race(ctx, sleepingTwice(time.Hour), sleeping("last", 2*time.Hour))
		return is(winner), err
	})
	r.wake(1, 2*time.Hour)
	r.expectResult(key, "0")
}

func testRaceWithGroup(r *rig) {
	key := r.start(func(ctx context.Context, _ *worker.Job) (any, error) {
		winner, err := worker.Race(ctx, sleeping("late", 2*time.Hour), sleepingTwice(9*time.Hour), sleeping("last", time.Hour))
		return is(winner), err
	})
	r.wake(1, 2*time.Hour)
	r.expectResult(key, "2")
}

func testRaceWithWait(r *rig) {
	key := r.start(func(ctx context.Context, _ *worker.Job) (any, error) {
		winner, err := worker.Race(ctx, func(ctx context.Context) error {
			_, err := worker.Step(ctx, "ask", func(ctx context.Context, _ string) (any, error) {
				// Without a time to live, only a confirmed wait gets it.
				err := r.publish("answer")
				<-ctx.Done()
				return nil, err
			})
			return err
		}, func(ctx context.Context) error {
			_, _, err := worker.WaitFor[order](ctx, "answer", worker.Wait{CorrelationKey: r.Name()})
			return err
		})
		return is(winner), err
	})
	r.expectResult(key, "1")
}

func testCaughtParking(r *rig) {
	key := r.start(func(ctx context.Context, _ *worker.Job) (any, error) {
		if worker.Sleep(ctx, "nap", time.Hour) != nil {
			_ = r.step(context.WithoutCancel(ctx), "undo", nil)
			return is("undone"), nil
		}
		return is("slept"), nil
	})
	r.wake(1, time.Hour)
	r.expectResult(key, "slept")
	r.equal([]int{r.count("<undo>"), r.count("worker-park-caught")}, []int{0, 1})
}

func testMessages(r *rig) {
	_, err := r.client.PublishMessage(r.ctx, millrace.PublishMessageRequest{Name: "paid", CorrelationKey: r.Name(), TimeToLive: time.Hour, Variables: order{Total: 3}})
	r.must(err)
	key := r.start(func(ctx context.Context, _ *worker.Job) (any, error) {
		var all []any
		for index := range 3 {
			message, arrived, err := worker.WaitFor[order](ctx, worker.Key("wait", index), worker.Wait{Message: "paid", CorrelationKey: r.Name(), Timeout: time.Hour})
			if err != nil {
				fmt.Fprintf(r, "<parked %d>", index)
				return nil, err
			}
			all = append(all, message.Total, arrived)
		}
		return is(all), nil
	})
	until(r.T, "the second wait", func() bool { return r.count("<parked 1>") > 0 })
	r.must(r.publish("paid"))
	until(r.T, "the third wait", func() bool { return r.count("<parked 2>") > 0 })
	r.broker.Advance(time.Hour)
	r.expectResult(key, "[3 true 7 true 0 false]")
}

func testCalls(r *rig) {
	card := millrace.JobDefinition[order, receipt]{Type: "charge-card"}
	worker.HandleJob(r.worker, card, charge)
	key := r.start(func(ctx context.Context, _ *worker.Job) (any, error) {
		job, err := worker.Call(ctx, "job", card, order{Total: 5})
		if err != nil {
			return nil, err
		}
		process, err := worker.CallProcess[receipt](ctx, "process", "order", order{Total: 6})
		if err != nil {
			return nil, err
		}
		var refused *worker.BPMNError
		if _, err := worker.Call(ctx, "large", card, order{Total: 5000}); !errors.As(err, &refused) {
			return nil, err
		}
		return is([]any{job.Charged, process.Charged, refused.Code}), nil
	})
	r.expectResult(key, "[5 6 CARD_REFUSED]")
}

func testLargeCalls(r *rig) {
	type text struct{ Text string }
	measure := millrace.JobDefinition[text, receipt]{Type: "measure"}
	worker.HandleJob(r.worker, measure, func(_ context.Context, _ *worker.Job, _ text) (receipt, error) {
		return receipt{Charged: 1}, nil
	})
	key := r.start(func(ctx context.Context, _ *worker.Job) (any, error) {
		branches := make([]func(context.Context) error, 12)
		for index := range branches {
			branches[index] = func(ctx context.Context) error {
				_, err := worker.Call(ctx, worker.Key("part", index), measure, text{strings.Repeat("x", 450_000)})
				return err
			}
		}
		return is("all"), worker.All(ctx, branches...)
	})
	r.expectResult(key, "all")
}

func testCaughtFailure(r *rig) {
	key := r.start(func(ctx context.Context, job *worker.Job) (any, error) {
		err := r.step(ctx, "charge", fmt.Errorf("card: %w", &millrace.Error{Code: millrace.Aborted}), worker.StepAttempts(1))
		var failed *worker.StepError
		if !errors.As(err, &failed) {
			return nil, err
		}
		fmt.Fprintf(r, "<%d %s %v>", job.Attempt(), failed.Code, errors.Is(err, millrace.Aborted))
		if err := errors.Join(r.step(ctx, "undo", nil), worker.Sleep(ctx, "nap", time.Hour)); err != nil {
			return nil, err
		}
		return nil, err
	})
	r.wake(1, time.Hour)
	r.expectIncident(key, `step "charge" failed: card`)
	r.equal([]int{r.count("<charge>"), r.count("<undo>"), r.count("<1 ABORTED false>"), r.count("<2 ")}, []int{1, 1, 2, 0})
}

func testUncaughtFailure(r *rig) {
	var id atomic.Value
	key := r.start(func(ctx context.Context, job *worker.Job) (any, error) {
		id.Store(job.ID())
		if err := r.step(ctx, "first", nil); err != nil {
			return nil, err
		}
		return nil, r.step(ctx, "second", errDeclined)
	})
	r.expectIncident(key, "declined")
	r.equal([]int{r.count("<first>"), r.count(fmt.Sprintf("<second>[%s:second:1]", id.Load()))}, []int{1, 3})
}

func testTries(r *rig) {
	key := r.start(func(ctx context.Context, _ *worker.Job) (any, error) {
		err := r.step(ctx, "flaky", errDeclined, worker.StepAttempts(3), worker.StepBackoff(time.Hour, 24*time.Hour))
		if failed := (*worker.StepError)(nil); errors.As(err, &failed) {
			return is(failed.Type), nil
		}
		return nil, err
	})
	r.wake(1, time.Hour)
	r.wake(2, 2*time.Hour)
	r.expectResult(key, "Error")
	r.equal(r.count(":flaky:1]"), 3)
}

func testLostAnswer(r *rig) {
	var writes atomic.Int32
	r.tap = func(request any, send func() error) error {
		err := send()
		if _, isWrite := request.(*millracepb.WriteJournalRequest); isWrite && writes.Add(1) == 1 {
			return errUnavailable
		}
		return err
	}
	r.expectResult(r.start(func(ctx context.Context, job *worker.Job) (any, error) {
		return is(job.Attempt()), r.step(ctx, "once", nil)
	}), "1")
	r.equal([]int{r.count("<once>"), int(writes.Load())}, []int{1, 2})
}

func testDrainBetweenSteps(r *rig) {
	var isResumed atomic.Bool
	handler := func(ctx context.Context, job *worker.Job) (any, error) {
		for index := 0; !isResumed.Load() || index < r.count("<next["); index++ {
			if err := r.step(ctx, worker.Key("next", index), nil); err != nil {
				return nil, err
			}
		}
		return is(job.Attempt()), nil
	}
	key := r.start(handler)
	until(r.T, "steps", func() bool { return r.count("<next[") > 1 })
	r.must(r.stop())
	isResumed.Store(true)
	next := newRig(r.T, r.broker)
	next.worker.Handle(r.Name(), handler)
	run(r.T, next.worker)
	next.expectResult(key, "1")
	r.equal([]int{r.count("<next[0]>"), r.count("worker-handler-abandoned")}, []int{1, 0})
}

// misuseTests have handlers that ignore their errors, and get an incident all the same.
func misuseTests() map[string]func(*rig) {
	returning := func(ctx context.Context, value any) {
		_, _ = worker.Step(ctx, "held", func(context.Context, string) (any, error) { return value, nil })
	}
	tests := map[string]func(*rig){}
	for text, misuse := range map[string]func(context.Context){
		"inside a step": func(ctx context.Context) {
			_, _ = worker.Step(ctx, "outer", func(context.Context, string) (any, error) { return nil, worker.Sleep(ctx, "inner", 0) })
		},
		"cannot be stored":    func(ctx context.Context) { returning(ctx, make(chan int)) },
		"2097152 bytes":       func(ctx context.Context) { returning(ctx, strings.Repeat("x", 2<<20)) },
		"1 to 256 characters": func(ctx context.Context) { _ = worker.Sleep(ctx, "", 0) },
	} {
		tests[text] = func(r *rig) {
			r.expectIncident(r.start(func(ctx context.Context, job *worker.Job) (any, error) {
				fmt.Fprint(r, "<run>")
				misuse(ctx)
				return nil, nil
			}), text)
			r.equal(r.count("<run>"), 1)
		}
	}
	return tests
}
