// Part of the conformance program of the Go SDK: makes the client call on a run (result, retry or cancel) that a job
// asks for.

package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"millrace.dev/clients/go/api"
	"millrace.dev/clients/go/millrace"
)

// reportCall makes that call, and returns its outcome as the string that the scenario compares.
func reportCall(ctx context.Context, wish wish) (string, error) {
	client, err := millrace.New(millrace.Options{Addresses: []string{wish.Address}})
	if err != nil {
		return "", err
	}
	defer client.Close()
	report, err := call(ctx, client, wish)
	var end *millrace.ResultError
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		return "timeout", nil
	case errors.Is(err, millrace.NotFound):
		return "not found", nil
	case !errors.As(err, &end):
		return report, err
	case end.State() == api.ResultStateFailed:
		return "failed " + end.Failure, nil
	case end.State() == api.ResultStateIncident:
		return fmt.Sprint("incident ", end.Incident.Key), nil
	}
	return string(end.State()), nil
}

func call(ctx context.Context, client *millrace.Client, wish wish) (string, error) {
	key := wish.Key
	switch wish.Call {
	case "cancel":
		canceled, err := client.CancelRun(ctx, millrace.RunRef{Key: key})
		return fmt.Sprint(canceled), err
	case "cancel-all":
		sum, err := client.API().CancelRunsAll(ctx, api.CancelRunsRequest{Filter: api.RunFilter{Types: []string{"other"}}})
		return fmt.Sprint(sum.Count, sum.Skipped), err
	case "retry":
		answer, err := client.API().RetryRun(ctx, api.RetryRunRequest{Ref: millrace.RunRef{Key: key}.API()})
		if err != nil {
			return "", err
		}
		key = answer.Run.Key
	}
	ctx, cancel := context.WithTimeout(ctx, time.Duration(wish.Ms)*time.Millisecond)
	defer cancel()
	var result struct{ N int }
	err := client.Result(ctx, key, &result)
	return fmt.Sprint("completed ", result.N), err
}
