// Tests new handler code against unfinished runs (enqueued jobs). It replays the handler against each run's journal,
// the record of its durable steps. A run "departs" if the handler no longer matches that record.

package worker

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"
	"millrace.dev/clients/go/api"
	"millrace.dev/clients/go/gatewaypb"
	"millrace.dev/clients/go/millrace"
	"millrace.dev/clients/go/millracepb"
)

const (
	// checkTimeout is how long the replay of one run may take.
	checkTimeout = 30 * time.Second
	// checksMax is the number of runs that are replayed at a time.
	checksMax = 32
)

// errChecked ends a replay that has come to the end of its journal.
var errChecked = fmt.Errorf("%w: it was only checked", errHalted)

// A ReplayReport is the result of [CheckReplay].
type ReplayReport struct {
	// Checked is the number of open runs, with those that depart.
	Checked    int
	Departures []Departure
}

// A Departure is a run that the checked handler could not continue or undo. For a run that an old release has started,
// it can also mean that today's rules would refuse the same steps in a new run.
type Departure struct {
	Key int64
	// ID is empty if the run has none.
	ID      string
	Problem string
}

// CheckReplay replays the open runs of a job type in the client's tenant, and names those that do not fit the handler.
// Call it before a deployment, and with the old handler before a rollback.
// No step runs and nothing is written, but the code between steps does run, for up to 32
// runs at a time. A replay that takes more than 30 s departs. It needs the permission to read.
func CheckReplay(ctx context.Context, client *millrace.Client, jobType string, handler Handler) (report ReplayReport, err error) {
	request := api.ListRunsRequest{PageSize: checksMax, Filter: api.RunFilter{Types: []string{jobType}, States: []api.RunState{
		api.RunStateDelayed, api.RunStateWaiting, api.RunStateRunning, api.RunStateSleeping, api.RunStateRetrying, api.RunStateFailed,
	}}}
	for {
		page, err := client.API().ListRuns(ctx, request)
		if err != nil {
			return report, err
		}
		open := slices.DeleteFunc(page.Runs, func(run api.Run) bool { return !run.EndedAt.IsZero() })
		problems, errs := make([]error, len(open)), make([]error, len(open))
		var checks sync.WaitGroup
		for index, run := range open {
			checks.Go(func() { problems[index], errs[index] = checkRun(ctx, client, run, handler) })
		}
		checks.Wait()
		for index, run := range open {
			if errors.Is(errs[index], millrace.NotFound) {
				continue
			} else if errs[index] != nil {
				return report, errs[index]
			}
			report.Checked++
			if problems[index] != nil {
				report.Departures = append(report.Departures, Departure{Key: run.Key, ID: run.ID, Problem: problems[index].Error()})
			}
		}
		if request.PageToken = page.NextPageToken; request.PageToken == "" {
			return report, nil
		}
	}
}

// checkRun fails with NotFound for a run that has ended, or is being undone.
func checkRun(ctx context.Context, client *millrace.Client, run api.Run, handler Handler) (problem, err error) {
	request := &millracepb.GetRunJournalRequest{Ref: &millracepb.RunRef{Key: run.Key}}
	stored, err := millracepb.NewRunsClient(client.Conn()).GetRunJournal(ctx, request)
	state := stored.GetJournal()
	if state.GetUndoing() {
		return nil, millrace.NotFound
	}
	// Any code fits an empty journal. It is not replayed, because a handler without steps would really do its work.
	if err != nil || len(state.GetSettled())+len(state.GetOpen().GetEntries()) == 0 {
		return nil, err
	}
	header, err := proto.Marshal(state)
	if err != nil {
		return nil, err
	}
	wire := &gatewaypb.ActivatedJob{
		Key: stored.JobKey, Type: run.Type, ProcessInstanceKey: run.Key, BpmnProcessId: "job." + run.Type, TenantId: run.TenantID,
		Retries: 1, Variables: stored.Variables, RunId: &run.ID, Tags: run.Tags,
		CustomHeaders: fmt.Sprintf(`{%q:%q,%q:"%d"}`, journalHeader, base64.StdEncoding.EncodeToString(header), attemptHeader, run.Attempt),
	}
	if !run.EnqueuedAt.IsZero() {
		wire.RunEnqueuedAt = proto.Int64(run.EnqueuedAt.UnixMilli())
	}
	limited, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	problems := make(chan error, 1)
	go func() { problems <- replayDry(limited, client, wire, handler) }()
	select {
	case problem = <-problems:
	case <-limited.Done():
		problem = fmt.Errorf("expected the replay to end within %s, but it did not. Put what the handler waits for into steps", checkTimeout)
	}
	if errors.Is(problem, ErrGone) {
		return nil, millrace.NotFound
	}
	return problem, ctx.Err()
}

// replayDry returns why a job departs, or nil. The job has no lease token, so it sends no reports.
func replayDry(ctx context.Context, client *millrace.Client, wire *gatewaypb.ActivatedJob, handler Handler) (problem error) {
	var returned error
	// The outcome is dropped, because a codec would otherwise upload it to its object store.
	withoutOutcome := func(next Handler) Handler {
		return func(ctx context.Context, job *Job) (any, error) {
			_, returned = guarded(next)(ctx, job)
			return nil, nil
		}
	}
	w := New(client, Options{})
	w.Handle(wire.Type, handler, WithInterceptors(withoutOutcome), func(t *task) { t.isDry = true })
	s, endDemand, endCommands := w.open(ctx, client.Conn(), slog.New(slog.DiscardHandler))
	defer endDemand()
	defer endCommands()
	s.values = ctx
	h := &heldJob{session: s, wire: wire, task: w.tasks[0], endsAt: time.Now().Add(2 * checkTimeout), isConcluded: true}
	if _, err := s.work(h); err != nil {
		return err
	}
	r := h.attempt.steps.Load()
	r.journal.mu.Lock()
	defer r.journal.mu.Unlock()
	if problem = r.dryProblem(returned); problem == nil || errors.Is(problem, ErrGone) {
		return problem
	}
	return errors.New(h.redact(problem.Error()))
}
