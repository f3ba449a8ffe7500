package millrace

import (
	"testing"
	"time"
)

func TestTheLatestCallWins(t *testing.T) {
	for _, one := range []struct {
		request EnqueueRequest
		rule    IfExists
		hasMax  bool
	}{
		{EnqueueRequest{Debounce: time.Second}, IfExistsAfter, false},
		{EnqueueRequest{IfExists: IfExistsAfter}, IfExistsAfter, true},
		{EnqueueRequest{IfExists: IfExistsReplace}, IfExistsReplace, false},
	} {
		job, err := one.request.typed(false)
		if err != nil || IfExists(job.IfExists) != one.rule || (job.DebounceMax != nil) != one.hasMax {
			t.Errorf("%+v gives %+v, %v", one, job, err)
		}
	}
}

func TestWhatFollowsTheLastAttemptIsExplicit(t *testing.T) {
	for given, fails := range map[Exhausted]bool{0: true, ExhaustedFail: true, ExhaustedIncident: false} {
		if got := (JobOptions{OnExhausted: given}).typed().FailWhenExhausted; got == nil || *got != fails {
			t.Errorf("expected %v for %d, but got %v", fails, given, got)
		}
	}
}
