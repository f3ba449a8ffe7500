package worker

import (
	"context"
	"slices"
	"testing"
)

func TestOnlyInterceptorsGetAnUnnamedTrace(t *testing.T) {
	var seen []string
	traced := func(next Handler) Handler {
		return func(ctx context.Context, job *Job) (any, error) {
			job.Variables = `{"_trace":{},"page":0}`
			return next(ctx, job)
		}
	}
	onBench(t, func(_ context.Context, job *Job) (any, error) {
		seen = append(seen, job.Variables)
		return struct{}{}, nil
	}, []TaskOption{WithInterceptors(traced), WithVariables("page")}, func(b *bench) {
		b.expect(endAfter, "complete{}")
		if got := slices.Concat(b.task.fetch, seen); !slices.Equal(got, []string{"page", "_trace", `{"page":0}`}) {
			t.Errorf("expected the trace to be fetched and hidden, but got %q", got)
		}
	})
}
