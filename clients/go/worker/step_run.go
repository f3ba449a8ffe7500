// The steps, sleeps, waits and calls of one run of a handler, from their beginning to its end.

package worker

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"
	"time"
	"unicode/utf8"

	"millrace.dev/clients/go/gatewaypb"
	"millrace.dev/clients/go/millracepb"
)

// nameMax is the longest name of a use, in characters.
const nameMax = 256

type (
	// attemptKey finds the attempt in the context of a handler.
	attemptKey struct{}
	// stepKey marks the context of the code of a step.
	stepKey struct{}
)

// A use is one call of a step, sleep, wait or call.
type use struct {
	key entryKey
	ctx context.Context
	// goroutine made the use; empty if its entry had settled before.
	goroutine string
	isInRace  bool
	// entry is what the broker gets. A step has one when its code has ended.
	entry *millracepb.NewEntry
	// hasBegun: the code of a step may run. isSent: the broker has confirmed an open entry.
	hasBegun, isSent bool
	// isFailing: the step has failed, and that is not written unless the handler goes on.
	isFailing bool
	// wake tells a step to begin, and a use that it has its result.
	wake   chan struct{}
	result *millracepb.JournalEntry
	cause  error
	// rivals were in a race when this use got a failure that was not written.
	rivals []entryKey
}

// A stepRun exists from the first use of a run. Its fields belong to the mutex of the journal.
type stepRun struct {
	journal *journal
	jobID   string
	ctx     context.Context
	cancel  context.CancelFunc
	// isLive: the handler does not repeat what an earlier run has done. It needs no lock.
	isLive atomic.Bool

	counts map[entryKey]uint32
	// pending are the uses that are not handed over, in the order in which they were made.
	pending []*use
	// openWaits are the names of the waits that were not handed over. One that is dropped stays open in the broker.
	openWaits map[string]bool
	// running has the goroutines that run the code of a step.
	running map[string]bool
	// results wait for the next write. failures are handed over, and not written.
	results  []*millracepb.NewEntry
	failures []*use
	// branches are those of the races that are under way. hasGoroutines: a use was made in a goroutine of the handler's own.
	branches      map[*raceBranch]bool
	hasGoroutines bool
	// isParking: the write under way may park the job, so all uses wait for its answer.
	isWriting, isParking bool
	// activeAt is when the handler was last seen to work, and askAt when open entries are asked for again.
	activeAt, askAt time.Time
	timer           *time.Timer

	// stop is why no use begins or is handed over any more. stopped is closed with it.
	stop    error
	stopped chan struct{}
	// drained is made when the handler has ended, and closed when nothing is left to write.
	drained chan struct{}
	// parked is the delivery that was parked, and told are the goroutines that know it.
	parked               *gatewaypb.ActivatedJob
	told                 map[string]bool
	warnOnce, resumeOnce sync.Once
}

var (
	// noSteps takes the place of the steps of a handler that has returned without any.
	noSteps     = new(stepRun)
	errReturned = errors.New("the handler has returned, so it can make no further step")
)

// runOf returns the steps of the handler that has this context.
func runOf(ctx context.Context) (*stepRun, error) {
	a, _ := ctx.Value(attemptKey{}).(*attempt)
	if a == nil {
		return nil, Permanent(errors.New("expected the context that a worker has given to a handler, but got another. In a test, use millracetest"))
	}
	if a.steps.Load() == nil {
		a.held.journal.CompareAndSwap(nil, &journal{held: a.held, positions: map[entryKey]int{}})
		r := &stepRun{
			journal: a.held.journal.Load(), jobID: (&Job{Key: a.held.wire.Key, id: a.jobID}).ID(),
			counts: map[entryKey]uint32{}, openWaits: map[string]bool{}, running: map[string]bool{},
			branches: map[*raceBranch]bool{}, stopped: make(chan struct{}),
		}
		r.ctx, r.cancel = context.WithCancel(a.Context)
		if !a.steps.CompareAndSwap(nil, r) {
			r.cancel()
		}
	}
	if r := a.steps.Load(); r != noSteps {
		return r, nil
	}
	a.held.warnOfDroppedStep()
	return nil, errReturned
}

func (h *heldJob) warnOfDroppedStep() {
	h.session.log.Warn("step made after its handler had returned", "code", "worker-step-dropped", "type", h.task.jobType, "jobKey", h.wire.Key)
}

