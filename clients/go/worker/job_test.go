package worker

import (
	"context"
	"errors"
	"maps"
	"strings"
	"testing"
	"time"

	"millrace.dev/clients/go/gatewaypb"
)

func TestHeadersOfTheBrokerAreHidden(t *testing.T) {
	const text = `{"millrace:jobId":"7","millrace:attempt":"2","millrace:backoff":"1-2","millrace:journal":"","millrace:own":"x"}`
	job, err := read(&gatewaypb.ActivatedJob{CustomHeaders: text}, nil)
	if err != nil {
		t.Fatal(err)
	}
	if job.ID() != "7" || !maps.Equal(job.Headers, map[string]string{"millrace:own": "x"}) {
		t.Fatalf("got the id %s and the headers %v", job.ID(), job.Headers)
	}
}

func TestStoredBackoffReplacesOnlyTheDefaultWait(t *testing.T) {
	job := &gatewaypb.ActivatedJob{Retries: 2, CustomHeaders: `{"millrace:backoff":"1-2"}`}
	plain, own, cause := &task{backoff: defaultBackoff}, &task{}, errors.New("down")
	WithBackoff(func(int) time.Duration { return time.Second })(own)
	for want, end := range map[int64]*outcome{
		0:       plain.failureOf(job, cause),
		1000:    own.failureOf(job, cause),
		2000:    plain.failureOf(job, RetryAfter(cause, 2*time.Second)),
		120_000: plain.failureOf(&gatewaypb.ActivatedJob{Retries: 2}, cause),
	} {
		if got := end.GetFail().BackoffMs; got != want {
			t.Errorf("expected a wait of %d ms, but got %d", want, got)
		}
	}
}

func TestStepWithoutLeaseTokenIsRefused(t *testing.T) {
	handler := func(ctx context.Context, job *Job) (any, error) {
		if job.Key == 7 {
			return nil, nil
		}
		return Step(ctx, "a", func(context.Context, string) (any, error) { panic("the step has run") })
	}
	onBench(t, handler, nil, func(b *bench) {
		b.deliver(8, "")
		b.expect(0, "complete fail0")
		if !strings.Contains(b.lines.String(), "Use a Millrace broker") {
			t.Errorf("expected the remedy, but got %s", b.lines.String())
		}
	})
}
