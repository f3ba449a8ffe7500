package worker

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"google.golang.org/grpc"
	"millrace.dev/clients/go/gatewaypb"
)

// onePoll is a gateway that notes a poll and stops the worker.
type onePoll struct {
	gatewaypb.GatewayClient
	stop    func()
	request *gatewaypb.ActivateJobsRequest
}

func (g *onePoll) ActivateJobs(_ context.Context, request *gatewaypb.ActivateJobsRequest, _ ...grpc.CallOption) (gatewaypb.Gateway_ActivateJobsClient, error) {
	g.request = request
	g.stop()
	return nil, context.Canceled
}

func TestTheFirstPollLeavesCreditsForTypesThatStartLater(t *testing.T) {
	for credits, wait := range map[int]time.Duration{32: time.Minute, 1: scarcePoll} {
		w := &Worker{tasks: []*task{newTask(credits), newTask(credits)}, options: Options{Max: credits, LongPoll: time.Minute, Tenants: []string{"a"}}}
		s, endDemand, endCommands := w.open(t.Context(), nil, slog.New(slog.DiscardHandler))
		gateway := &onePoll{stop: endDemand}
		s.gateway, w.tasks[0].metrics = gateway, new(taskMetrics)
		s.poll(s.demand, s.demand, w.tasks[0])
		endCommands()
		if got := gateway.request; got.GetMaxJobsToActivate() != 1 || got.GetRequestTimeout() != wait.Milliseconds() {
			t.Errorf("expected a poll of %v for 1 of %d jobs, but got %v", wait, credits, got)
		}
	}
}
