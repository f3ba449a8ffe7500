// Journals of format 0, with the entries that released workers have written.

package worker_test

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/metadata"
	"millrace.dev/clients/go/api"
	"millrace.dev/clients/go/gatewaypb"
	"millrace.dev/clients/go/millrace"
	"millrace.dev/clients/go/millracepb"
	"millrace.dev/clients/go/worker"
)

var oldJournalTests = map[string]func(*rig){
	"old-repeats": testOldRepeats, "old-unmarked": testOldUnmarkedFailures, "old-lost-attempts": testOldLostAttempts, "old-patches": testOldPatches,
	"old-rerun": testOldRerun, "old-removed": testOldRemovedStep, "old-added": testOldAddedStep, "old-order": testOldLoopInAnotherOrder,
	"old-race": testOldRace, "old-expiry": testOldExpiry, "old-digest": testOldDigest, "old-names": testOldNamesOfWaits,
	"old-single-try": testOldSingleTry, "old-rival": testOldFailureLosesToRival, "old-rethrown": testOldRethrownFailure,
	"old-panic": testOldPanicAndCancellation, "old-checkpoint": testOldCheckpoints, "old-undo": testOldUndo, "old-child": testOldChild,
	"old-check": testOldCheckReplay, "old-goroutines": testOldGoroutines, "old-restart": testOldRestart, "old-skipped": testOldSkippedRounds,
}

const retried, final = `{"retried":true}`, `{"retried":false}`

type entries = []*millracepb.NewEntry

func stored(name string, occurrence uint32, step *millracepb.StepEntry) *millracepb.NewEntry {
	return &millracepb.NewEntry{Name: name, Occurrence: occurrence, Kind: &millracepb.NewEntry_Step{Step: step}}
}

func done(name string, occurrence uint32) *millracepb.NewEntry {
	return stored(name, occurrence, &millracepb.StepEntry{Value: strconv.Quote(name)})
}

func failedTry(name string, occurrence uint32, kind, mark string) *millracepb.NewEntry {
	return stored(name, occurrence, &millracepb.StepEntry{Value: mark, Failure: &millracepb.EntryFailure{Type: kind, Message: "stored failure"}})
}

func slept(name string, occurrence uint32) *millracepb.NewEntry {
	sleep := &millracepb.SleepEntry{End: &millracepb.SleepEntry_DurationMs{}}
	return &millracepb.NewEntry{Name: name, Occurrence: occurrence, Kind: &millracepb.NewEntry_Sleep{Sleep: sleep}}
}

// resume enqueues a job, gives it a journal of format 0, and runs the worker.
func (r *rig) resume(journal entries, handler worker.Handler) int64 {
	r.Helper()
	key := r.enqueueOwn()
	gateway := gatewaypb.NewGatewayClient(r.client.Conn())
	poll := &gatewaypb.ActivateJobsRequest{Type: r.Name(), Worker: "released", Timeout: 60_000, MaxJobsToActivate: 1, RequestTimeout: 60_000}
	stream, err := gateway.ActivateJobs(metadata.AppendToOutgoingContext(r.ctx, "millrace-lost-leases-max", "5"), poll)
	r.must(err)
	batch, err := stream.Recv()
	r.must(err)
	job := batch.Jobs[0]
	write := &millracepb.WriteJournalRequest{JobKey: job.Key, LeaseToken: job.GetJobLeaseToken(), Entries: journal}
	_, err = millracepb.NewJournalClient(r.client.Conn()).WriteJournal(r.ctx, write)
	r.must(err)
	_, err = gateway.FailJob(r.ctx, &gatewaypb.FailJobRequest{JobKey: job.Key, JobLeaseToken: job.JobLeaseToken, Retries: job.Retries})
	r.must(err)
	r.serve(handler)
	return key
}

// expectSteps compares the idempotency keys of the steps that have run, without the id of the job.
func (r *rig) expectSteps(want ...string) {
	r.Helper()
	r.mu.Lock()
	notes := strings.Split(r.text.String(), ">[")[1:]
	r.mu.Unlock()
	var got []string
	for _, note := range notes {
		_, id, _ := strings.Cut(note, ":")
		colon := strings.Index(id, ":")
		got = append(got, id[:colon+strings.Index(id[colon:], "]")])
	}
	r.equal(got, want)
}

