package worker_test

import (
	"context"
	"errors"
	"strings"
	"time"

	"millrace.dev/clients/go/api"
	"millrace.dev/clients/go/millrace"
	"millrace.dev/clients/go/worker"
)

func testIgnoredOptions(r *rig) {
	r.Setenv("MILLRACE_EDITION", "2030")
	_, err := millrace.New(millrace.Options{Edition: 2030})
	r.equal(errors.Is(err, millrace.InvalidArgument), true)
	client, err := millrace.New(millrace.Options{Addresses: r.client.Addresses(), Auth: millrace.NoAuth(), Edition: 2027})
	r.must(err)
	r.Cleanup(func() { _ = client.Close() })
	handler := func(context.Context, *worker.Job) (any, error) { return is("done"), nil }
	refused := worker.New(client, worker.Options{Edition: 2030})
	refused.Handle(r.Name(), handler)
	r.equal(strings.Contains(refused.Run(r.ctx).Error(), "Remove the option"), true)
	r.options.Edition, r.options.StrictSteps = 2027, true
	r.worker = worker.New(client, r.options)
	r.expectResult(r.start(handler), "done")
	r.equal(r.count("level=WARN"), 0)
}

func testDefaults(r *rig) {
	bad := millrace.JobDefinition[order, order]{Type: "defaults-bad"}
	r.worker.Handle(bad.Type, func(context.Context, *worker.Job) (any, error) { return nil, worker.Permanent(errDeclined) })
	find := millrace.JobDefinition[order, *order]{Type: "defaults-find"}
	r.worker.Handle(find.Type, func(context.Context, *worker.Job) (any, error) { return (*order)(nil), nil })
	var result struct {
		Key   int64
		Found *order
	}
	r.must(r.await(r.start(func(ctx context.Context, _ *worker.Job) (any, error) {
		if _, err := worker.Call(ctx, "child", bad, order{}); !isCaught(err) {
			return nil, err
		}
		found, err := worker.Call(ctx, "find", find, order{})
		key, problem := worker.Enqueue(ctx, "apart", bad.Request(order{}))
		return values{"Key": key, "Found": found}, errors.Join(err, problem)
	}), &result))
	r.equal(result.Found == nil, true)
	r.expectFailed(result.Key)

	key, _, err := r.client.SendToRun(r.ctx, millrace.SendRequest{To: millrace.RunRef{Key: result.Key}, Name: "note"})
	r.equal([]any{key, err}, []any{result.Key, nil})

	request := bad.Request(order{})
	failing, err := r.client.Enqueue(r.ctx, request)
	r.must(err)
	r.expectFailed(failing.Key)
	request.Options.OnExhausted = millrace.ExhaustedIncident
	waiting, err := r.client.Enqueue(r.ctx, request)
	r.must(err)
	r.expectIncident(waiting.Key, "declined")

	for given, want := range map[millrace.Exhausted]millrace.Exhausted{0: millrace.ExhaustedFail, millrace.ExhaustedIncident: millrace.ExhaustedIncident} {
		settings := millrace.ScheduleSettings{JobType: bad.Type, Every: 24 * time.Hour, JobOptions: millrace.JobOptions{OnExhausted: given}}
		schedule, _, err := r.client.Schedules().Set(r.ctx, bad.Type, settings)
		r.equal([]any{schedule.Settings.JobOptions.OnExhausted, err}, []any{want, nil})
	}
	stored, err := r.client.API().GetSchedule(r.ctx, api.GetScheduleRequest{ID: bad.Type})
	r.must(err)
	r.equal(stored.Schedule.Settings.WaitWhenSuspended, new(true))
	_, err = r.client.Schedules().Remove(r.ctx, bad.Type)
	r.must(err)
}

func testStandardForm(r *rig) {
	type wait struct{ For time.Duration }
	type texts struct{ For any }
	w := r.worker
	echo := millrace.JobDefinition[wait, texts]{Type: "form-echo"}
	w.Handle(echo.Type, worker.Typed(func(_ context.Context, _ *worker.Job, input texts) (texts, error) { return input, nil }))
	w.Handle("form-wait", worker.Typed(func(ctx context.Context, _ *worker.Job, input wait) (any, error) {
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
	started, err := r.client.Enqueue(r.ctx, millrace.EnqueueRequest{Type: "form-wait", Variables: wait{90 * time.Second}})
	r.must(err)
	_, _, err = r.client.SendToRun(r.ctx, millrace.SendRequest{To: millrace.RunRef{Key: started.Key}, Name: "go", Data: wait{time.Second}})
	r.must(err)
	r.must(r.await(started.Key, nil))
	stored, err := r.client.API().GetResult(r.ctx, api.GetResultRequest{ProcessInstanceKey: started.Key})
	r.must(err)
	r.equal(stored.Result.String(), `{"millrace:kind":"value","value":["PT1M30S","PT1S",{"For":"PT1M30S"},"PT1M30S"]}`)
}
