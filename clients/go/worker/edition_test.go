package worker_test

import (
	"context"
	"errors"
	"time"

	"millrace.dev/clients/go/api"
	"millrace.dev/clients/go/millrace"
	"millrace.dev/clients/go/worker"
)

func testEdition(r *rig) {
	_, err := millrace.New(millrace.Options{Edition: 2030})
	r.equal(errors.Is(err, millrace.InvalidArgument), true)
	client, err := millrace.New(millrace.Options{Addresses: []string{"grpc://" + r.broker.Address}, Auth: millrace.NoAuth(), Edition: 2027})
	r.must(err)
	r.Cleanup(func() { _ = client.Close() })
	hasIncident := func(key int64, err error) bool {
		r.must(err)
		var stopped *millrace.ResultError
		if err = r.await(key, nil); errors.As(err, &stopped) {
			return stopped.Incident != nil
		}
		r.equal(errors.Is(err, millrace.FailedPrecondition), true)
		return false
	}
	keyOf := func(run millrace.Run, err error) (int64, error) { return run.Key, err }

	bad := millrace.JobDefinition[order, order]{Type: "edition-bad"}
	r.options.Edition = 2027
	r.worker = worker.New(r.client, r.options)
	r.worker.Handle(bad.Type, func(context.Context, *worker.Job) (any, error) { return nil, worker.Permanent(errDeclined) })
	var result struct{ Key int64 }
	r.must(r.await(r.start(func(ctx context.Context, _ *worker.Job) (any, error) {
		if _, err := worker.Call(ctx, "child", bad, order{}); !errors.As(err, new(*worker.StepError)) {
			return nil, err
		}
		key, err := worker.Enqueue(ctx, "apart", bad.Request(order{}))
		return map[string]int64{"Key": key}, err
	}), &result))
	r.equal(hasIncident(result.Key, nil), false)

	note := millrace.SendRequest{To: millrace.RunRef{Key: result.Key}, Name: "note"}
	key, _, err := client.SendToRun(r.ctx, note)
	r.must(err)
	r.equal(key, result.Key)
	_, _, err = r.client.SendToRun(r.ctx, note)
	r.equal(errors.Is(err, millrace.NotFound), true)

	request := bad.Request(order{})
	r.equal(hasIncident(keyOf(client.Enqueue(r.ctx, request))), false)
	r.equal(hasIncident(keyOf(r.client.Enqueue(r.ctx, request))), true)
	request.Options.OnExhausted = millrace.ExhaustedIncident
	r.equal(hasIncident(keyOf(client.Enqueue(r.ctx, request))), true)

	schedule, _, err := client.Schedules().Set(r.ctx, bad.Type, millrace.ScheduleSettings{JobType: bad.Type, Every: 24 * time.Hour})
	r.must(err)
	r.equal(schedule.Settings.JobOptions.OnExhausted, millrace.ExhaustedFail)
	stored, err := client.API().GetSchedule(r.ctx, api.GetScheduleRequest{ID: bad.Type})
	r.must(err)
	r.equal(stored.Schedule.Settings.WaitWhenSuspended != nil, true)
	_, err = client.Schedules().Remove(r.ctx, bad.Type)
	r.must(err)

	inheriting := worker.New(client, worker.Options{Logger: r.options.Logger})
	inheriting.Handle("edition-loop", func(ctx context.Context, _ *worker.Job) (any, error) {
		return nil, errors.Join(r.step(ctx, "same", nil), r.step(ctx, "same", nil))
	})
	find := millrace.JobDefinition[order, *order]{Type: "edition-find"}
	inheriting.Handle(find.Type, func(context.Context, *worker.Job) (any, error) { return (*order)(nil), nil })
	inheriting.Handle("edition-ask", func(ctx context.Context, _ *worker.Job) (any, error) { return worker.Call(ctx, "find", find, order{}) })
	run(r.T, inheriting)
	key, err = keyOf(client.Enqueue(r.ctx, millrace.EnqueueRequest{Type: "edition-ask"}))
	r.must(err)
	for reader, isNil := range map[*millrace.Client]bool{client: true, r.client: false} {
		found, err := find.Result(r.ctx, reader, key)
		r.must(err)
		r.equal(found == nil, isNil)
	}
	r.equal(hasIncident(keyOf(client.Enqueue(r.ctx, millrace.EnqueueRequest{Type: "edition-loop"}))), true)
	checkStandardForm(r, client)
}

// checkStandardForm takes a client with the edition.
func checkStandardForm(r *rig, client *millrace.Client) {
	type wait struct{ For time.Duration }
	type texts struct{ For any }
	w := worker.New(client, worker.Options{Logger: r.options.Logger})
	echo := millrace.JobDefinition[wait, texts]{Type: "edition-echo"}
	w.Handle(echo.Type, worker.Typed(func(_ context.Context, _ *worker.Job, input texts) (texts, error) { return input, nil }))
	w.Handle("edition-wait", worker.Typed(func(ctx context.Context, _ *worker.Job, input wait) (any, error) {
		message, _, err := worker.Receive[texts](ctx, 0, "go")
		if err != nil {
			return nil, err
		}
		step, err := worker.Step(ctx, "step", func(context.Context, string) (any, error) { return input, nil })
		if err != nil {
			return nil, err
		}
		all, err := worker.CallAll(ctx, "all", echo, []wait{input}, worker.CallAllOptions{})
		if err != nil {
			return nil, err
		}
		return []any{input.For, message.Data.For, step, all[0].Value.For}, nil
	}))
	run(r.T, w)
	for caller, want := range map[*millrace.Client]string{
		client: `{"millrace:kind":"value","value":["PT1M30S","PT1S",{"For":"PT1M30S"},"PT1M30S"]}`,
		// Its input has nanoseconds, and a released SDK can unwrap its result.
		r.client: `{"value":["PT1M30S",1000000000,{"For":"PT1M30S"},"PT1M30S"]}`,
	} {
		started, err := caller.Enqueue(r.ctx, millrace.EnqueueRequest{Type: "edition-wait", Variables: wait{90 * time.Second}})
		r.must(err)
		_, _, err = caller.SendToRun(r.ctx, millrace.SendRequest{To: millrace.RunRef{Key: started.Key}, Name: "go", Data: wait{time.Second}})
		r.must(err)
		r.must(r.await(started.Key, nil))
		stored, err := client.API().GetResult(r.ctx, api.GetResultRequest{ProcessInstanceKey: started.Key})
		r.must(err)
		r.equal(stored.Result.String(), want)
	}
}
