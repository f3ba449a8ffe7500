package worker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"go/token"
	"reflect"
	"strings"
	"sync/atomic"

	"millrace.dev/clients/go/internal/variables"
	"millrace.dev/clients/go/millrace"
	"millrace.dev/clients/go/millracepb"
)

// The types of failures that are the same in all languages.
const (
	bpmnType        = "BpmnError"
	permanentType   = "NonRetryable"
	journalFullType = "JournalFull"
	timeoutType     = "TimeoutError"
)

// The types of a step that has panicked, and of one that has failed after the handler had cancelled it. The code of the
// latter is how long it ran, ms.
const (
	panicType   = "millrace:Panic"
	droppedType = "millrace:Dropped"
)

// A StepError is the failure of a step or a call. If the handler returns it, the job fails as with the
// original error, and the next attempt runs the step again. If the handler goes on to another step, sleep,
// wait or call, the failure is stored, and each later run gets it again; returning it then raises an incident,
// unless the worker has [Options.StrictSteps] and the step has one try.
//
// It does not wrap its Cause, so that errors.Is has the same answer in each run. Decide by Type or Code.
type StepError struct {
	// Step is the name of the step or call.
	Step string
	// Type is the name of the first exported type in the chain of the error, or else "Error". It is
	// "NonRetryable" for a [Permanent] error, "TimeoutError" after a timeout, "Canceled" or "Failed" for a
	// call that has ended so, and "Lost" for a [Receive] that the handler has gone on without.
	Type    string
	Message string
	// Code is that of a [millrace.Error], or of an error with the method Code() string.
	Code string
	// Cause is the original error, only in the run in which the step has failed and without strict steps.
	// Otherwise a step has a stand-in with the same message, which errors.Is compares with that of its target.
	Cause error

	key entryKey
	// isJudged: it was given to Interrupted, as a compensation does. It is nil if there is nothing to compensate.
	isJudged *atomic.Bool
}

// A storedCause stands for an error of which the journal has only the message. It notes that the handler decides by it.
type storedCause struct {
	message string
	run     *stepRun
}

func (c *storedCause) Error() string { return c.message }

func (c *storedCause) Is(target error) bool {
	c.run.isWary.Store(true)
	return strings.Contains(": "+c.message+": ", ": "+target.Error()+": ")
}

func (c *storedCause) As(any) bool {
	c.run.isWary.Store(true)
	return false
}

// Error names the step and its failure.
func (e *StepError) Error() string { return fmt.Sprintf("step %q failed: %s", e.Step, e.Message) }

// stepEntryOf converts what the code of a step has returned. It fails if JSON cannot hold that.
func (r *stepRun) stepEntryOf(result any, err error) (*millracepb.StepEntry, error) {
	if err == nil {
		text, err := r.encodeResult(result)
		return &millracepb.StepEntry{Value: text}, err
	}
	if bpmn := (*BPMNError)(nil); errors.As(err, &bpmn) {
		text, err := variables.Encode(bpmn.Variables)
		if err == nil && r.journal.held.codec != nil {
			text, err = r.encodeResult(bpmn.Variables)
		}
		failure := &millracepb.EntryFailure{Type: bpmnType, Message: shortened(r.journal.held.redact(bpmn.Message)), Code: validText(bpmn.Code)}
		return &millracepb.StepEntry{Value: text, Failure: failure}, err
	}
	message := shortened(r.journal.held.redact(err.Error()))
	return &millracepb.StepEntry{Failure: &millracepb.EntryFailure{Type: typeOf(err), Message: message, Code: validText(codeOf(err))}}, nil
}

func typeOf(err error) string {
	if failure := (*Failure)(nil); errors.As(err, &failure) && failure.Retries != nil && *failure.Retries <= 0 {
		return permanentType
	}
	if errors.As(err, new(timeoutError)) {
		return timeoutType
	}
	for ; err != nil; err = errors.Unwrap(err) {
		t := reflect.TypeOf(err)
		if t.Kind() == reflect.Pointer {
			t = t.Elem()
		}
		if token.IsExported(t.Name()) && t != reflect.TypeFor[Failure]() {
			return t.Name()
		}
	}
	return "Error"
}

func codeOf(err error) string {
	if own := (*millrace.Error)(nil); errors.As(err, &own) {
		return string(own.Code)
	}
	var coded interface{ Code() string }
	if errors.As(err, &coded) {
		return coded.Code()
	}
	return ""
}

func mayTryAgain(failure *millracepb.EntryFailure) bool {
	return failure != nil && failure.Type != bpmnType && failure.Type != permanentType
}

// decode stores a result of a use that is handed over in target, or returns its failure.
func (r *stepRun) decode(u *use, result *millracepb.JournalEntry, target any) error {
	switch failure := result.Failure; {
	case result.FanOut != nil && u.entry.GetCallAll() == nil:
		return r.refuse(checkFailure("expected %s to call one job, but it has called many. Guard that change with worker.Patched", u.key))
	case failure == nil && u.key.kind == callKind:
		return r.decodeValue(u.key, cmp.Or(result.Value, "{}"), target)
	case failure == nil:
		return r.decodeValue(u.key, result.Value, target)
	case failure.Type == bpmnType:
		bpmn := &BPMNError{Code: failure.Code, Message: failure.Message}
		return cmp.Or[error](r.decodeValue(u.key, result.Value, &bpmn.Variables), bpmn)
	case failure.Type == journalFullType && u.step == nil:
		return r.refuse(fmt.Errorf("%s: %s", u.key, failure.Message))
	default:
		failed := &StepError{Step: u.counted.name, Type: failure.Type, Message: failure.Message, Code: failure.Code, key: u.key}
		if u.step == nil {
			return failed
		}
		return r.throw(u, failed)
	}
}

func (r *stepRun) decodeValue(key entryKey, text string, target any) error {
	text, err := r.opened(text, target)
	if err != nil {
		return r.refuse(fmt.Errorf("the result of %s cannot be read: %w", key, err))
	}
	decode := variables.Decode
	if key.kind == callKind {
		decode = func(text string, target any) error {
			return variables.DecodeRunResult(text, r.journal.held.task.edition, target)
		}
	}
	if text != "" {
		if err := decode(text, target); err != nil {
			return r.refuse(fmt.Errorf("expected a result of %s that fits %T, but %w", key, target, err))
		}
	}
	return nil
}

// throw gives the handler the failure of a step in the form that it had at first: as an error, a cancellation or a panic.
func (r *stepRun) throw(u *use, failed *StepError) (err error) {
	switch failed.Type {
	case droppedType:
		err = r.causeOfDrop(u)
	case panicType:
		err = errors.New(failed.Message)
	default:
		err, failed.Cause = failed, u.cause
		if u.cause == nil || r.task.isStrict {
			failed.Cause = &storedCause{failed.Message, r}
		}
	}
	r.journal.mu.Lock()
	defer r.journal.mu.Unlock()
	r.thrown = append(r.thrown, thrownFailure{u, err})
	if r.hasEffects {
		failed.isJudged = new(atomic.Bool)
	}
	if _, hasDeadline := r.ownDeadline(u.ctx); hasDeadline && strings.Contains(failed.Message, context.DeadlineExceeded.Error()) {
		// In a replay the deadline has not passed.
		r.isWary.Store(true)
	}
	if failed.Type == panicType {
		r.isWary.Store(true)
		panic(r.panicOf(u.result.Failure))
	}
	return err
}
