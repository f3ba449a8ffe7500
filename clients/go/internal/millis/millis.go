// Package millis converts the durations whose 0 is the default, and whose negative values mean "none".
package millis

import "time"

// Optional returns nil for 0, and 0 for a negative duration.
func Optional(duration time.Duration) *int64 {
	if duration == 0 {
		return nil
	}
	ms := max(0, duration.Milliseconds())
	return &ms
}
