// Converts the result or error of a durable step (see Step) to an entry of the job's journal, and back. The journal is
// the record from which a handler that runs again gets the outcomes of its earlier steps.

package worker

import (
	"cmp"
	"errors"
	"fmt"
	"go/token"
	"reflect"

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

// A StepError is the failure of a step or a call. It is final: each replay gets it, and the job fails for good if the handler
// returns it.
//
// It does not wrap the original error, so that errors.Is has the same answer in each replay. Decide by Type or Code.
type StepError struct {
	// Step is the name of the step or call.
	Step string
	// Type is the name of the first exported type in the chain of the error, or else "Error". It is
	// "NonRetryable" for a [Permanent] error, "TimeoutError" after a timeout, and "Canceled" or "Failed" for a
	// call that has ended so.
	Type    string
	Message string
	// Code is that of a [millrace.Error], or of an error with the method Code() string.
	Code string

	key entryKey
}

// Error names the step and its failure.
func (e *StepError) Error() string { return fmt.Sprintf("step %q failed: %s", e.Step, e.Message) }

// stepEntryOf converts what the code of a step has returned. It fails if JSON cannot hold that.
func (e *execution) stepEntryOf(result any, err error) (*millracepb.StepEntry, error) {
	if err == nil {
		text, err := e.encodeResult(result)
		return &millracepb.StepEntry{Value: text}, err
	}
	if bpmn, ok := errors.AsType[*BPMNError](err); ok {
		text, err := variables.Encode(bpmn.Variables)
		if err == nil && e.journal.held.codec != nil {
			text, err = e.encodeResult(bpmn.Variables)
		}
		failure := &millracepb.EntryFailure{Type: bpmnType, Message: shortened(e.journal.held.redact(bpmn.Message)), Code: validText(bpmn.Code)}
		return &millracepb.StepEntry{Value: text, Failure: failure}, err
	}
	message := shortened(e.journal.held.redact(err.Error()))
	return &millracepb.StepEntry{Failure: &millracepb.EntryFailure{Type: typeOf(err), Message: message, Code: validText(codeOf(err))}}, nil
}

func typeOf(err error) string {
	if failure := failureIn(err); failure != nil && failure.Retries != nil && *failure.Retries <= 0 {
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
	if own, ok := errors.AsType[*millrace.Error](err); ok {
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

// decode stores the result of a settled entry in target, or returns its failure.
func (e *execution) decode(key entryKey, result *millracepb.JournalEntry, target any) error {
	var failed error
	text, failure := result.Value, result.Failure
	switch {
	case failure == nil && key.kind == callKind:
		text = cmp.Or(text, "{}")
	case failure == nil:
	case failure.Type == bpmnType:
		bpmn := &BPMNError{Code: failure.Code, Message: failure.Message}
		failed, target = bpmn, &bpmn.Variables
	case failure.Type == journalFullType && key.kind != stepKind:
		return e.refuse(checkError{fmt.Errorf("%s: %s", key, failure.Message)})
	default:
		return &StepError{Step: key.name, Type: failure.Type, Message: failure.Message, Code: failure.Code, key: key}
	}
	if err := e.readValue(key, text, target); err != nil {
		return e.refuse(err)
	}
	return failed
}

func (e *execution) readValue(key entryKey, text string, target any) error {
	text, err := e.opened(text, target)
	switch {
	case variables.MayPass(err):
		return fmt.Errorf("the result of %s cannot be read: %w", key, err)
	case err != nil:
		return unfitError{fmt.Errorf("the result of %s cannot be read: %w", key, err)}
	case text != "" && key.kind == callKind:
		err = variables.DecodeRunResult(text, target)
	case text != "":
		err = variables.Decode(text, target)
	}
	if err != nil {
		return unfitError{fmt.Errorf("expected a result of %s that fits %T, but %w", key, target, err)}
	}
	return nil
}

func isStepFailure(err error) bool {
	return errors.As(err, new(*StepError)) || errors.As(err, new(*BPMNError))
}
