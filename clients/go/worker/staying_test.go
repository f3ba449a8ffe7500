package worker_test

import (
	"context"
	"fmt"
	"sync"

	"millrace.dev/clients/go/millrace"
	"millrace.dev/clients/go/millracepb"
	"millrace.dev/clients/go/worker"
)

// besideStay runs a second job in the only slot while the first one stays. The answer to the stay comes while that job runs.
// A broker with a controlled clock holds no write, so the tap does.
func (r *rig) besideStay(isSecondOver func() bool) {
	r.options.Max = 1
	r.worker = worker.New(r.client, r.options)
	begun, ended := make(chan struct{}), make(chan struct{})
	var once sync.Once
	r.tap = func(request any, send func() error) error {
		err := send()
		if write, isWrite := request.(*millracepb.WriteJournalRequest); isWrite && write.GetStayMs() > 0 {
			once.Do(func() {
				_, err = r.client.Enqueue(r.ctx, millrace.EnqueueRequest{Type: r.Name() + "-second"})
				<-begun
			})
		}
		return err
	}
	r.worker.Handle(r.Name()+"-second", func(context.Context, *worker.Job) (any, error) {
		close(begun)
		<-ended
		return nil, nil
	})
	key := r.start(func(ctx context.Context, job *worker.Job) (_ any, err error) {
		for round := 0; round < 17 && err == nil; round++ {
			err = worker.Sleep(ctx, "nap", 0)
		}
		fmt.Fprintf(r, "<parked %v>", err == worker.ErrParked)
		return is(job.Attempt()), err
	})
	until(r.T, "the end of the second job", isSecondOver)
	r.equal(r.count("<parked false>"), 0)
	close(ended)
	r.expectResult(key, "1")
	until(r.T, "exactly one credit", func() bool { now := r.worker.Metrics(); return now.Held == 0 && now.Requested == 1 })
}

func testStayLendsSlot(r *rig) {
	r.besideStay(func() bool { return r.worker.Metrics().Held == 2 })
	r.equal(r.count("<parked true>"), 0)
}

func testStayWithoutSlot(r *rig) {
	r.besideStay(func() bool { return r.count("<parked true>") == 1 })
}
