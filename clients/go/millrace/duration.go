// Parses the durations of environment variables, in the forms that all SDKs accept.

package millrace

import (
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"
)

const amountPattern = `(\d+(?:\.\d+)?)`

var (
	// unitDuration and isoDuration have a group for each of these units, from weeks down.
	durationUnits = []time.Duration{7 * 24 * time.Hour, 24 * time.Hour, time.Hour, time.Minute, time.Second, time.Millisecond}
	unitDuration  = unitsPattern("w|weeks?", "d|days?", "h|hours?", "m|min|minutes?", "s|seconds?", "ms|milliseconds?")
	// \B demands that something follows the letter.
	isoDuration = regexp.MustCompile(`(?i)^P\B(?:(\d+)W)?(?:(\d+)D)?(?:T\B(?:(\d+)H)?(?:(\d+)M)?(?:` + amountPattern + `S)?)?$`)
	bareAmount  = regexp.MustCompile(`^` + amountPattern + `$`)
)

func unitsPattern(units ...string) *regexp.Regexp {
	pattern := `^\b`
	for _, names := range units {
		pattern += `(?:` + amountPattern + `\s*(?:` + names + `)\s*)?`
	}
	return regexp.MustCompile(pattern + `$`)
}

// parseDuration reads 1.5s, 1h30m, 1w, "1 hour", PT10M or bare milliseconds. It differs from
// time.ParseDuration because all SDKs read the same variables.
func parseDuration(text string) (time.Duration, bool) {
	text = strings.TrimSpace(text)
	if bareAmount.MatchString(text) {
		text += "ms"
	}
	parts := unitDuration.FindStringSubmatch(text)
	if parts == nil {
		parts = isoDuration.FindStringSubmatch(text)
	}
	if parts == nil {
		return 0, false
	}
	var total float64
	for index, part := range parts[1:] {
		// An absent part gives 0, and an overflow infinity.
		amount, _ := strconv.ParseFloat(part, 64)
		total += amount * float64(durationUnits[index])
	}
	return time.Duration(total), total < math.MaxInt64
}