func (r *rig) expectHandBack(key int64, text string) {
	r.Helper()
	r.awaitNote("worker-run-handed-back")
	r.equal(r.count(text) > 0, true)
	r.must(r.client.CancelInstance(r.ctx, key))
}

func (r *rig) steps(ctx context.Context, names ...string) (err error) {
	for _, name := range names {
		err = errors.Join(err, r.step(ctx, name, nil))
	}
	return err
}

func isCaught(err error) bool { return errors.As(err, new(*worker.StepError)) }

// Rounds and tries share one counter.
func testOldRepeats(r *rig) {
	journal := entries{done("pay", 1), failedTry("pay", 2, "Error", retried), slept("pay", 1)}
	r.expectResult(r.resume(journal, func(ctx context.Context, _ *worker.Job) (_ any, err error) {
		for range 3 {
			err = errors.Join(err, r.step(ctx, "pay", nil, worker.StepAttempts(2)))
		}
		return is("paid"), err
	}), "paid")
	r.expectSteps("pay:2", "pay:4")
}

func testOldUnmarkedFailures(r *rig) {
	journal := entries{failedTry("once", 1, "Error", ""), failedTry("twice", 1, "Error", ""), slept("twice", 1)}
	r.expectResult(r.resume(journal, func(ctx context.Context, _ *worker.Job) (any, error) {
		return is(isCaught(r.step(ctx, "once", nil))), r.step(ctx, "twice", nil, worker.StepAttempts(2))
	}), "true")
	r.expectSteps("twice:1")
}

func testOldLostAttempts(r *rig) {
	journal := entries{failedTry("pay", 1, "Error", ""), slept("pay", 1), done("pay", 2)}
	r.expectHandBack(r.resume(journal, func(ctx context.Context, _ *worker.Job) (any, error) {
		return nil, r.steps(ctx, "pay", "pay")
	}), "worker.StepAttempts")
	r.expectSteps()
}

// The patch was added while the loop was in its second round.
func testOldPatches(r *rig) {
	marker := stored("millrace:patch:fee", 2, &millracepb.StepEntry{Value: "true"})
	key := r.resume(entries{done("pay", 1), marker, done("fee", 1)}, func(ctx context.Context, _ *worker.Job) (any, error) {
		var answers []bool
		for range 3 {
			hasFee, err := worker.Patched(ctx, "fee")
			if answers = append(answers, hasFee); hasFee {
				err = errors.Join(err, r.step(ctx, "fee", nil))
			}
			if err = errors.Join(err, r.step(ctx, "pay", nil)); err != nil {
				return nil, err
			}
		}
		return is(answers), receiving("go")(ctx)
	})
	r.wake(1, 0)
	r.post(key, "go")
	r.expectResult(key, "[false true true]")
	r.expectSteps("pay:2", "fee:2", "pay:3")
}

func testOldRerun(r *rig) {
	journal := entries{
		failedTry("upload", 1, "Error", final), done("tidy", 1), slept("millrace:rerun", 1),
		failedTry("upload (rerun)", 1, "Error", final), slept("millrace:rerun", 4),
	}
	r.expectResult(r.resume(journal, func(ctx context.Context, _ *worker.Job) (any, error) {
		if err := r.step(ctx, "upload", nil); err != nil {
			return nil, errors.Join(err, r.step(ctx, "tidy", nil))
		}
		return is("sent"), r.step(ctx, "notify", nil)
	}), "sent")
	r.expectSteps("upload:1", "notify:1")
}

func testOldRemovedStep(r *rig) {
	r.expectResult(r.resume(entries{done("removed", 1), done("pay", 1)}, func(ctx context.Context, _ *worker.Job) (any, error) {
		return is("sent"), r.steps(ctx, "pay", "ship")
	}), "sent")
	r.expectSteps("ship:1")
}

// The second of these steps has run without its key.
func testOldAddedStep(r *rig) {
	for _, added := range []string{"fee", "pay[b]"} {
		r := newRig(r.T, r.broker)
		r.expectHandBack(r.resume(entries{done("pay[a]", 1), done("pay", 1)}, func(ctx context.Context, _ *worker.Job) (any, error) {
			return nil, r.steps(ctx, "pay[a]", added)
		}), "worker.Patched")
		r.expectSteps()
		r.must(r.stop())
	}
}