// caller names the calling goroutine, and says whether it is that of the handler. A context cannot tell:
// goroutines share it.
func caller() (goroutine string, isHandler bool) {
	stack := debug.Stack()
	name, _, _ := bytes.Cut(stack, []byte(" ["))
	return string(name), bytes.Contains(stack, []byte("worker.(*attempt).runHandler("))
}

func refuseIn(ctx context.Context, problem error) error {
	r, err := runOf(ctx)
	if err != nil {
		return err
	}
	return r.refuse(problem)
}

// refuse ends the run with an incident, whatever the handler returns. A store that has failed costs only a retry.
func (r *stepRun) refuse(problem error) error {
	r.journal.mu.Lock()
	defer r.journal.mu.Unlock()
	return r.end(valueFailure(problem))
}

// end stops the run, and returns the first reason for that.
func (r *stepRun) end(reason error) error {
	if r.stop == nil {
		r.stop = reason
		close(r.stopped)
	}
	return r.stop
}

// problem returns why a use with this context cannot go on, or nil.
func (r *stepRun) problem(ctx context.Context) error {
	if r.stop != nil {
		return r.stop
	}
	if err := context.Cause(ctx); err != nil {
		return err
	}
	return context.Cause(r.ctx)
}

// begin makes a use. entry is nil for a step.
func (r *stepRun) begin(ctx context.Context, kind millracepb.EntryKind, name string, entry *millracepb.NewEntry) (*use, error) {
	j := r.journal
	j.mu.Lock()
	defer j.mu.Unlock()
	if r.parked != nil {
		r.wentOn()
	} else if r.stop == errReturned && ctx.Err() == nil {
		j.held.warnOfDroppedStep()
	}
	if err := r.problem(ctx); err != nil {
		return nil, err
	}
	if err := j.readHeader(); err != nil {
		return nil, r.end(valueFailure(err))
	}
	all := entryKey{kind: kind, name: name}
	r.counts[all]++
	u := &use{key: entryKey{kind, name, r.counts[all]}, ctx: ctx, entry: entry, isInRace: branchOf(ctx) != nil, wake: make(chan struct{}, 1)}
	if entry != nil {
		entry.Occurrence = u.key.occurrence
	}
	if _, isSettled := j.positions[u.key]; !isSettled {
		var isHandler bool
		u.goroutine, isHandler = caller()
		isBranch := u.isInRace && branchOf(ctx).goroutine == u.goroutine
		r.hasGoroutines = r.hasGoroutines || !(isHandler || isBranch)
	}
	if err := r.misuse(u); err != nil {
		return nil, r.end(Permanent(err))
	}
	if kind == waitKind {
		r.openWaits[name] = true
	}
	r.pending, r.activeAt = append(r.pending, u), time.Now()
	r.advance()
	return u, nil
}

func (r *stepRun) misuse(u *use) error {
	h, name := r.journal.held, u.key.name
	isTwin := func(other *use) bool {
		return other.key.kind == u.key.kind && other.key.name == name && other.ctx.Err() == nil
	}
	switch {
	case h.delivery().GetJobLeaseToken() == "" || time.Now().UnixMilli() < h.session.noJournalUntil.Load():
		return errNoJournal
	case name == "" || !utf8.ValidString(name) || utf8.RuneCountInString(name) > nameMax:
		return fmt.Errorf("expected a name of 1 to %d characters in UTF-8, but got %.300q", nameMax, name)
	case u.ctx.Value(stepKey{}) != nil || r.running[u.goroutine]:
		return fmt.Errorf("expected %s in the handler, but it is inside a step. Move it out of that step", u.key)
	case slices.ContainsFunc(r.pending, isTwin):
		return fmt.Errorf("expected %s once at a time, but two are under way. Give each a name of its own", u.key)
	case u.key.kind == waitKind && r.openWaits[name]:
		return fmt.Errorf("expected %s to get the next message, but an earlier wait of that name was dropped and would take it. Use Wait.Timeout in place of a race or a deadline", u.key)
	}
	return nil
}

// await waits until the use is woken. After an error the use is dropped.
func (r *stepRun) await(ctx context.Context, u *use) error {
	select {
	case <-u.wake:
		return nil
	case <-ctx.Done():
	case <-r.stopped:
	case <-r.ctx.Done():
	}
	r.journal.mu.Lock()
	defer r.journal.mu.Unlock()
	if len(u.wake) > 0 {
		<-u.wake
		return nil
	}
	r.drop(u)
	r.advance()
	return r.problem(ctx)
}

