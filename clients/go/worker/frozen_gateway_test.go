package worker_test

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"millrace.dev/clients/go/api"
	"millrace.dev/clients/go/millrace"
	"millrace.dev/clients/go/worker"
)

// A relay is a gateway as its clients see it. While it is frozen, it accepts and forwards nothing.
type relay struct {
	address  string
	isFrozen atomic.Bool
}

func relayTo(t *testing.T, target string) *relay {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	r := &relay{address: "grpc://" + listener.Addr().String()}
	passOn := func(from, to net.Conn) {
		defer to.Close()
		for buffer := make([]byte, 32<<10); ; {
			count, err := from.Read(buffer)
			for r.isFrozen.Load() && t.Context().Err() == nil {
				time.Sleep(20 * time.Millisecond)
			}
			if _, refusal := to.Write(buffer[:count]); err != nil || refusal != nil {
				return
			}
		}
	}
	go func() {
		for front, err := listener.Accept(); err == nil; front, err = listener.Accept() {
			if back, err := net.Dial("tcp", target); err == nil {
				go passOn(front, back)
				go passOn(back, front)
			}
		}
	}()
	return r
}

// twoGateways returns a client whose calls begin at the first gateway, because the second is frozen. Its timeout and its
// keepalive are longer than the test's patience.
func twoGateways(t *testing.T, target string) (client *millrace.Client, first, second *relay) {
	first, second = relayTo(t, target), relayTo(t, target)
	second.isFrozen.Store(true)
	client, err := millrace.New(millrace.Options{Addresses: []string{first.address, second.address}, Auth: millrace.NoAuth(), Timeout: time.Hour, KeepAlive: time.Hour})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = client.Close() })
	if _, err := client.Enqueue(patiently(t), millrace.EnqueueRequest{Type: "idle"}); err != nil {
		t.Fatal(err)
	}
	return client, first, second
}

func signal(ctx context.Context, client *millrace.Client) error {
	_, err := client.API().BroadcastSignal(ctx, api.BroadcastSignalRequest{SignalName: "unsafe"})
	return err
}

func TestAFrozenGatewayIsLeft(t *testing.T) {
	broker := startBroker(t)
	var trials sync.WaitGroup
	defer trials.Wait()
	for _, source := range []worker.Source{worker.JobStream, worker.Poll, worker.Push} {
		trials.Go(func() {
			t.Run(string(source), func(t *testing.T) { leaveAsAWorker(t, broker.Address, broker.Client(), source) })
		})
	}
	trials.Go(func() { t.Run("client", func(t *testing.T) { leaveAsAClient(t, broker.Address, broker.Client()) }) })
	t.Run("not while no other answers", func(t *testing.T) {
		client, first, _ := twoGateways(t, broker.Address)
		first.isFrozen.Store(true)
		time.AfterFunc(5*time.Second, func() { first.isFrozen.Store(false) })
		if err := signal(patiently(t), client); err != nil {
			t.Error(err)
		}
	})
}

func leaveAsAWorker(t *testing.T, address string, direct *millrace.Client, source worker.Source) {
	client, first, second := twoGateways(t, address)
	// A job that was sent to the frozen gateway waits for the end of its lease.
	w := worker.New(client, worker.Options{Source: source, Lease: 2 * time.Second, LongPoll: 10 * time.Minute, MaxLostLeases: -1})
	w.Handle(string(source), func(context.Context, *worker.Job) (any, error) { return nil, nil })
	defer run(t, w)()
	for range 2 {
		one, err := direct.Enqueue(t.Context(), millrace.EnqueueRequest{Type: string(source)})
		if err = errors.Join(err, direct.Result(patiently(t), one.Key, nil)); err != nil {
			t.Fatal(err)
		}
		first.isFrozen.Store(true)
		second.isFrozen.Store(false)
	}
}

func leaveAsAClient(t *testing.T, address string, direct *millrace.Client) {
	client, first, second := twoGateways(t, address)
	ctx := patiently(t)
	late, err := client.Enqueue(ctx, millrace.EnqueueRequest{Type: "late"})
	if err != nil {
		t.Fatal(err)
	}
	var calls sync.WaitGroup
	var ends [4]error
	hasBegun := make(chan struct{})
	begin := sync.OnceFunc(func() { close(hasBegun) })
	calls.Go(func() { ends[0] = client.Result(ctx, late.Key, nil) })
	calls.Go(func() {
		for _, ends[1] = range client.API().FollowRun(ctx, api.FollowRunRequest{Ref: api.RunRef{Key: late.Key}}) {
			begin()
		}
	})
	<-hasBegun
	first.isFrozen.Store(true)
	calls.Go(func() { _, ends[2] = client.Enqueue(ctx, millrace.EnqueueRequest{Type: "idle"}) })
	calls.Go(func() { ends[3] = signal(ctx, client) })
	time.AfterFunc(time.Second, func() { second.isFrozen.Store(false) })
	w := worker.New(direct, worker.Options{})
	w.Handle("late", func(context.Context, *worker.Job) (any, error) { return nil, nil })
	run(t, w)
	calls.Wait()
	if err := errors.Join(ends[0], ends[1], ends[2], signal(ctx, client)); err != nil {
		t.Error(err)
	}
	unknown, ok := errors.AsType[*millrace.Error](ends[3])
	if !ok || unknown.Code != millrace.Unavailable || unknown.Retryable || unknown.Unsent || !strings.Contains(unknown.Reason, "fallen silent") {
		t.Errorf("expected an unknown outcome, but got %#v", ends[3])
	}
	first.isFrozen.Store(false)
	second.isFrozen.Store(true)
	if _, err := client.Enqueue(ctx, millrace.EnqueueRequest{Type: "idle"}); err != nil {
		t.Errorf("expected the first gateway to be used again, but got %v", err)
	}
}
