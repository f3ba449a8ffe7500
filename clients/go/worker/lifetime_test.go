package worker

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"millrace.dev/clients/go/gatewaypb"
)

func TestALeaseIsRenewedForHoursWithOneWarning(t *testing.T) {
	slow := func(ctx context.Context, _ *Job) (any, error) {
		pause(ctx, 5*time.Hour)
		return nil, ctx.Err()
	}
	onBench(t, slow, []TaskOption{WithLease(time.Hour)}, func(b *bench) {
		b.mu.Lock()
		b.held[7].renews = true
		b.held[7].schedule(time.Now())
		b.mu.Unlock()
		time.Sleep(6 * time.Hour)
		b.expectText("worker-job-long-running", 1)
		if got := strings.Join(b.notes, " "); !strings.HasSuffix(got, "renew complete") {
			t.Errorf("expected renewals and a completion, but got %q", got)
		}
	})
}

func waitForEnd(ctx context.Context, job *Job) (any, error) {
	if job.ID() == "new" {
		return nil, nil
	}
	<-ctx.Done()
	return nil, ctx.Err()
}

func TestADrainNamesTheJobsThatItCutsOff(t *testing.T) {
	onBench(t, waitForEnd, nil, func(b *bench) {
		_ = b.stop()
		b.expectText(`code=worker-drain-cut-off deadlineMs=1000 count=1 jobs="work 7"`, 1)
	})
}

func TestAJobOfANewBrokerDoesNotJoinOneWithItsKey(t *testing.T) {
	onBench(t, waitForEnd, nil, func(b *bench) {
		b.mu.Lock()
		b.held[7].wire.CustomHeaders = `{"` + idHeader + `":"old"}`
		b.mu.Unlock()
		source := b.pool.open(b.task, func(int) {}, nil)
		source.want(1)
		b.receive([]*gatewaypb.ActivatedJob{{Key: 7, CustomHeaders: `{"` + idHeader + `":"new"}`, JobLeaseToken: &b.token}}, source, time.Now())
		source.close()
		synctest.Wait()
		b.expect(time.Second, "complete")
	})
}
