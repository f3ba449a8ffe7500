// Tells the broker of steps that have no entry. All of it runs with the journal locked.

package worker

import (
	"slices"

	"millrace.dev/clients/go/millracepb"
)

// markStart precedes the code of a step with an undo.
func (r *legacyRun) markStart(u *use) {
	if r.journal.position(undoKey) < 0 && len(r.marks) == 0 {
		r.results = append(r.results, undoEntry(undoKey))
	}
	r.starts, r.marks[u] = append(r.starts, u), false
}

// markFailures precedes the outcome. The broker then renews no attempts until the run has passed these steps, and knows that their
// outcome is not lost.
func (r *legacyRun) markFailures() {
	for u := range r.marks {
		if !slices.Contains(r.starts, u) {
			r.failed = append(r.failed, u.key)
		}
	}
	r.failed = slices.DeleteFunc(r.failed, func(key entryKey) bool { return r.journal.position(key) >= 0 })
	r.isFailedDue = len(r.failed) > 0
	r.drain()
}

// takeMarks puts those that are due into a request, and returns the steps that may begin after it.
func (r *legacyRun) takeMarks(request *millracepb.WriteJournalRequest) (starts []*use) {
	var started, failed []entryKey
	if r.stop == nil {
		starts, r.starts = r.starts, nil
	}
	for _, u := range starts {
		started = append(started, u.key)
	}
	if r.isFailedDue {
		failed, r.isFailedDue = r.failed, false
	}
	request.Marks = marksOf(started, failed)
	return starts
}
