package millrace_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"millrace.dev/clients/go/gatewaypb"
	"millrace.dev/clients/go/millrace"
	"millrace.dev/clients/go/millracepb"
)

// gateway answers calls with the next status of its script, and with OK after the last one.
type gateway struct {
	gatewaypb.UnimplementedGatewayServer

	mu         sync.Mutex
	script     []codes.Code
	calls      int
	tokens     []string
	requestIDs []string
}

func (g *gateway) answer(ctx context.Context) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.calls++
	header, _ := metadata.FromIncomingContext(ctx)
	g.tokens = append(g.tokens, header.Get("authorization")...)
	if len(g.script) == 0 {
		return nil
	}
	code := g.script[0]
	g.script = g.script[1:]
	return status.Error(code, "as the test wants")
}

func (g *gateway) CreateProcessInstance(ctx context.Context, request *gatewaypb.CreateProcessInstanceRequest) (*gatewaypb.CreateProcessInstanceResponse, error) {
	return &gatewaypb.CreateProcessInstanceResponse{ProcessInstanceKey: 7, BpmnProcessId: request.BpmnProcessId}, g.answer(ctx)
}

func (g *gateway) CancelProcessInstance(ctx context.Context, _ *gatewaypb.CancelProcessInstanceRequest) (*gatewaypb.CancelProcessInstanceResponse, error) {
	return &gatewaypb.CancelProcessInstanceResponse{}, g.answer(ctx)
}

func (g *gateway) EvaluateDecision(ctx context.Context, _ *gatewaypb.EvaluateDecisionRequest) (*gatewaypb.EvaluateDecisionResponse, error) {
	return &gatewaypb.EvaluateDecisionResponse{DecisionOutput: `{"id":9007199254740993}`}, g.answer(ctx)
}

// commands are those that only Millrace has.
type commands struct {
	millracepb.UnimplementedCommandsServer
	gateway *gateway
}

func (c commands) CreateProcessInstance(ctx context.Context, _ *millracepb.CreateProcessInstanceRequest) (*millracepb.CreateProcessInstanceResponse, error) {
	return &millracepb.CreateProcessInstanceResponse{Variables: "{}"}, c.gateway.answer(ctx)
}

type jobs struct {
	millracepb.UnimplementedJobsServer
	gateway *gateway
}

func (j jobs) EnqueueJob(ctx context.Context, request *millracepb.EnqueueJobRequest) (*millracepb.EnqueueJobResponse, error) {
	j.gateway.mu.Lock()
	j.gateway.requestIDs = append(j.gateway.requestIDs, request.RequestId)
	j.gateway.mu.Unlock()
	return &millracepb.EnqueueJobResponse{}, j.gateway.answer(ctx)
}

// serve starts the gateway at an address, or at a free port of the machine.
func serve(t *testing.T, g *gateway, address string) string {
	t.Helper()
	listener, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer()
	gatewaypb.RegisterGatewayServer(server, g)
	millracepb.RegisterCommandsServer(server, commands{gateway: g})
	millracepb.RegisterJobsServer(server, jobs{gateway: g})
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(server.Stop)
	return listener.Addr().String()
}

func newClient(t *testing.T, options millrace.Options) *millrace.Client {
	t.Helper()
	client, err := millrace.New(options)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = client.Close() })
	return client
}

func TestRetries(t *testing.T) {
	create := func(client *millrace.Client) error {
		_, err := client.CreateInstance(t.Context(), millrace.CreateInstanceRequest{ProcessID: "order"})
		return err
	}
	cancel := func(client *millrace.Client) error { return client.CancelInstance(t.Context(), 7) }
	run := func(client *millrace.Client) error {
		_, err := client.RunInstance(t.Context(), millrace.CreateInstanceRequest{ProcessID: "order", RequestID: "order-7"}, nil)
		return err
	}
	for _, test := range []struct {
		name   string
		call   func(*millrace.Client) error
		script []codes.Code
		calls  int
		want   *millrace.Error
	}{
		{"not written", create, []codes.Code{codes.ResourceExhausted}, 2, nil},
		{"perhaps written, and may run twice", cancel, []codes.Code{codes.Unavailable}, 2, nil},
		{"perhaps written, and may not run twice", create, []codes.Code{codes.Unavailable}, 1, &millrace.Error{Code: millrace.Unavailable, Attempts: 1}},
		{"awaited for as long as the caller wanted", run, []codes.Code{codes.Unavailable, codes.DeadlineExceeded}, 2, &millrace.Error{Code: millrace.DeadlineExceeded, Attempts: 2, MaybeWritten: true}},
		{"refused", cancel, []codes.Code{codes.InvalidArgument}, 1, &millrace.Error{Code: millrace.InvalidArgument, Attempts: 1}},
		{"written by the first attempt", cancel, []codes.Code{codes.Unavailable, codes.NotFound}, 2, &millrace.Error{Code: millrace.NotFound, Attempts: 2, MaybeWritten: true}},
	} {
		t.Run(test.name, func(t *testing.T) {
			g := &gateway{script: test.script}
			client := newClient(t, millrace.Options{Addresses: []string{serve(t, g, "127.0.0.1:0")}, Retry: millrace.Retry{BackoffMax: time.Millisecond}})
			err := test.call(client)
			if g.calls != test.calls {
				t.Errorf("expected %d calls, but got %d", test.calls, g.calls)
			}
			if test.want == nil {
				if err != nil {
					t.Error(err)
				}
				return
			}
			var failure *millrace.Error
			if !errors.As(err, &failure) || !errors.Is(err, test.want.Code) {
				t.Fatalf("expected %s, but got %v", test.want.Code, err)
			}
			if failure.Attempts != test.want.Attempts || failure.MaybeWritten != test.want.MaybeWritten || failure.Retryable {
				t.Errorf("expected %+v, but got %+v", test.want, failure)
			}
		})
	}
}

