// The errors of the payload codec, which encrypts variables and offloads large ones to an object store.

package codec

import (
	"errors"
	"fmt"
)

// A Failure says why a value cannot be written or read. Failures are errors, so that errors.Is finds
// them. No message has the value.
type Failure string

// The failures of docs/reference/codec-format.md.
const (
	Malformed     Failure = "malformed"
	NotConfigured Failure = "not-configured"
	NoSubject     Failure = "no-subject"
	KeyMissing    Failure = "key-missing"
	KeyDeleted    Failure = "key-deleted"
	ObjectMissing Failure = "object-missing"
	Damaged       Failure = "damaged"
	TooLarge      Failure = "too-large"
	Unavailable   Failure = "unavailable"
)

// Error returns the name of the failure.
func (f Failure) Error() string { return string(f) }

// Retryable reports whether the failure is temporary. Only [Unavailable] is.
func (f Failure) Retryable() bool { return f == Unavailable }

func fail(failure Failure, format string, values ...any) error {
	return fmt.Errorf("%w: %w", failure, fmt.Errorf(format, values...))
}

func malformed(problem string) error {
	return fail(Malformed, "expected an envelope of the codec, but %s. Set the variable anew", problem)
}

// ofStore turns any other error of the key store or the object store into the temporary failure Unavailable.
func ofStore(store string, err error) error {
	if errors.As(err, new(Failure)) {
		return err
	}
	return fail(Unavailable, "the %s store of the codec has failed: %w", store, err)
}

func ofVariable(name string, err error) error { return fmt.Errorf("variable %q: %w", name, err) }
