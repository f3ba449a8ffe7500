package worker_test

import (
	"context"
	"errors"
	"fmt"
	"math/big"
	"strings"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"

	"millrace.dev/clients/go/api"
	"millrace.dev/clients/go/millrace"
	"millrace.dev/clients/go/worker"
)

// brittleStream breaks after its first response.
type brittleStream struct {
	grpc.ClientStream
	isUsed bool
}

func (s *brittleStream) RecvMsg(response any) error {
	if s.isUsed {
		return errUnavailable
	}
	s.isUsed = true
	return s.ClientStream.RecvMsg(response)
}

func openBrittle(ctx context.Context, desc *grpc.StreamDesc, conn *grpc.ClientConn, method string, open grpc.Streamer, options ...grpc.CallOption) (grpc.ClientStream, error) {
	stream, err := open(ctx, desc, conn, method, options...)
	return &brittleStream{ClientStream: stream}, err
}

func testOutput(r *rig) {
	const tokens = 1_200
	var tries atomic.Int32
	key := r.start(func(ctx context.Context, job *worker.Job) (any, error) {
		if err := job.Emit(ctx, "begin", nil); err != nil {
			return nil, err
		}
		_, err := worker.Step(ctx, "write:all", func(ctx context.Context, _ string) (done bool, err error) {
			if tries.Add(1) == 1 {
				return false, errors.Join(job.Emit(ctx, "cut", nil), errors.New("cut off"))
			}
			for n := 0; n < tokens && err == nil; n++ {
				err = job.Emit(ctx, "token", order{float64(n)})
			}
			return true, err
		}, worker.StepAttempts(2))
		if err == nil {
			err = worker.Sleep(ctx, "pause", 3*time.Second)
		}
		if err != nil {
			return nil, err
		}
		tooLarge := job.Emit(ctx, "large", map[string]string{"text": strings.Repeat("x", 70_000)})
		return is(strings.Contains(fmt.Sprint(tooLarge), "in parts")), job.Emit(ctx, "end", nil)
	})
	brittle := []grpc.DialOption{grpc.WithChainStreamInterceptor(openBrittle)}
	reader, err := millrace.New(millrace.Options{Addresses: []string{"grpc://" + r.broker.Address}, Auth: millrace.NoAuth(), DialOptions: brittle})
	r.must(err)
	defer reader.Close()
	read := func(after string) (outputs []api.RunEvent) {
		for event, err := range reader.API().FollowRun(r.ctx, api.FollowRunRequest{Ref: api.RunRef{Key: key}, After: after}) {
			r.must(err)
			if event.Kind == api.RunEventKindOutput {
				outputs = append(outputs, event)
			}
		}
		return outputs
	}
	outputs := read("")
	r.expectResult(key, "true")
	r.equal(len(outputs), tokens+3)
	for n, event := range outputs[2 : tokens+2] {
		var got order
		r.must(event.Data.Decode(r.ctx, &got))
		r.equal(fmt.Sprint(got.Total, event.Step, *event.Execution > *outputs[1].Execution), fmt.Sprint(n, "write:all", true))
	}
	r.equal(read(outputs[tokens+1].Cursor)[0].Name, "end")
}

func testRefusedOutput(r *rig) {
	key := r.start(func(ctx context.Context, job *worker.Job) (any, error) {
		r.must(job.Emit(ctx, strings.Repeat("😀", 100), nil))
		return nil, job.Emit(ctx, "huge", map[string]*big.Int{"n": new(big.Int).Lsh(big.NewInt(1), 70)})
	})
	r.expectIncident(key, "was not stored")
}

func testWatch(r *rig) {
	request := api.WatchRunsRequest{Filter: api.RunFilter{Types: []string{r.Name()}}}
	first := r.enqueue(r.Name(), 1)
	for change, err := range r.client.API().WatchRuns(r.ctx, request) {
		r.must(err)
		r.equal(change.Run.Key, first)
		if request.After = change.Cursor; change.Run.State == api.RunStateCanceled {
			break
		}
		r.cancelRun(first)
	}
	// Only a cursor leads to a run that has ended before the watch begins.
	missed := r.enqueue(r.Name(), 1)
	r.cancelRun(missed)
	var last api.Run
	for change, err := range r.client.API().WatchRuns(r.ctx, request) {
		r.must(err)
		if last = change.Run; last.Key == missed {
			break
		}
	}
	r.equal(fmt.Sprint(last.Key, last.State), fmt.Sprint(missed, api.RunStateCanceled))
}
