// Keeps panics and runtime.Goexit in the user's code from ending the worker: they fail only their job.

package worker

import (
	"errors"
	"fmt"
	"runtime/debug"

	"millrace.dev/clients/go/millracepb"
)

// A PanicError is the [FailedAttempt.Err] of a handler that has panicked. It does not wrap its Value, because a panic is an ordinary
// failure even with a [*BPMNError].
type PanicError struct {
	// Value is the argument of panic.
	Value any
	// Stack is that of the goroutine, as debug.Stack writes it.
	Stack []byte
}

// Error has the value and the stack.
func (e *PanicError) Error() string { return fmt.Sprintf("panic: %v\n%s", e.Value, e.Stack) }

// run works on a job and reports its outcome, even if the user's handler or backoff function panics or exits.
func (s *session) run(held *heldJob) {
	var end *outcome
	var cause error
	hasReturned := false
	defer func() {
		if !hasReturned {
			cause = errors.New("the handler called runtime.Goexit")
			if reason := recover(); reason != nil {
				cause = &PanicError{reason, debug.Stack()}
			}
			fail := &millracepb.FailOutcome{Retries: max(0, held.delivery().Retries-1), Message: shortened(cause.Error())}
			if fail.Retries > 0 && !hasStoredBackoff(held.delivery()) {
				fail.BackoffMs = defaultBackoff(int(fail.Retries)).Milliseconds()
			}
			end = failed(held.wire.Key, fail)
		}
		held.redactOutcome(end)
		s.conclude(held, end, cause)
	}()
	end, cause = s.work(held)
	hasReturned = true
}

// writeGuarded turns a panic of a value's own code, such as MarshalJSON, into the error of a value that cannot be written.
func writeGuarded[T any](write func() (T, error)) (value T, err error) {
	defer func() {
		if reason := recover(); reason != nil {
			err = fmt.Errorf("expected a result that can be written as JSON, but: %w", &PanicError{reason, debug.Stack()})
		}
	}()
	return write()
}

// logPanic is deferred around a callback of the user, so that its panic does not end the process. held is the job
// that the callback gets, or nil.
func (s *session) logPanic(held *heldJob, message string, fields ...any) {
	if reason := recover(); reason != nil {
		s.log.Error(message, append(fields, "error", held.loggable(&PanicError{reason, debug.Stack()}))...)
	}
}
