package worker_test

import (
	"context"
	"errors"
	"fmt"
	"go/ast"
	"go/format"
	"go/parser"
	"go/token"
	"go/types"
	"log/slog"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"millrace.dev/clients/go/millrace"
	"millrace.dev/clients/go/millracetest"
	"millrace.dev/clients/go/worker"
)

type order struct {
	Total float64 `json:"total"`
}

type receipt struct {
	Charged  float64 `json:"charged"`
	Currency string  `json:"currency"`
}

func charge(_ context.Context, job *worker.Job, order order) (receipt, error) {
	if order.Total > 1000 {
		return receipt{}, &worker.BPMNError{Code: "CARD_REFUSED", Variables: map[string]any{"reason": "limit"}}
	}
	return receipt{Charged: order.Total, Currency: job.Headers["currency"]}, nil
}

// startBroker starts a broker with the processes of testdata.
func startBroker(t *testing.T) *millracetest.Broker {
	t.Helper()
	if os.Getenv("MILLRACE_BROKER") == "" {
		t.Skip("MILLRACE_BROKER does not name the command of a broker")
	}
	broker := millracetest.Start(t)
	if _, err := broker.Client().Deploy(t.Context(), "../testdata/order.bpmn"); err != nil {
		t.Fatal(err)
	}
	return broker
}

// patiently returns a context for RunInstance, whose default of 10 s is too short for a busy machine.
func patiently(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	t.Cleanup(cancel)
	return ctx
}

// run runs a worker until the test ends, or until stop is called. stop returns what Run returned.
func run(t *testing.T, w *worker.Worker) (stop func() error) {
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- w.Run(ctx) }()
	stop = sync.OnceValue(func() error {
		cancel()
		return <-ended
	})
	t.Cleanup(func() { _ = stop() })
	return stop
}

func TestProcessWithEachSource(t *testing.T) {
	broker := startBroker(t)
	for _, source := range []worker.Source{worker.JobStream, worker.Push, worker.Poll} {
		t.Run(string(source), func(t *testing.T) {
			w := worker.New(broker.Client(), worker.Options{Source: source, Logger: slog.New(slog.DiscardHandler)})
			w.Handle("charge-card", worker.Typed(charge))
			stop := run(t, w)
			var paid receipt
			request := millrace.CreateInstanceRequest{ProcessID: "order", Variables: order{Total: 12}}
			if _, err := broker.Client().RunInstance(patiently(t), request, &paid); err != nil || paid != (receipt{12, "EUR"}) {
				t.Errorf("expected a receipt over 12 EUR, but got %+v and %v", paid, err)
			}
			var refused struct{ Reason string }
			request.Variables = order{Total: 1001}
			if _, err := broker.Client().RunInstance(patiently(t), request, &refused); err != nil || refused.Reason != "limit" {
				t.Errorf("expected the variables of the BPMN error, but got %+v and %v", refused, err)
			}
			if err := stop(); err != nil {
				t.Error(err)
			}
			settled := w.Metrics().Types["charge-card"].Settled
			if settled["completed"] != 1 || settled["error-thrown"] != 1 {
				t.Errorf("expected one job of each end, but got %v", settled)
			}
		})
	}
}

func TestOutcomesThatAreTooLarge(t *testing.T) {
	broker := startBroker(t)
	w := worker.New(broker.Client(), worker.Options{Source: worker.JobStream, Logger: slog.New(slog.DiscardHandler)})
	large := strings.Repeat("x", 5_000_000)
	handled := make(chan struct{}, 4)
	w.Handle("charge-card", func(_ context.Context, job *worker.Job) (any, error) {
		defer func() { handled <- struct{}{} }()
		var one order
		if err := job.Decode(&one); err != nil {
			return nil, err
		}
		switch one.Total {
		case 1:
			return map[string]string{"large": large}, nil
		case 2:
			return nil, worker.Permanent(errors.New(large))
		case 3:
			return nil, &worker.BPMNError{Code: "REFUSED", Message: large, Variables: map[string]string{"large": large}}
		}
		return receipt{one.Total, "EUR"}, nil
	})
	stop := run(t, w)
	for total := 1; total <= 3; total++ {
		if _, err := broker.Client().CreateInstance(t.Context(), millrace.CreateInstanceRequest{ProcessID: "order", Variables: order{Total: float64(total)}}); err != nil {
			t.Fatal(err)
		}
	}
	var paid receipt
	request := millrace.CreateInstanceRequest{ProcessID: "order", Variables: order{Total: 12}}
	if _, err := broker.Client().RunInstance(patiently(t), request, &paid); err != nil || paid != (receipt{12, "EUR"}) {
		t.Errorf("expected a receipt over 12 EUR, but got %+v and %v", paid, err)
	}
	for range 4 {
		<-handled
	}
	if err := stop(); err != nil {
		t.Error(err)
	}
	if settled := w.Metrics().Types["charge-card"].Settled; settled["completed"] != 1 || settled["failed"] != 3 {
		t.Errorf("expected one job that is completed and three that failed, but got %v", settled)
	}
}

