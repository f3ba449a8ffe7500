package worker

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"millrace.dev/clients/go/gatewaypb"
)

type circular struct{}

func (circular) Error() string     { return "circular" }
func (c circular) Unwrap() []error { return []error{c, c} }

type unprintable struct{}

func (unprintable) Error() string { panic("no text") }

func TestAWrappedNilIsNoError(t *testing.T) {
	if Permanent(nil) != nil || RetryAfter(nil, time.Minute) != nil {
		t.Error("expected nil for nil")
	}
}

func TestAnyErrorGivesOneFailure(t *testing.T) {
	reason := errors.New("down")
	short, long, permanent := RetryAfter(reason, time.Second), RetryAfter(reason, time.Minute), Permanent(reason)
	for name, test := range map[string]struct {
		err       error
		retries   int32
		backoffMs int64
	}{
		"permanent first":    {errors.Join(permanent, long), 0, 0},
		"permanent last":     {errors.Join(long, reason, fmt.Errorf("inner: %w", errors.Join(short, permanent))), 0, 0},
		"longer wait first":  {errors.Join(long, short), 2, 60_000},
		"longer wait last":   {errors.Join(short, long), 2, 60_000},
		"an override":        {RetryAfter(permanent, time.Second), 2, 1_000},
		"no cause":           {&Failure{Retries: new(int32)}, 0, 0},
		"a negative wait":    {&Failure{Err: reason, Backoff: -1}, 2, 10_000},
		"a nil pointer":      {Permanent((*BPMNError)(nil)), 0, 0},
		"a nil inside":       {errors.Join(reason, (*Failure)(nil)), 2, 10_000},
		"a circle":           {circular{}, 2, 10_000},
		"a text that panics": {Permanent(unprintable{}), 0, 0},
	} {
		fail := (&task{backoff: defaultBackoff}).outcomeOf(&gatewaypb.ActivatedJob{Retries: 3}, nil, readable(test.err)).GetFail()
		if fail.GetMessage() == "" || fail.Retries != test.retries || fail.BackoffMs != test.backoffMs {
			t.Errorf("%s: expected %d retries after %d ms, but got %v", name, test.retries, test.backoffMs, fail)
		}
	}
}
