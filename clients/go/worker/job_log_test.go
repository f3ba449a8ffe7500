package worker

import (
	"log/slog"
	"testing"
)

func TestFieldsBypassNoLoggerUnlessAskedTo(t *testing.T) {
	own := Options{Logger: slog.New(slog.DiscardHandler)}
	for name, one := range map[string]struct {
		worker Options
		task   []TaskOption
		want   string
	}{
		"the built-in logger":  {want: " email=a"},
		"an own logger":        {worker: own},
		"the option for lines": {own, []TaskOption{WithJobLogFields()}, " email=a"},
	} {
		w := New(nil, one.worker)
		w.Handle("work", nil, one.task...)
		log := &jobLog{job: &Job{held: &heldJob{task: w.tasks[0]}}}
		if got := log.fieldText(slog.String("email", "a")); got != one.want {
			t.Errorf("expected %q with %s, but got %q", one.want, name, got)
		}
	}
}
