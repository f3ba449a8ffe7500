// Calls the user's hook Options.OnFailure when the broker has confirmed the failure of a job.

package worker

import (
	"errors"

	"millrace.dev/clients/go/millracepb"
)

// A FailedAttempt is what [Options.OnFailure] learns.
type FailedAttempt struct {
	// Err is the error of the handler, or says why its result was refused. A panic is a [*PanicError], and a time-out is
	// context.DeadlineExceeded.
	Err error
	// Final: no attempt is left, so the job has an incident or has failed for good.
	Final bool
}

// noteFailure precedes the report of a failure.
func (h *heldJob) noteFailure(fail *millracepb.FailOutcome, cause error) {
	if cause == nil {
		cause = errors.New(fail.Message)
	}
	h.failure = &FailedAttempt{Err: cause, Final: fail.Retries <= 0}
	h.session.failures.write(h, fail, cause)
}

// beginHook starts the hook. Up to the worker's max, hooks run without a "credit" (a concurrency slot). Each further
// one takes a credit, which slows down the fetching of jobs, or hooks that hang would fill the memory. The session is
// locked.
func (h *heldJob) beginHook() {
	s := h.session
	s.hooks++
	takesCredit := s.hooks > s.pool.max
	if takesCredit {
		s.pool.overdraw(h.task)
	}
	go func() {
		defer s.count(&s.hooks, -1)
		if takesCredit {
			defer s.pool.release(h.task, 1)
		}
		defer s.logPanic(h, "OnFailure has panicked", "code", "worker-on-failure", "type", h.task.jobType, "jobKey", h.wire.Key)
		s.worker.options.OnFailure(s.commands, h.detachedJob(), *h.failure)
	}()
}

// detachedJob returns as much of the job as can be read. An unreadable value may be why it has failed.
func (h *heldJob) detachedJob() *Job {
	job, err := read(h.delivery(), nil)
	if err != nil {
		return &Job{Key: h.wire.Key, Type: h.wire.Type, ProcessInstanceKey: h.wire.ProcessInstanceKey, wire: h.wire}
	}
	if h.codec != nil {
		if opened, err := h.codec.Decode(h.session.commands, job.Variables); err == nil {
			job.Variables = opened
		}
	}
	return job
}
