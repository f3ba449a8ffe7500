package worker

import (
	"context"
	"time"

	"millrace.dev/clients/go/gatewaypb"
	"millrace.dev/clients/go/internal/variables"
	"millrace.dev/clients/go/millrace"
)

// progressTimeout is how long one checkpoint may take.
const progressTimeout = 10 * time.Second

// Progress saves a checkpoint: variables local to the element, which the next attempt of the job finds
// among its own. It returns when the broker has them, after 10 s at most. It still works when the
// context of the handler has ended with [ErrClosing].
//
// A failure is logged as worker-progress-failed, so a handler may ignore the error. For a Job that a
// test has made, Progress does nothing.
func (j *Job) Progress(values any) error {
	held := j.held
	if held == nil {
		return nil
	}
	err := held.saveProgress(values)
	if err != nil {
		held.session.log.Warn("checkpoint not written", "code", "worker-progress-failed", "type", held.task.jobType, "jobKey", held.wire.Key, "error", err)
	}
	return err
}

func (h *heldJob) saveProgress(values any) error {
	text, err := variables.Encode(values)
	if err != nil || text == "" {
		return err
	}
	// One at a time, so that an older checkpoint never overwrites a newer one.
	h.progress.Lock()
	defer h.progress.Unlock()
	s := h.session
	s.mu.Lock()
	lost, isOver := h.lost, h.isReporting
	s.mu.Unlock()
	switch {
	case lost != nil && lost != ErrClosing:
		// Another worker may have the job, and newer checkpoints.
		return lost
	case isOver:
		return ErrGone
	}
	ctx, cancel := context.WithTimeout(s.commands, progressTimeout)
	defer cancel()
	request := &gatewaypb.SetVariablesRequest{ElementInstanceKey: h.wire.ElementInstanceKey, Variables: text, Local: true}
	_, err = s.gateway.SetVariables(ctx, request, millrace.WithoutRetry())
	return err
}
