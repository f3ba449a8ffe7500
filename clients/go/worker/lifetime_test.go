package worker

import (
	"math"
	"testing"
	"time"
)

func TestTimeoutAddsToTheDefaultLifetimeOnly(t *testing.T) {
	for want, options := range map[time.Duration][]TaskOption{
		time.Hour:     nil,
		7 * time.Hour: {WithTimeout(6 * time.Hour)},
		time.Minute:   {WithMaxLifetime(time.Minute), WithTimeout(6 * time.Hour)},
		math.MaxInt64: {WithTimeout(math.MaxInt64)},
	} {
		w := new(Worker)
		w.Handle("long", nil, options...)
		if got := w.tasks[0].maxLifetime; got != want {
			t.Errorf("expected a lifetime of %v, but got %v", want, got)
		}
	}
}
