// Failures, undos and refusals: see "Rules" in docs/reference/steps.md.

package worker_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"millrace.dev/clients/go/millrace"
	"millrace.dev/clients/go/millracepb"
	"millrace.dev/clients/go/worker"
)

var journalRuleTests = map[string]func(*rig){
	"cancellation-aborts": testCancellationAborts, "refused-result": testRefusedResult,
	"bad-release": testBadRelease, "new-input": testNewInput, "undo-attempts": testUndoAttempts, "many-names": testManyNames,
	"undoable-loser": testUndoableLoser, "stray-beside-undo": testStrayBesideUndo,
}

// startFailing is start for a run that fails for good after its last attempt.
func (r *rig) startFailing(handler worker.Handler) int64 {
	r.Helper()
	r.serve(handler)
	options := millrace.JobOptions{Attempts: 3, Backoff: millrace.Backoff{From: time.Millisecond, To: time.Millisecond}}
	job, err := r.client.Enqueue(r.ctx, millrace.EnqueueRequest{Type: r.Name(), Options: options, Variables: order{Total: 1}})
	r.must(err)
	return job.Key
}

func (r *rig) undo(name string, err error) worker.StepOption {
	return worker.StepUndo(func(context.Context, string, string) error {
		fmt.Fprintf(r, "<undo %s>", name)
		return err
	})
}

func (r *rig) hold(ctx context.Context) error { return r.step(ctx, "hold", nil, r.undo("hold", nil)) }

func (r *rig) awaitNote(text string) {
	r.Helper()
	until(r.T, text, func() bool { return r.count(text) > 0 })
}

func (r *rig) cancelRun(key int64) {
	r.Helper()
	_, err := r.client.CancelRun(r.ctx, millrace.RunRef{Key: key})
	r.must(err)
}

func (r *rig) expectCanceled(key int64) {
	r.Helper()
	r.equal(r.await(key, nil), &millrace.ResultError{Key: key})
}

func (r *rig) post(key int64, name string) {
	r.Helper()
	_, _, err := r.client.SendToRun(r.ctx, millrace.SendRequest{To: millrace.RunRef{Key: key}, Name: name})
	r.must(err)
}

func receiving(names ...string) func(context.Context) error {
	return func(ctx context.Context) error {
		_, _, err := worker.Receive[struct{}](ctx, 0, names...)
		return err
	}
}

func testCancellationAborts(r *rig) {
	aborted, abort := context.WithCancel(r.ctx)
	defer abort()
	r.tap = func(request any, send func() error) error {
		if write, isWrite := request.(*millracepb.WriteJournalRequest); isWrite {
			for _, mark := range write.Marks.GetStarted() {
				fmt.Fprintf(r, "<started %s>", mark.Name)
			}
		}
		return send()
	}
	key := r.start(func(ctx context.Context, _ *worker.Job) (any, error) {
		return nil, worker.All(ctx, receiving("never"), func(ctx context.Context) error {
			_, err := worker.Step(ctx, "hang", func(ctx context.Context, _ string) (any, error) {
				defer abort()
				fmt.Fprint(r, "<hang>")
				<-ctx.Done()
				return nil, ctx.Err()
			})
			return err
		}, func(ctx context.Context) error {
			_, err := worker.Step(ctx, "book", func(ctx context.Context, _ string) (string, error) {
				fmt.Fprintf(r, "<book after %d>", r.count("<started book>"))
				<-aborted.Done()
				return "", ctx.Err()
			}, r.undo("book", nil))
			return err
		})
	})
	r.awaitNote("<hang>")
	r.awaitNote("<book after 1>")
	r.cancelRun(key)
	r.expectCanceled(key)
	r.equal(r.count("<undo book>"), 1)
}

func testRefusedResult(r *rig) {
	r.expectIncident(r.startFailing(func(ctx context.Context, _ *worker.Job) (any, error) {
		if err := r.hold(ctx); err != nil {
			return nil, err
		}
		return worker.Step(ctx, "odd", func(context.Context, string) (any, error) { return make(chan int), nil })
	}), "cannot be stored")
	r.equal(r.count("<undo"), 0)
}

// takeOver lets a release that fails at once take over a sleeping run.
func (r *rig) takeOver(release func(*worker.Job) error) int64 {
	key := r.startFailing(func(ctx context.Context, job *worker.Job) (any, error) {
		if r.parks.Load() > 0 {
			return nil, release(job)
		}
		return nil, errors.Join(r.step(ctx, "look", nil), worker.Sleep(ctx, "nap", time.Hour))
	})
	r.wake(1, time.Hour)
	return key
}

func testBadRelease(r *rig) {
	r.expectIncident(r.takeOver(func(*worker.Job) error { panic("a bug") }), "a bug")
}

func testNewInput(r *rig) {
	r.expectHandBack(r.takeOver(func(job *worker.Job) error { return job.Decode(new(struct{ Total string })) }), "expected variables that fit")
}

func testUndoAttempts(r *rig) {
	key := r.start(func(ctx context.Context, _ *worker.Job) (any, error) {
		return nil, errors.Join(r.step(ctx, "hold", nil, r.undo("hold", errDeclined), worker.StepAttempts(4)), receiving("never")(ctx))
	})
	r.wake(1, 0)
	r.cancelRun(key)
	r.expectIncident(key, "the undo of")
	r.equal(r.count("<undo hold>"), 4)
}

func testManyNames(r *rig) {
	var names []string
	for index := range 100 {
		names = append(names, fmt.Sprint(strings.Repeat("n", 90), index))
	}
	key := r.start(func(ctx context.Context, _ *worker.Job) (any, error) { return is("got"), receiving(names...)(ctx) })
	r.post(key, names[42])
	r.expectResult(key, "got")
}

// The loser finishes, and is undone with the run.
func testUndoableLoser(r *rig) {
	lost := make(chan struct{})
	lose := sync.OnceFunc(func() { close(lost) })
	key := r.start(func(ctx context.Context, _ *worker.Job) (any, error) {
		_, err := worker.Race(ctx, receiving("stop"), func(ctx context.Context) error {
			_, err := worker.Step(ctx, "book", func(ctx context.Context, _ string) (string, error) {
				fmt.Fprint(r, "<book>")
				<-lost
				return "", ctx.Err()
			}, r.undo("book", nil))
			return err
		})
		lose()
		return nil, errors.Join(err, receiving("never")(ctx))
	})
	r.awaitNote("<book>")
	r.post(key, "stop")
	r.wake(1, 0)
	r.cancelRun(key)
	r.expectCanceled(key)
	r.equal(r.count("<undo book>"), 1)
}

// The refusal of a goroutine that the replayed handler leaves behind must not interrupt an undo.
func testStrayBesideUndo(r *rig) {
	begun, refused := make(chan struct{}), make(chan error, 1)
	undo := worker.StepUndo(func(context.Context, string, string) error {
		close(begun)
		fmt.Fprintf(r, "<undo %v>", worker.Interrupted(<-refused))
		return nil
	})
	key := r.start(func(ctx context.Context, _ *worker.Job) (any, error) {
		if r.parks.Load() > 0 {
			go func() { <-begun; refused <- r.step(ctx, "stray", nil) }()
		}
		return nil, errors.Join(r.step(ctx, "hold", nil, undo), receiving("never")(ctx))
	})
	r.wake(1, 0)
	r.cancelRun(key)
	r.expectCanceled(key)
	r.equal(r.count("<undo true>"), 1)
}