func testOldLoopInAnotherOrder(r *rig) {
	r.expectResult(r.resume(entries{done("pay[c]", 1), done("pay[a]", 1)}, func(ctx context.Context, _ *worker.Job) (any, error) {
		return is("paid"), r.steps(ctx, "pay[b]", "pay[a]", "pay[d]", "pay[c]", "ship")
	}), "paid")
	r.expectSteps("pay[b]:1", "pay[d]:1", "ship:1")
}

// The race has no entry, and the broker infers that its wait has lost.
func testOldRace(r *rig) {
	waiting := func(name string) func(context.Context) error {
		return func(ctx context.Context) error {
			_, _, err := worker.WaitFor[order](ctx, name, worker.Wait{Message: "reply", CorrelationKey: r.Name()})
			return err
		}
	}
	lost := &millracepb.NewEntry{Name: "first", Occurrence: 1, Kind: &millracepb.NewEntry_Wait{
		Wait: &millracepb.WaitEntry{MessageName: "reply", CorrelationKey: r.Name()},
	}}
	r.tap = func(request any, send func() error) error {
		fmt.Fprint(r, request)
		return send()
	}
	key := r.resume(entries{lost, slept("late", 1), done("remind", 1)}, func(ctx context.Context, _ *worker.Job) (any, error) {
		winner, err := worker.Race(ctx, waiting("first"), sleeping("late", 0))
		return is(winner), errors.Join(err, r.step(ctx, "remind", nil), waiting("second")(ctx))
	})
	r.wake(1, 0)
	r.must(r.publish("reply"))
	r.expectResult(key, "1")
	r.equal([]int{r.count("<remind>"), r.count("millrace:race")}, []int{0, 0})
}

func testOldExpiry(r *rig) {
	var hasDeadline atomic.Bool
	hasDeadline.Store(true)
	key := r.resume(entries{failedTry("reply", 2_000_001, "TimeoutError", ""), done("fallback", 1)}, func(ctx context.Context, _ *worker.Job) (any, error) {
		if hasDeadline.Load() {
			limited, cancel := context.WithTimeout(ctx, time.Hour)
			defer cancel()
			ctx = limited
		}
		_, arrived, err := worker.WaitFor[order](ctx, "reply", worker.Wait{CorrelationKey: r.Name(), Timeout: time.Hour})
		return is(arrived), errors.Join(err, r.step(ctx, "fallback", nil))
	})
	r.awaitNote("the timeout of the wait")
	hasDeadline.Store(false)
	r.expectResult(key, "false")
	r.expectSteps()
}

func testOldDigest(r *rig) {
	type pause struct{ For time.Duration }
	child, input := millrace.JobDefinition[pause, string]{Type: "old-pause"}, `{"For":1000000000}`
	worker.HandleJob(r.worker, child, func(_ context.Context, _ *worker.Job, input pause) (string, error) { return input.For.String(), nil })
	all := &millracepb.NewEntry{Name: "all", Occurrence: 1, CallAll: &millracepb.CallAllEntry{
		Call:  &millracepb.CallEntry{Target: &millracepb.CallEntry_JobType{JobType: child.Type}},
		Total: 1, Inputs: []string{input}, Digest: crc32.ChecksumIEEE([]byte(input + "\n")),
	}}
	r.expectResult(r.resume(entries{all}, func(ctx context.Context, _ *worker.Job) (any, error) {
		results, err := worker.CallAll(ctx, "all", child, []pause{{time.Second}}, worker.CallAllOptions{})
		return is(fmt.Sprint(results)), err
	}), "[{1s <nil>}]")
}

// The receive has fewer than 256 characters, but more UTF-16 units. The message of the wait has the key in its name.
func testOldNamesOfWaits(r *rig) {
	names := []string{strings.Repeat("😀", 45), strings.Repeat("😁", 45), strings.Repeat("😂", 45)}
	receive := &millracepb.NewEntry{
		Name: "receive:" + strings.Join(names, ","), Occurrence: 1, Receive: &millracepb.ReceiveEntry{Names: names, TimeoutMs: new(int64(0))},
	}
	key := r.resume(entries{receive}, func(ctx context.Context, _ *worker.Job) (any, error) {
		if err := receiving(names...)(ctx); err != nil {
			return nil, err
		}
		fmt.Fprint(r, "<received>")
		message, _, err := worker.WaitFor[order](ctx, worker.Key("paid", 1), worker.Wait{CorrelationKey: r.Name()})
		return is(message.Total), err
	})
	r.broker.Jump(time.Second)
	r.awaitNote("<received>")
	r.broker.AwaitSleeping(key)
	r.must(r.publish("paid[1]"))
	r.expectResult(key, "7")
}