func TestClock(t *testing.T) {
	broker := startBroker(t)
	mailed := make(chan int64, 1)
	w := worker.New(broker.Client(), worker.Options{})
	w.Handle("send-mail", func(_ context.Context, job *worker.Job) (any, error) {
		mailed <- job.ProcessInstanceKey
		return nil, nil
	})
	run(t, w)
	instance, err := broker.Client().CreateInstance(t.Context(), millrace.CreateInstanceRequest{ProcessID: "reminder"})
	if err != nil {
		t.Fatal(err)
	}
	broker.Advance(2 * 24 * time.Hour)
	select {
	case <-mailed:
		t.Fatal("expected no mail after two days, but one was sent")
	case <-time.After(200 * time.Millisecond):
	}
	broker.Advance(24 * time.Hour)
	select {
	case key := <-mailed:
		if key != instance.Key {
			t.Errorf("expected a mail for instance %d, but got one for %d", instance.Key, key)
		}
	case <-time.After(time.Minute):
		t.Fatal("expected a mail after three days, but none was sent")
	}
}

// TestTypesOfADiagram checks that the command for types writes a file that gofmt and the compiler accept.
func TestTypesOfADiagram(t *testing.T) {
	command := strings.Fields(os.Getenv("MILLRACE_BROKER"))
	if len(command) == 0 {
		t.Skip("MILLRACE_BROKER does not name the command of a broker")
	}
	source, err := exec.Command(command[0], append(command[1:], "types", "--lang", "go", "../testdata/order.bpmn")...).Output()
	if err != nil {
		t.Fatal(err)
	}
	if formatted, err := format.Source(source); err != nil || string(formatted) != string(source) {
		t.Errorf("expected a formatted file, but %v; got\n%s", err, source)
	}
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, "jobs.go", source, 0)
	if err != nil {
		t.Fatal(err)
	}
	jobs, err := new(types.Config).Check("jobs", files, []*ast.File{file}, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"JobChargeCard", "JobSendMail", "HeaderCurrency", "ProcessOrder", "ErrorCardRefused", "ChargeCardInput"} {
		if jobs.Scope().Lookup(name) == nil {
			t.Errorf("expected %s, but got\n%s", name, source)
		}
	}
}

// TestRestarts kills the broker while instances are created. All of them complete.
func TestRestarts(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes long")
	}
	broker := startBroker(t)
	client := broker.Client()
	w := worker.New(client, worker.Options{Lease: 3 * time.Second, Logger: slog.New(slog.DiscardHandler)})
	w.Handle("charge-card", worker.Typed(charge))
	stop := run(t, w)
	const restarts, perRestart = 3, 100
	keys := make(chan int64, restarts*perRestart)
	created := make(chan error, 1)
	go func() {
		for number := range restarts * perRestart {
			request := millrace.CreateInstanceRequest{ProcessID: "order", Variables: order{Total: 1}, RequestID: fmt.Sprintf("order-%d", number)}
			instance, err := createWhenPossible(client, request)
			if err != nil {
				created <- err
				return
			}
			keys <- instance.Key
			time.Sleep(5 * time.Millisecond)
		}
		created <- nil
	}()
	for range restarts {
		time.Sleep(300 * time.Millisecond)
		broker.Restart()
	}
	if err := <-created; err != nil {
		t.Fatalf("expected every instance to start, but %v", err)
	}
	close(keys)
	seen := map[int64]bool{}
	for key := range keys {
		if seen[key] {
			t.Errorf("expected an instance of its own for each request, but %d came twice", key)
		}
		seen[key] = true
		awaitEnd(t, client, key)
	}
	if err := stop(); err != nil {
		t.Error(err)
	}
}

// createWhenPossible goes on after errors that say that this can help. A broker may take long to start.
func createWhenPossible(client *millrace.Client, request millrace.CreateInstanceRequest) (*millrace.Instance, error) {
	for deadline := time.Now().Add(time.Minute); ; {
		instance, err := client.CreateInstance(context.Background(), request)
		var failure *millrace.Error
		if err == nil || !errors.As(err, &failure) || !failure.Retryable || time.Now().After(deadline) {
			return instance, err
		}
	}
}

// awaitEnd waits until an instance has ended: then it does not take variables any more.
func awaitEnd(t *testing.T, client *millrace.Client, instanceKey int64) {
	t.Helper()
	for deadline := time.Now().Add(30 * time.Second); time.Now().Before(deadline); time.Sleep(20 * time.Millisecond) {
		err := client.SetVariables(t.Context(), instanceKey, map[string]any{"looked": true})
		if errors.Is(err, millrace.NotFound) {
			return
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	t.Fatalf("expected instance %d to complete, but it still runs", instanceKey)
}
