// Undoes the steps of a run that was canceled or has failed for good.

package worker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"millrace.dev/clients/go/millracepb"
)

// namedUndosMax is the most steps in the message of a failed undo.
const namedUndosMax = 10

// StepUndo names code that undoes a successful step when its run is canceled with CancelRun, or fails for good. An incident undoes
// nothing. The undos run one at a time, that of the last step first, each at least once and within the timeout of its step. id is its
// idempotency key. It has the StepAttempts of its step. Without them, an error fails the attempt of the job, and the next one
// goes on with that undo.
//
// The handler is replayed first, until it has the results of these steps. If it then returns, its deferred calls precede the undos.
//
// T is the type of the step's result. It needs a job that is no task of a process.
func StepUndo[T any](undo func(ctx context.Context, id string, result T) error) StepOption {
	run := func(ctx context.Context, id string, decode func(target any) error) error {
		var result T
		if err := decode(&result); err != nil {
			return err
		}
		return undo(ctx, id, result)
	}
	return func(s *stepSettings) { s.undo = &undoCode{reflect.TypeFor[T](), run} }
}

// An undoCode is an undo without its type parameter.
type undoCode struct {
	takes reflect.Type
	run   func(ctx context.Context, id string, decode func(target any) error) error
}

// An undoable is a step as the replayed handler has made it.
type undoable struct {
	*stepCall
	ctx context.Context
}

// undos has the steps to undo by their positions. They are missing until the handler has made them.
type undos struct {
	missing map[int]bool
	noted   map[int]undoable
}

func (s *undos) expect(j *journal) {
	s.missing, s.noted = map[int]bool{}, map[int]undoable{}
	for position, entry := range j.settled {
		if entry.GetHasUndo() && j.position(keyOf(entry)) == position {
			s.missing[position] = true
		}
	}
}

// note keeps a step whose undo is missing.
func (s *undos) note(ctx context.Context, step *stepCall, position int) {
	if s.missing[position] && step.undo != nil {
		delete(s.missing, position)
		s.noted[position] = undoable{step, ctx}
	}
}

func undoEntry(key entryKey) *millracepb.NewEntry {
	return &millracepb.NewEntry{Name: key.name, Occurrence: key.occurrence, Undo: &millracepb.UndoEntry{Finished: key == undoneKey}}
}

func (e *execution) missingUndo() error {
	step := keyOf(e.journal.settled[slices.Min(slices.Collect(maps.Keys(e.undos.missing)))])
	return checkFailure("expected the replay to reach %s with its undo, but it did not. "+
		"Deploy code that makes the same steps in the same order, with worker.StepUndo, and retry the run if it has an incident", step)
}

// runUndos returns why the execution ends, which is never nil. write waits for the answer. The journal is not locked.
func (e *execution) runUndos(write func(*millracepb.NewEntry) error) error {
	j, due := e.journal, slices.Sorted(maps.Keys(e.undos.noted))
	for slices.Reverse(due); len(due) > 0; due = due[1:] {
		step := e.undos.noted[due[0]]
		key := sequelOf(step.name, " (undo)", due[0])
		j.mu.Lock()
		isUndone, entry := j.position(key) >= 0, j.settled[due[0]]
		j.mu.Unlock()
		if isUndone {
			continue
		}
		if j.held.session.demand.Err() != nil {
			return ErrClosing
		}
		beganAt := time.Now()
		_, err := e.callGuarded(context.WithoutCancel(step.ctx), step.timeout, func(ctx context.Context) (any, error) {
			// Tells an operation in this code from one in a goroutine that the handler has left behind.
			defer markLane()()
			return nil, step.undo.run(ctx, step.id+":undo", func(target any) error {
				if err := e.readValue(keyOf(entry), entry.Value, target); err != nil {
					return refusal(err)
				}
				return nil
			})
		})
		if err != nil {
			return e.undoFailed(due, err, write)
		}
		if err := write(stepEntry(key, &millracepb.StepEntry{DurationMs: time.Since(beganAt).Milliseconds()})); err != nil {
			return err
		}
	}
	return cmp.Or(write(undoEntry(undoneKey)), errReplay)
}

// undoFailed deals with the first of the undos that are due. The journal counts the tries of a step that has its own attempts. Any
// other undo uses those of the job.
func (e *execution) undoFailed(due []int, thrown error, write func(*millracepb.NewEntry) error) error {
	j, step := e.journal, e.undos.noted[due[0]]
	if errors.As(thrown, new(*BPMNError)) {
		// Nobody is left to catch it.
		thrown = Permanent(errors.New(thrown.Error()))
	}
	err := fmt.Errorf("the undo of %s failed: %w", entryKey{kind: stepKind, name: step.name}, thrown)
	j.mu.Lock()
	position, tries := len(j.settled), 1
	for tries <= position && j.settled[position-tries].Value == retriedMark {
		tries++
	}
	j.mu.Unlock()
	isRetried, isLast := tries < step.attempts, typeOf(thrown) == permanentType
	if step.hasAttempts && !isLast && e.ctx.Err() == nil {
		failed, _ := e.stepEntryOf(nil, thrown) // Only the variables of a BPMN error can be refused.
		failed.Value = retryMark(isRetried)
		if problem := write(stepEntry(sequelOf(step.name, " (undo failed)", position), failed)); problem != nil {
			return problem
		}
		if isRetried {
			return postponement{err, step.pauseAfter(tries, thrown)}
		}
		isLast = true
	}
	if !isLast && j.held.delivery().Retries > 1 {
		return err
	}
	var names []string
	for _, position := range due[:min(len(due), namedUndosMax)] {
		names = append(names, "'"+e.undos.noted[position].name+"'")
	}
	if len(due) > namedUndosMax {
		names = append(names, fmt.Sprint(len(due)-namedUndosMax, " more"))
	}
	return Permanent(fmt.Errorf("%w. Fix the cause and retry the run. Canceling it now ends it without the undo of %s", err, strings.Join(names, ", ")))
}