func TestGatewayThatComesLater(t *testing.T) {
	// A port that is closed and opened again could be taken meanwhile.
	var dials atomic.Int32
	refuseTwice := grpc.WithContextDialer(func(ctx context.Context, address string) (net.Conn, error) {
		if dials.Add(1) <= 2 {
			return nil, errors.New("connection refused")
		}
		return new(net.Dialer).DialContext(ctx, "tcp", address)
	})
	addresses := []string{serve(t, new(gateway), "127.0.0.1:0")}
	client := newClient(t, millrace.Options{Addresses: addresses, Timeout: time.Minute, DialOptions: []grpc.DialOption{refuseTwice}})
	if _, err := client.CreateInstance(t.Context(), millrace.CreateInstanceRequest{ProcessID: "order"}); err != nil {
		t.Errorf("expected the call to wait for the gateway, but %v", err)
	}
}

func TestARequestIDChangesOnlyWhileNothingIsWritten(t *testing.T) {
	g := &gateway{script: []codes.Code{codes.ResourceExhausted, codes.Unavailable, codes.ResourceExhausted}}
	client := newClient(t, millrace.Options{Addresses: []string{serve(t, g, "127.0.0.1:0")}, Retry: millrace.Retry{BackoffMax: time.Millisecond}})
	if _, err := client.Enqueue(t.Context(), millrace.EnqueueRequest{Type: "mail"}); err != nil {
		t.Fatal(err)
	}
	if ids := g.requestIDs; slices.Contains(ids, "") || ids[0] == ids[1] || !slices.Equal(ids[2:], []string{ids[1], ids[1]}) {
		t.Errorf("expected one id, and three times another, but got %q", ids)
	}
}

func TestNoGateway(t *testing.T) {
	client := newClient(t, millrace.Options{Addresses: []string{"127.0.0.1:1"}, Timeout: 50 * time.Millisecond})
	err := client.CancelInstance(t.Context(), 7)
	var failure *millrace.Error
	if !errors.As(err, &failure) || !failure.Unsent || !failure.Retryable || !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("expected an error that says that nothing was sent, but got %+v", failure)
	}
	if status.Code(err) != codes.DeadlineExceeded {
		t.Errorf("expected gRPC to know the error, but it says %s", status.Code(err))
	}
}

func TestDecisionKeepsDigits(t *testing.T) {
	client := newClient(t, millrace.Options{Addresses: []string{serve(t, new(gateway), "127.0.0.1:0")}})
	var output map[string]any
	if err := client.EvaluateDecision(t.Context(), "price", nil, &output); err != nil || fmt.Sprint(output["id"]) != "9007199254740993" {
		t.Errorf("expected all digits, but got %v and %v", output, err)
	}
}

func TestTwoGateways(t *testing.T) {
	one, two := new(gateway), new(gateway)
	client := newClient(t, millrace.Options{Addresses: []string{serve(t, one, "127.0.0.1:0"), "127.0.0.1:1", serve(t, two, "127.0.0.1:0")}})
	for deadline := time.Now().Add(time.Minute); one.calls == 0 || two.calls == 0; {
		if err := client.CancelInstance(t.Context(), 7); err != nil {
			t.Fatal(err)
		}
		if time.Now().After(deadline) {
			t.Fatalf("expected calls at both gateways, but got %d and %d", one.calls, two.calls)
		}
	}
}

func TestClosed(t *testing.T) {
	client := newClient(t, millrace.Options{})
	_ = client.Close()
	if err := client.CancelInstance(t.Context(), 7); !errors.Is(err, millrace.Closed) {
		t.Errorf("expected CLOSED, but got %v", err)
	}
}

func TestVariablesThatAreNoObject(t *testing.T) {
	client := newClient(t, millrace.Options{})
	for _, values := range []any{[]int{1}, "text", func() {}} {
		_, err := client.CreateInstance(t.Context(), millrace.CreateInstanceRequest{ProcessID: "order", Variables: values})
		if !errors.Is(err, millrace.InvalidArgument) {
			t.Errorf("expected INVALID_ARGUMENT for %T, but got %v", values, err)
		}
	}
}

func TestEnvironment(t *testing.T) {
	g := new(gateway)
	t.Setenv("ZEEBE_ADDRESS", serve(t, g, "127.0.0.1:0"))
	t.Setenv("CAMUNDA_AUTH_STRATEGY", "BEARER")
	t.Setenv("CAMUNDA_OAUTH_TOKEN", "secret")
	if err := newClient(t, millrace.Options{}).CancelInstance(t.Context(), 7); err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(g.tokens, []string{"Bearer secret"}) {
		t.Errorf("expected the token of the environment, but got %q", g.tokens)
	}
	for name, value := range map[string]string{"MILLRACE_ADDRESS": "ftp://host", "MILLRACE_AUTH": "magic", "MILLRACE_TLS": "perhaps", "MILLRACE_DEADLINE": "soon"} {
		t.Run(name, func(t *testing.T) {
			t.Setenv(name, value)
			if _, err := millrace.New(millrace.Options{}); !errors.Is(err, millrace.InvalidArgument) {
				t.Errorf("expected INVALID_ARGUMENT for %s, but got %v", value, err)
			}
		})
	}
}
