package worker

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"
)

// The race detector sees no order between two goroutines that only time separates.
func TestMetricsWhileTheWorkerStarts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := New(nil, Options{Max: 2})
		w.Handle("work", func(context.Context, *Job) (any, error) { return struct{}{}, nil })
		early := make(chan Metrics, 1)
		go func() { early <- w.Metrics() }()
		time.Sleep(time.Second)

		s, endDemand, endCommands := w.open(t.Context(), &bench{}, slog.Default())
		defer endDemand()
		defer endCommands()
		source := s.pool.open(w.tasks[0], func(int) {}, nil)
		source.want(1)
		source.receive(1)
		if before, after := (<-early).Types["work"].Held, w.Metrics().Types["work"].Held; before != 0 || after != 1 {
			t.Errorf("expected no job before the start and one after it, but got %d and %d", before, after)
		}
	})
}
