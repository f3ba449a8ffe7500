package millrace

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"millrace.dev/clients/go/gatewaypb"
	"millrace.dev/clients/go/millracepb"
)

// Retry says how often and how long a failed command is repeated. Commands are repeated only where
// that is safe: after an unknown outcome, a second instance would be started, but a job is completed
// once.
type Retry struct {
	// Attempts is the number of attempts at most, the first one included. Those that reached no
	// gateway do not count, nor do refusals that name a time to wait. 1 switches retries off.
	// Default: 7.
	Attempts int
	// BackoffMin bounds the first wait. The bound doubles with each attempt. Default: 100 ms.
	BackoffMin time.Duration
	// BackoffMax bounds every wait. Default: 5 s.
	BackoffMax time.Duration
	// Budget is the time after which no attempt begins. Default: 1 minute.
	Budget time.Duration
}

func (r Retry) withDefaults() Retry {
	if r.Attempts == 0 {
		r.Attempts = 7
	}
	if r.BackoffMin == 0 {
		r.BackoffMin = 100 * time.Millisecond
	}
	if r.BackoffMax == 0 {
		r.BackoffMax = 5 * time.Second
	}
	if r.Budget == 0 {
		r.Budget = time.Minute
	}
	return r
}

// withRetries calls attempt until it succeeds or may not be repeated.
func withRetries(ctx context.Context, policy callPolicy, isRepeatable bool, attempt func(context.Context) *Error) error {
	endsAt := time.Now().Add(policy.retry.Budget)
	maybeWritten := false
	counted := 0
	for attempts := 1; ; attempts++ {
		limited, cancel := context.WithTimeout(ctx, policy.timeout)
		failure := attempt(limited)
		cancel()
		if failure == nil {
			return nil
		}
		failure.Attempts = attempts
		if policy.failed != nil {
			policy.failed(failure)
		}
		isWaitOver := policy.isAwaited && failure.Code == DeadlineExceeded
		failure.Retryable = failure.Retryable && (failure.Unsent || failure.Code == ResourceExhausted || (isRepeatable && !isWaitOver))
		failure.MaybeWritten = maybeWritten
		pause := failure.RetryAfter()
		if pause == 0 || policy.retry.Attempts == 1 {
			counted++
		}
		// An attempt waits for a connection. When its time was not enough for one, the caller decides.
		if !failure.Retryable || failure.Unsent || counted >= policy.retry.Attempts || ctx.Err() != nil {
			return failure
		}
		maybeWritten = maybeWritten || failure.Code != ResourceExhausted
		wait := pause + rand.N(min(policy.retry.BackoffMax, policy.retry.BackoffMin<<min(attempts-1, 20)))
		if time.Now().Add(wait).After(endsAt) {
			return failure
		}
		select {
		case <-time.After(wait):
		case <-ctx.Done():
			return failure
		}
	}
}

// isRepeatable reports whether a command can run twice without harm.
func isRepeatable(method string, request any) bool {
	switch request := request.(type) {
	case *gatewaypb.PublishMessageRequest:
		// A second one is refused while the first is kept.
		return request.MessageId != "" && request.TimeToLive > 0
	case *millracepb.CreateProcessInstancesRequest:
		return haveRequestIDs(request.Items...)
	case *millracepb.EnqueueJobsRequest:
		return haveRequestIDs(request.Items...)
	case identified:
		return haveRequestIDs(request)
	}
	return !slices.Contains(unrepeatable, method)
}

type identified interface{ GetRequestId() string }

func haveRequestIDs[Request identified](requests ...Request) bool {
	return !slices.ContainsFunc(requests, func(request Request) bool { return request.GetRequestId() == "" })
}
