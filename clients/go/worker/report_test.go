package worker

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"millrace.dev/clients/go/gatewaypb"
	"millrace.dev/clients/go/millrace"
)

var (
	unreached   = &millrace.Error{Code: millrace.DeadlineExceeded, Retryable: true, Unsent: true}
	unavailable = &millrace.Error{Code: millrace.Unavailable, Retryable: true}
	notFound    = &millrace.Error{Code: millrace.NotFound}
)

// scripted answers the completion of a job with the next error of its script, and then with the last one.
type scripted struct {
	gatewaypb.GatewayClient
	script []*millrace.Error
	calls  int
	mu     sync.Mutex
}

func (s *scripted) CompleteJob(context.Context, *gatewaypb.CompleteJobRequest, ...grpc.CallOption) (*gatewaypb.CompleteJobResponse, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	next := s.script[min(s.calls, len(s.script)-1)]
	s.calls++
	if next == nil {
		return &gatewaypb.CompleteJobResponse{}, nil
	}
	failure := *next
	return nil, &failure
}

// report reports a job whose lease ends in a minute.
func report(s *session) (ending, error) {
	end, _ := completed(&gatewaypb.ActivatedJob{Key: 7}, nil)
	held := &heldJob{session: s, wire: &gatewaypb.ActivatedJob{Key: 7}}
	deadline := time.Now().Add(time.Minute)
	return s.repeat(held, end, deadline, s.send(held, end, deadline))
}

func newSession(t *testing.T, gateway gatewaypb.GatewayClient) *session {
	return &session{gateway: gateway, health: newHealth(func(*millrace.Error) {}), commands: t.Context()}
}

func TestReportWithoutConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gateway := &scripted{script: []*millrace.Error{unreached}}
		if how, _ := report(newSession(t, gateway)); how != endUnknown || gateway.calls < 60 {
			t.Errorf("expected a try each second until the lease ends, but got %s after %d", how, gateway.calls)
		}
	})
}

func TestReportsGoOnWithTheFirstAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gateway := &scripted{script: []*millrace.Error{unreached}}
		s := newSession(t, gateway)
		endings := make(chan ending, 3)
		for range cap(endings) {
			go func() {
				how, _ := report(s)
				endings <- how
			}()
		}
		time.Sleep(10 * time.Second)
		// The source of jobs waits, too.
		s.health.failed(unreached)
		acquired := make(chan bool, 1)
		go func() { acquired <- s.health.acquire(t.Context()) }()
		synctest.Wait()
		gateway.script, gateway.calls = []*millrace.Error{nil}, 0
		answeredAt := time.Now()
		s.health.reached()
		for range cap(endings) {
			if how := <-endings; how != endCompleted {
				t.Errorf("expected a completed job, but it is %s", how)
			}
		}
		if !<-acquired || s.health.down() || time.Since(answeredAt) != 0 {
			t.Errorf("expected all to go on at once, but it took %s", time.Since(answeredAt))
		}
	})
}

func TestJobThatIsGone(t *testing.T) {
	for _, test := range []struct {
		name         string
		script       []*millrace.Error
		maybeWritten bool
	}{
		{"at the first try", []*millrace.Error{notFound}, false},
		{"after one that never left", []*millrace.Error{unreached, notFound}, false},
		{"after one whose answer got lost", []*millrace.Error{unavailable, unreached, notFound}, true},
	} {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSession(t, &scripted{script: test.script})
				s.health.failed(unreached)
				how, err := report(s)
				if s.health.down() {
					t.Error("expected the answer to show that the gateway is back")
				}
				var known *millrace.Error
				if how != endGone || !errors.As(err, &known) || known.MaybeWritten != test.maybeWritten {
					t.Errorf("expected a job that is gone, perhaps completed: %t, but got %s and %+v", test.maybeWritten, how, err)
				}
			})
		})
	}
}
