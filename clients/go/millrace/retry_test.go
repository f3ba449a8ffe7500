package millrace

import (
	"context"
	"testing"
	"time"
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
