package millrace

import (
	"testing"
	"time"
)

func TestTheEditionLetsTheLatestCallWin(t *testing.T) {
	for _, one := range []struct {
		request EnqueueRequest
		edition int
		rule    IfExists
		hasMax  bool
	}{
		{EnqueueRequest{Debounce: time.Second}, 2027, IfExistsAfter, false},
		{EnqueueRequest{IfExists: IfExistsAfter}, 2027, IfExistsAfter, true},
		{EnqueueRequest{IfExists: IfExistsReplace}, 2027, IfExistsReplace, false},
		{EnqueueRequest{Debounce: time.Second}, 0, "", false},
		{EnqueueRequest{IfExists: IfExistsAfter}, 0, IfExistsAfter, false},
	} {
		job, err := one.request.typed(one.edition)
		if err != nil || IfExists(job.IfExists) != one.rule || (job.DebounceMax != nil) != one.hasMax ||
			int(valueOf(valueOf(job.Options).Edition)) != one.edition {
			t.Errorf("%+v gives %+v, %v", one, job, err)
		}
	}
}
