package worker

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"millrace.dev/clients/go/gatewaypb"
	"millrace.dev/clients/go/internal/variables"
)

// A Job is the work at one element of a process instance.
type Job struct {
	Key  int64
	Type string
	// Retries are the attempts that are left, this one included.
	Retries int32
	// Variables is the text of a JSON object. Decode reads it.
	Variables string
	// Headers are the task headers of the model.
	Headers map[string]string

	// ProcessID and ElementID are the ids in the model.
	ProcessID            string
	ElementID            string
	ProcessVersion       int32
	ProcessDefinitionKey int64
	ProcessInstanceKey   int64
	ElementInstanceKey   int64
	TenantID             string

	// id is empty unless the job has moved.
	id   string
	held *heldJob
	wire *gatewaypb.ActivatedJob
	// attempt is nil in the job of an interceptor.
	attempt *attempt
	// checkpoints are those that Variables has.
	checkpoints *checkpoints
	// attemptNumber is 0 if the broker has named none.
	attemptNumber int
	// hasJournal: an earlier run of the handler has made steps.
	hasJournal bool
}

const (
	// idHeader has the id of a job that has moved.
	idHeader      = "millrace:jobId"
	attemptHeader = "millrace:attempt"
	backoffHeader = "millrace:backoff"
	journalHeader = "millrace:journal"
	// interruptedHeader says that in an earlier delivery a step may have run without an entry.
	interruptedHeader = "millrace:interrupted"
	// checkpointHeader says that the variables have the checkpoint of a step.
	checkpointHeader = "millrace:stepCheckpoint"
)

// brokerHeaders are hidden from handlers.
var brokerHeaders = [...]string{idHeader, attemptHeader, backoffHeader, journalHeader, interruptedHeader, checkpointHeader}

// brokerHeader returns one of brokerHeaders, or nothing.
func brokerHeader(wire *gatewaypb.ActivatedJob, name string) string {
	var headers map[string]string
	if strings.Contains(wire.CustomHeaders, name) {
		_ = json.Unmarshal([]byte(wire.CustomHeaders), &headers) // read refuses a job whose headers are broken.
	}
	return headers[name]
}

// isOtherJob tells two deliveries with one key apart: a new broker uses keys again.
func isOtherJob(a, b *gatewaypb.ActivatedJob) bool {
	first, second := brokerHeader(a, idHeader), brokerHeader(b, idHeader)
	return first != "" && second != "" && first != second
}

func hasStoredBackoff(wire *gatewaypb.ActivatedJob) bool {
	return brokerHeader(wire, backoffHeader) != ""
}

// Attempt returns the number of this attempt, from 1, counted over all workers. It rises with each failure
// that uses a retry and with each lost lease. Only Millrace counts; otherwise it is 1.
func (j *Job) Attempt() int { return max(1, j.attemptNumber) }

// ID returns the idempotency key of the job, an opaque text that differs between installations. Unlike Key, it stays the
// same when the process instance moves to another partition or cluster.
func (j *Job) ID() string {
	if j.id != "" {
		return j.id
	}
	return strconv.FormatInt(j.Key, 10)
}

// RunInfo describes the run of an enqueued, scheduled or called job. Its key is [Job.ProcessInstanceKey].
type RunInfo struct {
	// ID is the one that it was enqueued with, if any. A scheduled run has "schedule:" and the id of its schedule.
	ID string
	// EnqueuedAt is by the clock of the broker.
	EnqueuedAt time.Time
	// Attempts are those that it was given. [Job.Attempt] is the number of this one.
	Attempts int
	Tags     []string
}

// Run returns the run of the job. ok is false for a task of a process.
func (j *Job) Run() (run RunInfo, ok bool) {
	wire := j.wire
	if wire == nil || wire.RunEnqueuedAt == nil {
		return RunInfo{}, false
	}
	return RunInfo{
		ID: wire.GetRunId(), EnqueuedAt: time.UnixMilli(*wire.RunEnqueuedAt), Attempts: int(wire.GetRunAttempts()), Tags: slices.Clone(wire.Tags),
	}, true
}

// Decode stores the variables in target, a pointer for encoding/json. Numbers without a Go type keep
// all their digits: they are a json.Number. A handler can return the error: variables of another type
// will not fit the next time either, so the job fails for good. With a codec, it loads the stored
// variables that target has a field for; in Variables they are references.
func (j *Job) Decode(target any) error {
	text, err := j.loaded(target)
	if err != nil {
		return j.unreadable(err, true)
	}
	if err := variables.Decode(text, target); err != nil {
		return j.unreadable(fmt.Errorf("expected variables that fit %T, but %w", target, err), false)
	}
	return nil
}

// Lease returns the time at which the broker gives the job to another worker, as far as this worker
// knows. The worker renews the lease by itself. For a Job that a test has made, it is an hour from now.
func (j *Job) Lease() time.Time {
	if j.held == nil {
		return time.Now().Add(time.Hour)
	}
	j.held.session.mu.Lock()
	defer j.held.session.mu.Unlock()
	if j.attempt != nil && !time.Now().Before(j.held.endsAt) {
		j.held.abort(ErrLeaseEnded)
		j.attempt.isTold.Store(true)
	}
	return j.held.endsAt
}

// ExtendLease sets the lease to end so long from now, for work that cannot be aborted later. After the
// attempt has ended it returns the reason. For a Job that a test has made, it does nothing.
func (j *Job) ExtendLease(ctx context.Context, lease time.Duration) error {
	if j.held == nil || j.held.task.isDry {
		return nil
	}
	if err := j.refusal(false); err != nil {
		return err
	}
	return j.held.extend(ctx, lease)
}

// read makes a Job of what the broker sent. The error says why it cannot be read.
func read(wire *gatewaypb.ActivatedJob, held *heldJob) (*Job, error) {
	// The whole text is read once, by Decode.
	if text := strings.TrimSpace(wire.Variables); text != "" && (text[0] != '{' || text[len(text)-1] != '}') {
		return nil, fmt.Errorf("expected variables that are a JSON object, but got %.100q", text)
	}
	job := &Job{
		Key:                  wire.Key,
		Type:                 wire.Type,
		Retries:              wire.Retries,
		Variables:            wire.Variables,
		ProcessID:            wire.BpmnProcessId,
		ElementID:            wire.ElementId,
		ProcessVersion:       wire.ProcessDefinitionVersion,
		ProcessDefinitionKey: wire.ProcessDefinitionKey,
		ProcessInstanceKey:   wire.ProcessInstanceKey,
		ElementInstanceKey:   wire.ElementInstanceKey,
		TenantID:             wire.TenantId,
		held:                 held,
		wire:                 wire,
	}
	if wire.CustomHeaders == "" || wire.CustomHeaders == "{}" {
		return job, nil
	}
	if err := json.Unmarshal([]byte(wire.CustomHeaders), &job.Headers); err != nil {
		return nil, fmt.Errorf("expected custom headers that are a JSON object with texts, but %w", err)
	}
	job.id, job.hasJournal = job.Headers[idHeader], job.Headers[journalHeader] != ""
	if text := job.Headers[attemptHeader]; text != "" {
		job.attemptNumber, _ = strconv.Atoi(text)
	}
	for _, name := range brokerHeaders {
		delete(job.Headers, name)
	}
	return job, nil
}
