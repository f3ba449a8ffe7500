// The progress and the log lines of a job. The rules are those of the worker protocol, "Progress and logs".

package worker

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"millrace.dev/clients/go/millrace"
	"millrace.dev/clients/go/millracepb"
)

const (
	// reportEvery is the time between two calls for a job.
	reportEvery = time.Second
	// flushTimeout is how long an outcome waits for the last call.
	flushTimeout = time.Second
	linesMax     = 100
	// textMax is one character more than the broker keeps, so that it marks the cut.
	textMax = 1001
	// unitsMax is the largest number that the broker takes.
	unitsMax = 1<<53 - 1
)

// Report says how far the job has come, for `millrace show` and the API. of is 0 if the total is unknown.
// It returns at once, and the latest report is sent each second. A negative number is ignored, and logged
// as worker-report-ignored. For a Job that a test has made, and with other brokers than Millrace, it does nothing.
func (j *Job) Report(done, of int64, message string) {
	r := j.reporter()
	if r == nil {
		return
	}
	if min(done, of) < 0 || max(done, of) > unitsMax {
		r.warnOnce.Do(func() {
			j.held.session.log.Warn("progress ignored: expected numbers from 0", "code", "worker-report-ignored", "jobKey", j.Key, "done", done, "of", of)
		})
		return
	}
	r.change(func(next *millracepb.ReportProgressRequest) {
		next.Progress = &millracepb.JobProgress{Done: done, Total: of, Message: j.held.lineText(message)}
	})
}

// Logger returns the logger of the worker, with the type and the key of the job. The lines of a handler
// from the level info on also go to the history of the job, up to 100 a second; see [WithoutJobLogs]. For a
// Job that a test has made, it is slog.Default().
func (j *Job) Logger() *slog.Logger {
	if j.held == nil {
		return slog.Default()
	}
	own := j.held.session.log.With("type", j.Type, "jobKey", j.Key)
	if j.held.task.keepsLogs {
		return own
	}
	return slog.New(&jobLog{next: own.Handler(), job: j})
}

// reporter returns nil for a job that can send nothing.
func (j *Job) reporter() *reporter {
	h := j.held
	if h == nil || j.attempt == nil || j.attempt.hasReturned.Load() || h.delivery().GetJobLeaseToken() == "" {
		return nil
	}
	if h.reporter.Load() == nil {
		h.reporter.CompareAndSwap(nil, &reporter{held: h, sending: make(chan struct{}, 1)})
	}
	return h.reporter.Load()
}

// isReplaying reports whether the handler repeats what an earlier run has done.
func (j *Job) isReplaying() bool {
	steps := j.attempt.steps.Load()
	return j.hasJournal && (steps == nil || !steps.isLive.Load())
}

func cutText(text string) string { return fmt.Sprintf("%.*s", textMax, validText(text)) }

// A reporter collects what a handler says, and sends it.
type reporter struct {
	held *heldJob
	// sending is full during a call.
	sending  chan struct{}
	warnOnce sync.Once

	mu   sync.Mutex
	next *millracepb.ReportProgressRequest
	// dropped counts lines that the broker has not got.
	dropped uint32
	// isDue: a timer is set, or its call is under way. isOff: the broker takes no reports.
	isDue, isOff bool
}

func (r *reporter) change(apply func(next *millracepb.ReportProgressRequest)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.isOff {
		return
	}
	if r.next == nil {
		r.next = &millracepb.ReportProgressRequest{}
	}
	apply(r.next)
	if len(r.next.Lines) > linesMax {
		r.next.Lines = r.next.Lines[1:]
		r.dropped++
	}
	if !r.isDue {
		r.isDue = true
		time.AfterFunc(reportEvery, r.tick)
	}
}

func (r *reporter) tick() {
	r.send(progressTimeout)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.isDue = r.next != nil; r.isDue {
		time.AfterFunc(reportEvery, r.tick)
	}
}

// flush sends the rest. The reporter may be nil.
func (r *reporter) flush() {
	if r != nil {
		r.send(flushTimeout)
	}
}

func (r *reporter) send(timeout time.Duration) {
	s := r.held.session
	ctx, cancel := context.WithTimeout(s.commands, timeout)
	defer cancel()
	select {
	case r.sending <- struct{}{}:
		defer func() { <-r.sending }()
	case <-ctx.Done():
		return
	}
	r.mu.Lock()
	request := r.next
	if request == nil || r.isOff {
		r.next = nil
		r.mu.Unlock()
		return
	}
	request.DroppedLines, r.next, r.dropped = r.dropped, nil, 0
	r.mu.Unlock()
	delivery := r.held.delivery()
	request.JobKey, request.LeaseToken = delivery.Key, delivery.GetJobLeaseToken()
	if _, err := s.reports.ReportProgress(ctx, request, millrace.WithoutRetry()); err != nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.dropped += request.DroppedLines + uint32(len(request.Lines))
		r.isOff = errors.Is(err, millrace.Unimplemented)
	}
}
