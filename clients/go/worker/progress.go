// Checkpoints: variables that a handler saves during an attempt, so that the next attempt can continue from them.

package worker

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"time"

	"google.golang.org/protobuf/proto"
	"millrace.dev/clients/go/gatewaypb"
	"millrace.dev/clients/go/internal/variables"
	"millrace.dev/clients/go/millrace"
	"millrace.dev/clients/go/millracepb"
)

// progressTimeout is how long one checkpoint may take.
const progressTimeout = 10 * time.Second

// Progress saves a checkpoint: variables local to the element, which the next attempt of the job finds
// among its own. It returns when the broker has them, after 10 s at most. It still works when the
// context of the handler has ended with [ErrClosing] or at its timeout. After the first
// step, a checkpoint is saved only inside a step that runs alone, and ends with that step.
//
// A failure is logged as worker-progress-failed, so a handler may ignore the error. After the attempt
// has ended, the error is the reason. For a Job that a test has made, Progress does nothing.
func (j *Job) Progress(values any) error {
	held := j.held
	if held == nil {
		return nil
	}
	err := j.saveProgress(values)
	if err != nil && !Interrupted(err) {
		held.session.log.Warn("checkpoint not written", "code", "worker-progress-failed", "type", held.task.jobType, "jobKey", held.wire.Key, "error", err)
	}
	return err
}

func (j *Job) saveProgress(values any) error {
	h := j.held
	values = variables.InStandardForm(values)
	text, err := variables.Encode(values)
	if err != nil || text == "" {
		return err
	}
	if isAdmitted, err := j.admitCheckpoint(); !isAdmitted {
		return err
	}
	var inStep *bool
	if h.loneStep.Load() != nil {
		inStep = proto.Bool(true)
	}
	// Send the emitted output first: a checkpoint covers all output that the broker has when it arrives.
	h.output.Load().flush()
	// One at a time, so that an older checkpoint never overwrites a newer one.
	h.progress.Lock()
	defer h.progress.Unlock()
	if err := j.refusal(true); err != nil {
		return err
	}
	h.remember(text)
	s := h.session
	ctx, cancel := context.WithTimeout(s.commands, progressTimeout)
	defer cancel()
	if h.codec != nil {
		if text, err = apart(ctx, func(ctx context.Context) (string, error) { return h.codec.Encode(ctx, values) }); err != nil {
			return err
		}
	}
	if h.delivery().GetJobLeaseToken() != "" {
		err = h.fenced(func(delivery *gatewaypb.ActivatedJob) error {
			request := &millracepb.SaveCheckpointRequest{JobKey: delivery.Key, LeaseToken: delivery.GetJobLeaseToken(), Variables: text, InStep: inStep}
			_, err := s.attempts.SaveCheckpoint(ctx, request, millrace.WithoutRetry())
			return err
		})
		if errors.Is(err, millrace.NotFound) {
			return errors.Join(j.refusal(false), err)
		}
		if !errors.Is(err, millrace.Unimplemented) {
			return err
		}
	}
	request := &gatewaypb.SetVariablesRequest{ElementInstanceKey: h.wire.ElementInstanceKey, Variables: text, Local: true}
	_, err = s.gateway.SetVariables(ctx, request, millrace.WithoutRetry())
	return err
}

// checkpoints are the latest values that a job has saved. They are replaced, never changed.
type checkpoints map[string]json.RawMessage

// remember keeps a checkpoint for the next attempt in this worker.
func (h *heldJob) remember(text string) {
	if !h.task.hasInterceptors {
		return
	}
	saved := checkpoints{}
	_ = json.Unmarshal([]byte(text), &saved) // Encode has written it.
	all := checkpoints{}
	if earlier := h.checkpoints.Load(); earlier != nil {
		maps.Copy(all, *earlier)
	}
	maps.Copy(all, saved)
	h.checkpoints.Store(&all)
}

// addCheckpoints puts the checkpoints into the variables that these do not have yet.
func (j *Job) addCheckpoints() {
	if j.held == nil {
		return
	}
	saved := j.held.checkpoints.Load()
	all := checkpoints{}
	// Variables that cannot be read stay as they are: Decode says what is wrong with them.
	if saved == j.checkpoints || variables.Decode(j.Variables, &all) != nil || all == nil {
		return
	}
	maps.Copy(all, *saved)
	if text, err := json.Marshal(all); err == nil {
		j.Variables, j.checkpoints = string(text), saved
	}
}
