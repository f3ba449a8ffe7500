package worker

import (
	"context"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"millrace.dev/clients/go/gatewaypb"
	"millrace.dev/clients/go/millrace"
)

// overloaded holds each poll, and answers only the third job that returns.
type overloaded struct {
	gatewaypb.GatewayClient
	polls   chan context.Context
	returns int
	streams atomic.Int32
}

func (g *overloaded) ActivateJobs(ctx context.Context, _ *gatewaypb.ActivateJobsRequest, _ ...grpc.CallOption) (gatewaypb.Gateway_ActivateJobsClient, error) {
	g.polls <- ctx
	<-ctx.Done()
	return nil, ctx.Err()
}

func (g *overloaded) StreamActivatedJobs(context.Context, *gatewaypb.StreamActivatedJobsRequest, ...grpc.CallOption) (gatewaypb.Gateway_StreamActivatedJobsClient, error) {
	g.streams.Add(1)
	return nil, &millrace.Error{Code: millrace.Unavailable}
}

func (g *overloaded) FailJob(context.Context, *gatewaypb.FailJobRequest, ...grpc.CallOption) (*gatewaypb.FailJobResponse, error) {
	if g.returns++; g.returns < 3 {
		return nil, &millrace.Error{Code: millrace.DeadlineExceeded}
	}
	return &gatewaypb.FailJobResponse{}, nil
}

func withOverloadedGateway(t *testing.T, test func(*testing.T, *session, *overloaded)) {
	synctest.Test(t, func(t *testing.T) {
		w := New(nil, Options{Tenants: []string{"a"}})
		w.Handle("mail", nil)
		s, endDemand, endCommands := w.open(t.Context(), nil, slog.New(slog.DiscardHandler))
		defer endCommands()
		defer endDemand()
		gateway := &overloaded{polls: make(chan context.Context, 100)}
		s.gateway = gateway
		test(t, s, gateway)
	})
}

func TestAPauseLetsAPollEnd(t *testing.T) {
	withOverloadedGateway(t, func(t *testing.T, s *session, gateway *overloaded) {
		go s.runAlone(s.demand, s.worker.tasks[0], Poll)
		poll := <-gateway.polls
		_ = s.worker.Pause()
		time.Sleep(10 * time.Minute)
		if poll.Err() != context.DeadlineExceeded || len(gateway.polls) > 0 {
			t.Errorf("expected one poll that lasts to its deadline, but got %v and %d more", poll.Err(), len(gateway.polls))
		}
	})
}

func TestAPauseIsFollowedByPollsBeforeAPushStream(t *testing.T) {
	withOverloadedGateway(t, func(t *testing.T, s *session, gateway *overloaded) {
		_, _ = s.worker.Pause(), s.worker.Resume()
		go s.runAlone(s.demand, s.worker.tasks[0], Push)
		synctest.Wait()
		if len(gateway.polls) != 1 || gateway.streams.Load() != 0 {
			t.Errorf("expected one poll and no stream, but got %d and %d", len(gateway.polls), gateway.streams.Load())
		}
	})
}

func TestASurplusJobIsGivenBackAgainWhereThatIsSafe(t *testing.T) {
	for token, tries := range map[string]int{"token": 3, "": 1} {
		withOverloadedGateway(t, func(t *testing.T, s *session, gateway *overloaded) {
			s.giveBack(&gatewaypb.ActivatedJob{Key: 1, JobLeaseToken: &token}, s.worker.tasks[0])
			if gateway.returns != tries {
				t.Errorf("expected %d tries with the token %q, but got %d", tries, token, gateway.returns)
			}
		})
	}
}