// A caught failure is final after one try. An uncaught one uses an attempt of the job, and no occurrence.
func testOldSingleTry(r *rig) {
	r.expectResult(r.resume(entries{done("first", 1)}, func(ctx context.Context, job *worker.Job) (any, error) {
		if err := r.steps(ctx, "first"); err != nil {
			return nil, err
		}
		hasFailed := isCaught(r.failingOnce(ctx, "optional"))
		if err := r.failingOnce(ctx, "pay"); err != nil {
			return nil, err
		}
		return is([]any{hasFailed, job.Attempt()}), r.steps(ctx, "pay")
	}), "[true 2]")
	r.expectSteps("optional:1", "pay:1", "pay:1", "pay:2")
}

// The failure wins in the first execution, but the journal has the message first.
func testOldFailureLosesToRival(r *rig) {
	key := r.resume(entries{done("first", 1)}, func(ctx context.Context, _ *worker.Job) (any, error) {
		if err := r.steps(ctx, "first"); err != nil {
			return nil, err
		}
		winner, _ := worker.Race(ctx, r.stepping("try", errDeclined), func(ctx context.Context) error {
			_, _, err := worker.WaitFor[order](ctx, "rival", worker.Wait{CorrelationKey: r.Name()})
			return err
		})
		if winner == 0 {
			_ = r.publish("rival")
		}
		return is(winner), r.step(ctx, fmt.Sprint("after", winner), nil)
	})
	r.expectResult(key, "1")
	r.expectSteps("try:1", "after1:1")
}

func testOldRethrownFailure(r *rig) {
	key := r.resume(entries{done("first", 1)}, func(ctx context.Context, _ *worker.Job) (any, error) {
		defer func() { _ = r.step(ctx, "audit", nil) }()
		return is("done"), errors.Join(r.steps(ctx, "first"), r.failingOnce(ctx, "upload"))
	})
	r.expectIncident(key, "Retry the run")
	_, err := r.client.API().RetryRun(r.ctx, api.RetryRunRequest{Ref: api.RunRef{Key: key}})
	r.must(err)
	r.expectResult(key, "done")
	r.expectSteps("upload:1", "audit:1", "upload:1")
}

func testOldPanicAndCancellation(r *rig) {
	journal := entries{failedTry("broken", 1, "millrace:Panic", final), failedTry("cut", 1, "millrace:Dropped", final)}
	r.expectResult(r.resume(journal, func(ctx context.Context, job *worker.Job) (any, error) {
		var reason any
		func() {
			defer func() { reason = recover() }()
			_ = r.step(ctx, "broken", nil)
		}()
		return is([]any{reason, r.step(ctx, "cut", nil) == context.Canceled, job.Attempt()}), r.panickingOnce(ctx)
	}), "[stored failure true 2]")
}

// A checkpoint in a step outlasts it. One between steps stops the run.
func testOldCheckpoints(r *rig) {
	key := r.resume(entries{done("first", 1)}, func(ctx context.Context, job *worker.Job) (any, error) {
		var saved struct{ Page int }
		err := errors.Join(job.Decode(&saved), r.steps(ctx, "first"))
		_, copied := worker.Step(ctx, "copy", func(context.Context, string) (any, error) { return nil, job.Progress(values{"Page": 3}) })
		if err = errors.Join(err, copied, worker.Sleep(ctx, "nap", time.Hour)); err != nil {
			return nil, err
		}
		fmt.Fprintf(r, "<page %d>", saved.Page)
		_ = job.Progress(values{"Page": 4})
		return nil, r.steps(ctx, "never")
	})
	r.wake(1, time.Hour)
	r.expectIncident(key, "Remove the call of Progress")
	r.equal(r.count("<page 3>"), 1)
	r.expectSteps()
}

// The stored checkpoint says that the loop is over, so the handler asks for none of its rounds.
func testOldSkippedRounds(r *rig) {
	r.expectHandBack(r.resume(entries{done("page[a]", 1)}, func(ctx context.Context, _ *worker.Job) (any, error) {
		return nil, r.steps(ctx, "ship")
	}), "begins at a checkpoint")
	r.expectSteps()
}

