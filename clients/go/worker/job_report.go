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
	// reportEvery is the time between two rounds of calls for a job.
	reportEvery = time.Second
	// flushTimeout is how long an outcome waits for the rest, and repeatAfter the pause after a failed call meanwhile.
	flushTimeout = 30 * time.Second
	repeatAfter  = 250 * time.Millisecond
	// linesMax may wait, which is all that the history keeps of a job.
	linesMax        = 1_000
	linesPerCallMax = 100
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
	r.change(func() {
		r.progress = &millracepb.JobProgress{Done: done, Total: of, Message: j.held.lineText(message)}
	})
}

// Logger returns the logger of the worker, with the type and the key of the job. The lines of a handler
// from the level info on also go to the history of the job, up to 1,000 a second; see [WithoutJobLogs]. For a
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

// isReplaying reports whether the handler is replaying durable steps that an earlier attempt has recorded.
func (j *Job) isReplaying() bool {
	steps := j.attempt.steps.Load()
	return j.hasJournal && (steps == nil || !steps.isLive.Load())
}

func cutText(text string) string { return fmt.Sprintf("%.*s", textMax, validText(text)) }

type logLine struct {
	level   millracepb.LogLevel
	message string
	written time.Time
}

// A reporter collects what a handler says, and sends it.
type reporter struct {
	held *heldJob
	// sending is full during a call.
	sending  chan struct{}
	warnOnce sync.Once

	mu sync.Mutex
	// progress and lines are what the broker has not confirmed yet.
	progress *millracepb.JobProgress
	lines    []logLine
	// first is the number of the first waiting line, and confirmed the number of lines that the broker knows of. The
	// lines between the two were dropped.
	first, confirmed uint32
	// isDue: a timer is set, or its call is under way. isOff: the broker takes no reports.
	isDue, isOff bool
}

func (r *reporter) change(apply func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.isOff {
		return
	}
	apply()
	if len(r.lines) > linesMax {
		r.forget(nil, r.first+1)
	}
	if !r.isDue {
		r.isDue = true
		time.AfterFunc(reportEvery, r.tick)
	}
}

func (r *reporter) hasNews() bool {
	return !r.isOff && (r.progress != nil || len(r.lines) > 0) && r.held.session.commands.Err() == nil
}

func (r *reporter) end() uint32 { return r.first + uint32(len(r.lines)) }

// forget drops this progress, and the lines before number end.
func (r *reporter) forget(progress *millracepb.JobProgress, end uint32) {
	if r.progress == progress {
		r.progress = nil
	}
	if end > r.first {
		r.lines, r.first = r.lines[end-r.first:], end
	}
}

func (r *reporter) tick() {
	_ = r.send(r.held.session.commands) // What may still succeed stays for the next round.
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.isDue = r.hasNews(); r.isDue {
		time.AfterFunc(reportEvery, r.tick)
	}
}

// flush sends the rest. The reporter may be nil.
func (r *reporter) flush() {
	if r == nil {
		return
	}
	ctx, cancel := context.WithTimeout(r.held.session.commands, flushTimeout)
	defer cancel()
	err := r.send(ctx)
	for isOutage(err) && ctx.Err() == nil {
		time.Sleep(repeatAfter)
		err = r.send(ctx)
	}
	if err != nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.forget(r.progress, r.end())
	}
}

// isOutage reports whether the outcome of the job could not be sent either.
func isOutage(err error) bool {
	return errors.Is(err, millrace.Unavailable) || errors.Is(err, millrace.DeadlineExceeded)
}

// send makes the calls for what is waiting now, until one fails.
func (r *reporter) send(ctx context.Context) error {
	select {
	case r.sending <- struct{}{}:
		defer func() { <-r.sending }()
	case <-ctx.Done():
		return ctx.Err()
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for end, isFirst := r.end(), true; r.hasNews() && (isFirst || r.first < end); isFirst = false {
		if err := r.call(ctx); err != nil {
			return err
		}
	}
	return nil
}

// call releases the lock while it waits. Lines stay queued until they are confirmed, and the offset lets the broker
// skip repeated ones.
func (r *reporter) call(ctx context.Context) error {
	var lines []*millracepb.LogLine
	for _, line := range r.lines[:min(len(r.lines), linesPerCallMax)] {
		lines = append(lines, &millracepb.LogLine{Level: line.level, Message: line.message, AgeMs: new(time.Since(line.written).Milliseconds())})
	}
	request := &millracepb.ReportProgressRequest{Progress: r.progress, Lines: lines, DroppedLines: r.first - r.confirmed, Offset: new(r.confirmed)}
	progress, end := r.progress, r.first+uint32(len(lines))
	r.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, progressTimeout)
	defer cancel()
	delivery := r.held.delivery()
	request.JobKey, request.LeaseToken = delivery.Key, delivery.GetJobLeaseToken()
	_, err := r.held.session.reports.ReportProgress(ctx, request, millrace.WithoutRetry())
	r.mu.Lock()
	r.isOff = errors.Is(err, millrace.Unimplemented)
	if err == nil {
		r.confirmed = end
	}
	if !isOutage(err) && !errors.Is(err, millrace.ResourceExhausted) {
		r.forget(progress, end)
	}
	return err
}
