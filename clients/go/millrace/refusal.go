// Finds the machine-readable reason of a failed call, such as RATE_LIMITED. Millrace sends it in the status details.
// For Zeebe and gRPC itself it is guessed from the error message.

package millrace

import (
	"regexp"
	"time"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/status"
)

// A refusal is the typed reason of an error, with its data.
type refusal struct {
	reason     string
	retryAfter time.Duration
}

// The texts of Zeebe and of gRPC, which have no typed reason. No other file reads
// the text of a refusal.
var (
	tooLarge   = regexp.MustCompile(`(?i)larger than max|exceeds maximum|message (size|length)|refused for its size`)
	retryAfter = regexp.MustCompile(`retry after (\d{1,9}) ms`)
	// gRPC has no code for this answer of a proxy.
	httpTooLarge = regexp.MustCompile(`HTTP status code received from server: 413\b`)
)

// refusal reads the details of the status behind the error, or else its text.
func (e *Error) refusal() refusal {
	for _, detail := range status.Convert(e.cause).Details() {
		if info, ok := detail.(*errdetails.ErrorInfo); ok && info.GetDomain() == "millrace.dev" {
			return refusal{info.GetReason(), milliseconds(info.GetMetadata()["retryAfterMs"])}
		}
	}
	if e.Code != ResourceExhausted {
		return refusal{}
	}
	if found := retryAfter.FindStringSubmatch(e.Reason); found != nil {
		return refusal{"RATE_LIMITED", milliseconds(found[1])}
	}
	if tooLarge.MatchString(e.Reason) {
		return refusal{reason: "MESSAGE_TOO_LARGE"}
	}
	return refusal{}
}

// milliseconds returns 0 for a text that is no number.
func milliseconds(text string) time.Duration {
	wait, _ := time.ParseDuration(text + "ms")
	return wait
}