func testOldUndo(r *rig) {
	undoable := func(name string, occurrence uint32, seat string) *millracepb.NewEntry {
		return stored(name, occurrence, &millracepb.StepEntry{Value: strconv.Quote(seat), HasUndo: new(true)})
	}
	journal := entries{
		{Name: "millrace:undo", Occurrence: 1, Undo: &millracepb.UndoEntry{}}, undoable("book", 1, "7A"),
		failedTry("book", 2, "Error", final), slept("millrace:rerun", 3), undoable("book (rerun)", 3, "7B"),
	}
	undo := worker.StepUndo(func(_ context.Context, id, seat string) error {
		fmt.Fprintf(r, "<%s %s>", seat, id[strings.Index(id, ":")+1:])
		return nil
	})
	key := r.resume(journal, func(ctx context.Context, _ *worker.Job) (any, error) {
		return nil, errors.Join(worker.DeprecatePatch(ctx, "seats"), r.step(ctx, "book", nil, undo), r.step(ctx, "book", nil, undo), receiving("never")(ctx))
	})
	r.wake(1, 0)
	r.cancelRun(key)
	r.expectCanceled(key)
	r.equal(r.count("<7B book:2:undo><7A book:1:undo>"), 1)
	r.expectSteps()
}

func testOldChild(r *rig) {
	var apart atomic.Int64
	child := millrace.JobDefinition[order, any]{Type: "old-child"}
	worker.HandleJob(r.worker, child, func(_ context.Context, _ *worker.Job, input order) (any, error) {
		return 5, map[float64]error{0: worker.Permanent(errDeclined)}[input.Total]
	})
	r.expectIncident(r.resume(entries{done("first", 1)}, func(ctx context.Context, _ *worker.Job) (any, error) {
		first := r.steps(ctx, "first")
		result, err := worker.Call(ctx, "child", child, order{1})
		if err = errors.Join(first, err); err != nil {
			return nil, err
		}
		fmt.Fprintf(r, "<%v>", result)
		key, err := worker.Enqueue(ctx, "apart", child.Request(order{}))
		if apart.Store(key); err != nil {
			return nil, err
		}
		_, err = worker.Call(ctx, "child", child, order{})
		fmt.Fprintf(r, "<caught %v>", isCaught(err))
		return nil, err
	}), "declined")
	r.equal([]bool{r.count("<map[value:5]>") > 0, r.count("<caught true>") > 0}, []bool{true, false})
	r.expectIncident(apart.Load(), "declined")
}

func testOldCheckReplay(r *rig) {
	with := func(isGuarded bool, names ...string) worker.Handler {
		return func(ctx context.Context, _ *worker.Job) (any, error) {
			if isGuarded {
				if hasKeys, err := worker.Patched(ctx, "keys"); hasKeys || err != nil {
					return nil, err
				}
			}
			return nil, errors.Join(r.steps(ctx, names...), receiving("never")(ctx))
		}
	}
	r.broker.AwaitSleeping(r.resume(entries{done("pay", 1), done("pay", 2)}, with(false, "pay", "pay")))
	for problem, handler := range map[string]worker.Handler{
		"{1 []}": with(true, "pay", "pay"), "a new one would stop": with(false, "pay", "pay"), "worker.Patched": with(false, "fee", "pay", "pay"),
	} {
		report, err := worker.CheckReplay(r.ctx, r.client, r.Name(), handler)
		if err != nil || !strings.Contains(fmt.Sprint(report), problem) {
			r.Errorf("expected a report with %q, but got %v and %v", problem, report, err)
		}
	}
}

func testOldGoroutines(r *rig) {
	var isEdited atomic.Bool
	key := r.resume(entries{done("right", 1)}, func(ctx context.Context, _ *worker.Job) (any, error) {
		if isEdited.Load() {
			return is("both"), worker.All(ctx, r.stepping("left", nil), r.stepping("right", nil))
		}
		return nil, group(ctx, r.stepping("left", nil), r.stepping("right", nil))
	})
	r.awaitNote("worker.All")
	isEdited.Store(true)
	r.expectResult(key, "both")
	r.expectSteps("left:1")
}

func testOldRestart(r *rig) {
	r.expectIncident(r.resume(entries{done("pay", 1)}, worker.Typed(func(ctx context.Context, _ *worker.Job, input order) (any, error) {
		if err := r.steps(ctx, "pay", "pay"); err != nil || input.Total > 0 {
			return nil, err
		}
		return nil, worker.Restart(ctx, order{1})
	})), "it repeats")
	r.expectSteps("pay:2", "pay:1")
}
