package millrace

import (
	"context"
	"encoding/base64"
	"testing"
	"time"

	rpc "google.golang.org/genproto/googleapis/rpc/status"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"millrace.dev/clients/go/api"
)

func TestTheTimeThatAGatewayNamesIsObeyed(t *testing.T) {
	reasons := []string{"retry after 1 ms", "retry after 1 ms", "retry after 1 ms", "retry after 61000 ms"}
	calls := 0
	policy := callPolicy{timeout: time.Second, retry: Retry{Attempts: 2, BackoffMax: time.Millisecond}.withDefaults()}
	err := withRetries(t.Context(), policy, false, func(context.Context) *Error {
		calls++
		return &Error{Code: ResourceExhausted, Reason: reasons[min(calls, len(reasons))-1], Retryable: true}
	})
	// The last wait would exceed the budget, and the others do not count as attempts.
	if failure := errorFrom(err, ""); calls != len(reasons) || failure.RetryAfter() != 61*time.Second {
		t.Errorf("expected 4 calls and a wait of 61 s, but got %d and %v", calls, err)
	}
}

func TestARetryCannotOvertakeTheNextInputOfADebounce(t *testing.T) {
	items := []api.EnqueueJobRequest{
		{Type: "save", ID: "a", Debounce: 1}, {Type: "save", ID: "b", Debounce: 1}, {Type: "index", ID: "a", Debounce: 1},
		{Type: "save", ID: "a"}, {Type: "save", ID: "a", Debounce: 1},
	}
	if size := len(firstGroup(items)); size != 4 {
		t.Errorf("expected a call with 4 jobs, but it has %d", size)
	}
}

func TestATypedReasonCountsBeforeTheText(t *testing.T) {
	// What a broker sends, with the text "larger than max".
	bytes, _ := base64.StdEncoding.DecodeString("CAgSD2xhcmdlciB0aGFuIG1heBpfCih0eXBlLmdvb2dsZWFwaXMuY29tL2dvb2dsZS5ycGMuRXJyb3JJbmZvEjMKDFJBVEVfTElNSVRFRBIMbWlsbHJhY2UuZGV2GhUKDHJldHJ5QWZ0ZXJNcxIFNjEyNTAaNQoodHlwZS5nb29nbGVhcGlzLmNvbS9nb29nbGUucnBjLlJldHJ5SW5mbxIJCgcIPRCA5Zp3")
	var details rpc.Status
	if err := proto.Unmarshal(bytes, &details); err != nil {
		t.Fatal(err)
	}
	failure := errorFrom(status.ErrorProto(&details), "")
	if failure.TypedReason() != "RATE_LIMITED" || failure.RetryAfter() != 61250*time.Millisecond || !failure.Retryable {
		t.Errorf("expected a wait of 61.25 s, but got %q and %v", failure.TypedReason(), failure.RetryAfter())
	}
}
