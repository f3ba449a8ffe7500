// The quick start of README.md, which TestQuickStart runs.

package main

import (
	"context"
	"log"
	"os/signal"
	"syscall"

	"millrace.dev/clients/go/millrace"
	"millrace.dev/clients/go/worker"
)

type Order struct {
	Total float64 `json:"total"`
}

type Receipt struct {
	Charged float64 `json:"charged"`
}

func chargeCard(ctx context.Context, job *worker.Job, order Order) (Receipt, error) {
	if order.Total > 1000 {
		return Receipt{}, &worker.BPMNError{Code: "CARD_REFUSED"}
	}
	return Receipt{Charged: order.Total}, nil
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	context.AfterFunc(ctx, stop) // A second signal ends the process at once.

	client, err := millrace.New(millrace.Options{}) // MILLRACE_ADDRESS, or 127.0.0.1:26500
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	if _, err := client.Deploy(ctx, "order.bpmn"); err != nil {
		log.Fatal(err)
	}

	go func() {
		var receipt Receipt
		_, err := client.RunInstance(ctx, millrace.CreateInstanceRequest{ProcessID: "order", Variables: Order{Total: 12}}, &receipt)
		log.Println("the process has ended:", receipt, err)
	}()

	w := worker.New(client, worker.Options{})
	w.Handle("charge-card", worker.Typed(chargeCard))
	if err := w.Run(ctx); err != nil {
		log.Fatal(err)
	}
}
