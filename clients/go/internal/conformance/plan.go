// How the program follows a plan of durable steps.

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"millrace.dev/clients/go/millrace"
	"millrace.dev/clients/go/worker"
)

type action struct {
	Op, Name, Gate string
	Ms, Attempts   int
	Fail, Caught   bool
	Branches       [][]action
}

// follow returns the value of each action.
func follow(ctx context.Context, job *worker.Job, plan []action) ([]any, error) {
	values := make([]any, 0, len(plan))
	for _, a := range plan {
		value, err := a.act(ctx, job)
		var failed *worker.StepError
		var bpmn *worker.BPMNError
		switch {
		case a.Caught && errors.As(err, &failed):
			value = failed.Message
		case a.Caught && errors.As(err, &bpmn):
			value = bpmn.Code
		case err != nil:
			return nil, err
		}
		values = append(values, value)
	}
	return values, nil
}

func (a action) act(ctx context.Context, job *worker.Job) (any, error) {
	duration := time.Duration(a.Ms) * time.Millisecond
	switch a.Op {
	case "step":
		code := func(ctx context.Context, id string) (string, error) { return id, a.runStep(ctx, job) }
		return worker.Step(ctx, a.Name, code, worker.StepAttempts(max(1, a.Attempts)))
	case "sleep":
		return nil, worker.Sleep(ctx, a.Name, duration)
	case "wait":
		// A timeout of 0 would be none.
		message, _, err := worker.WaitFor[any](ctx, a.Name, worker.Wait{CorrelationKey: "key", Timeout: cmp.Or(duration, -1)})
		return message, err
	case "call":
		return worker.Call(ctx, a.Name, millrace.JobDefinition[map[string]int, any]{Type: "other"}, map[string]int{"n": 1})
	case "all":
		return a.all(ctx, job)
	case "race":
		return a.race(ctx, job)
	case "attempt":
		return job.Attempt(), nil
	case "log":
		job.Logger().Info(a.Name)
	case "report":
		job.Report(1, 2, a.Name)
	case "fail":
		return nil, failAtFirst(job)
	}
	return nil, nil
}

func failAtFirst(job *worker.Job) error {
	if job.Retries == 3 {
		return errors.New("asked to")
	}
	return nil
}

func (a action) runStep(ctx context.Context, job *worker.Job) error {
	fmt.Println(a.Name)
	for a.Gate != "" {
		if _, err := os.Stat(a.Gate); err == nil {
			break
		}
		select {
		case <-time.After(10 * time.Millisecond):
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	if a.Fail {
		return failAtFirst(job)
	}
	return nil
}

func (a action) all(ctx context.Context, job *worker.Job) (any, error) {
	values, errs := make([][]any, len(a.Branches)), make([]error, len(a.Branches))
	var group sync.WaitGroup
	for index, branch := range a.Branches {
		group.Go(func() { values[index], errs[index] = follow(ctx, job, branch) })
	}
	group.Wait()
	return values, errors.Join(errs...)
}

func (a action) race(ctx context.Context, job *worker.Job) (any, error) {
	var branches []func(context.Context) error
	for _, branch := range a.Branches {
		branches = append(branches, func(ctx context.Context) error {
			_, err := follow(ctx, job, branch)
			return err
		})
	}
	return worker.Race(ctx, branches...)
}
