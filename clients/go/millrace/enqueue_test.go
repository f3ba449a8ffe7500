package millrace

import (
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"millrace.dev/clients/go/api"
	"millrace.dev/clients/go/internal/hooks"
)

func TestTheLatestCallWins(t *testing.T) {
	for _, one := range []struct {
		request EnqueueRequest
		rule    IfExists
		hasMax  bool
	}{
		{EnqueueRequest{Debounce: time.Second}, IfExistsAfter, false},
		{EnqueueRequest{Debounce: time.Second, IfExists: IfExistsKeep}, IfExistsAfter, false},
		{EnqueueRequest{Debounce: time.Second, IfExists: IfExistsAfter}, IfExistsAfter, false},
		{EnqueueRequest{IfExists: IfExistsAfter}, IfExistsAfter, true},
		{EnqueueRequest{IfExists: IfExistsReplace}, IfExistsReplace, false},
	} {
		job, err := one.request.typed(false)
		if err != nil || IfExists(job.IfExists) != one.rule || (job.DebounceMax != nil) != one.hasMax {
			t.Errorf("%+v gives %+v, %v", one, job, err)
		}
	}
}

func TestJobsAreSplitByBytesAndByNumber(t *testing.T) {
	for bytes, want := range map[int]int{10: jobsPerCall, 50_000: 5, 3_000_000: 1} {
		items := slices.Repeat([]api.EnqueueJobRequest{{Variables: hooks.Encoded(strings.Repeat("x", bytes))}}, 150)
		if got := len(firstGroup(items)); got != want {
			t.Errorf("expected %d jobs of %d bytes in a call, but got %d", want, bytes, got)
		}
	}
}

func TestTheStatus413OfAProxyMeansTooLarge(t *testing.T) {
	failure := errorFrom(status.Error(codes.Unknown, "unexpected HTTP status code received from server: 413 (Request Entity Too Large)"), "")
	if !failure.IsTooLarge() || failure.Retryable {
		t.Errorf("expected a request that is too large, but got %+v", failure)
	}
}

func TestWhatFollowsTheLastAttemptIsExplicit(t *testing.T) {
	for given, fails := range map[Exhausted]bool{0: true, ExhaustedFail: true, ExhaustedIncident: false} {
		if got := (JobOptions{OnExhausted: given}).typed().FailWhenExhausted; got == nil || *got != fails {
			t.Errorf("expected %v for %d, but got %v", fails, given, got)
		}
	}
}
