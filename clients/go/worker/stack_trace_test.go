package worker

import (
	"errors"
	"fmt"
	"testing"

	"millrace.dev/clients/go/gatewaypb"
)

type tracedError struct{ error }

func (e tracedError) Format(state fmt.State, _ rune) {
	_, _ = fmt.Fprint(state, e.Error())
	if state.Flag('+') {
		_, _ = fmt.Fprint(state, "\nmain.charge\n\tmain.go:7")
	}
}

func TestAFailureHasTheStackOfItsError(t *testing.T) {
	plain := errors.New("down")
	for want, err := range map[string]error{"": plain, "down\nmain.charge\n\tmain.go:7": tracedError{plain}} {
		fail := (&task{backoff: defaultBackoff}).failureOf(&gatewaypb.ActivatedJob{}, Permanent(err)).GetFail()
		if fail.Message != "down" || fail.GetStackTrace() != want {
			t.Errorf("expected the trace %q, but got %v", want, fail)
		}
	}
}