func (r *stepRun) drop(u *use) {
	r.pending = slices.DeleteFunc(r.pending, func(other *use) bool { return other == u })
	r.activeAt = time.Now()
}

// step gets the result of one try of a step: from the journal, or else from its code.
func (r *stepRun) step(u *use, hasTries bool, code func(context.Context) (any, error)) error {
	if err := r.await(u.ctx, u); err != nil || u.result != nil {
		return err
	}
	r.runCode(u, hasTries, code)
	if isDeadline(u.ctx.Err()) {
		// The handler has limited the time of the step, and what the code made of that is its result.
		return r.await(context.WithoutCancel(u.ctx), u)
	}
	return r.await(u.ctx, u)
}

func (r *stepRun) runCode(u *use, hasTries bool, code func(context.Context) (any, error)) {
	var entry *millracepb.StepEntry
	var cause, refusal error
	// Deferred, because the code may panic.
	defer func() {
		r.journal.mu.Lock()
		defer r.journal.mu.Unlock()
		defer r.advance()
		delete(r.running, u.goroutine)
		isDropped := errors.Is(u.ctx.Err(), context.Canceled)
		if entry == nil || (cause != nil && isDropped) {
			r.drop(u)
			return
		}
		if refusal != nil {
			_ = r.end(valueFailure(fmt.Errorf("the result of %s cannot be stored: %w", u.key, refusal)))
			return
		}
		u.entry = &millracepb.NewEntry{Name: u.key.name, Occurrence: u.key.occurrence, Kind: &millracepb.NewEntry_Step{Step: entry}}
		u.cause, u.isFailing = cause, cause != nil && !(hasTries && mayTryAgain(entry.Failure))
		if !u.isFailing {
			r.results = append(r.results, u.entry)
		}
	}()
	ctx, cancel := context.WithCancel(context.WithValue(u.ctx, stepKey{}, true))
	defer cancel()
	defer context.AfterFunc(r.ctx, cancel)()
	beganAt := time.Now()
	result, err := code(ctx)
	cause = explainNil(err)
	entry, refusal = r.stepEntryOf(result, cause)
	entry.DurationMs = time.Since(beganAt).Milliseconds()
}

// runHandler calls the handler, and ends its steps. caller knows its name.
func (a *attempt) runHandler(handler Handler, job *Job) (result any, err error) {
	hasReturned := false
	defer func() {
		if a.steps.CompareAndSwap(nil, noSteps) {
			return
		}
		if err = a.steps.Load().finish(hasReturned && err == nil, err); err != nil {
			result = nil
		}
	}()
	result, err = handler(a, job)
	hasReturned = true
	return result, err
}

// finish waits for what must be written before the outcome, and returns the error that counts.
func (r *stepRun) finish(hasResult bool, err error) error {
	j, h := r.journal, r.journal.held
	defer r.cancel()
	j.mu.Lock()
	wasParked := r.parked != nil
	if index := slices.IndexFunc(r.pending, func(u *use) bool { return u.ctx.Err() == nil }); hasResult && index >= 0 {
		_ = r.end(Permanent(fmt.Errorf("expected the handler to wait for %s, but it has returned. Wait for its goroutine, cancel its context, or use worker.Race", r.pending[index].key)))
	}
	_ = r.end(errReturned)
	if hasResult {
		// They have lost a race.
		clear(r.running)
		r.results = nil
	}
	drained := make(chan struct{})
	r.drained = drained
	r.advance()
	j.mu.Unlock()
	select {
	case <-drained:
	case <-r.ctx.Done():
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	switch {
	case r.parked != nil:
		if !wasParked {
			r.resume()
		} else if !errors.Is(explainNil(err), ErrParked) && !errors.Is(explainNil(err), context.Canceled) {
			r.warnOfCaughtPark()
		}
		return ErrParked
	case errors.Is(r.stop, ErrClosing):
		h.session.mu.Lock()
		defer h.session.mu.Unlock()
		h.abort(ErrClosing)
		return r.stop
	case r.stop != errReturned:
		return r.stop
	}
	return r.uncaught(err)
}
