package worker

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"google.golang.org/grpc"
	"millrace.dev/clients/go/gatewaypb"
)

// takingBack counts the jobs that return.
type takingBack struct {
	gatewaypb.GatewayClient
	jobs atomic.Int32
}

func (g *takingBack) FailJob(context.Context, *gatewaypb.FailJobRequest, ...grpc.CallOption) (*gatewaypb.FailJobResponse, error) {
	g.jobs.Add(1)
	return &gatewaypb.FailJobResponse{}, nil
}

func TestNoJobReturnsToACallThatStops(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gateway := &takingBack{}
		s := newSession(t, gateway)
		s.demand, s.calls = t.Context(), map[*openCall]bool{}
		expect := func(jobs int32, when string) {
			synctest.Wait()
			if got := gateway.jobs.Load(); got != jobs {
				t.Errorf("expected %d returned jobs %s, but got %d", jobs, when, got)
			}
		}
		source, stop := context.WithCancel(s.demand)
		call, end := s.beginCall(source)
		go s.giveBack(&gatewaypb.ActivatedJob{Key: 1}, &task{})
		expect(1, "before the stop")
		stop()
		go s.giveBack(&gatewaypb.ActivatedJob{Key: 2}, &task{})
		<-call.Done()
		expect(1, "at the cancellation")
		end()
		expect(2, "after the end")
	})
}
