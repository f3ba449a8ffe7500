// Runs the examples of README.md that the site shows as tabs. test/repository/site.test.ts keeps the copies equal.

package main

import (
	"bufio"
	"context"
	"errors"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"millrace.dev/clients/go/api"
	"millrace.dev/clients/go/millrace"
	"millrace.dev/clients/go/millracetest"
	"millrace.dev/clients/go/worker"
)

type (
	Mail     struct{ To string }
	Sent     struct{ To string }
	User     struct{ Address string }
	Verified struct{}
	fakeCRM  struct{}
)

var (
	crm        fakeCRM
	onboarding = millrace.JobDefinition[User, any]{Type: "onboard"}
)

func (fakeCRM) Create(context.Context, User, string) (string, error) { return "A-1", nil }

func send(_ context.Context, mail Mail) (Sent, error) { return Sent(mail), nil }

func newWorker(client *millrace.Client) *worker.Worker {
	w := worker.New(client, worker.Options{})
	handleMail(w)
	worker.HandleJob(w, onboarding, onboard)
	return w
}

var sendMail = millrace.JobDefinition[Mail, Sent]{Type: "send-mail", Options: millrace.JobOptions{Attempts: 8}}

func handleMail(w *worker.Worker) {
	worker.HandleJob(w, sendMail, func(ctx context.Context, job *worker.Job, mail Mail) (Sent, error) { return send(ctx, mail) })
}

func welcome(ctx context.Context, client *millrace.Client) (Sent, error) {
	request := sendMail.Request(Mail{To: "ann@example.com"})
	request.ID = "welcome-ann" // Set request.Delay to run the job later.
	run, err := client.Enqueue(ctx, request)
	if err != nil {
		return Sent{}, err
	}
	return sendMail.Result(ctx, client, run.Key)
}

func onboard(ctx context.Context, job *worker.Job, user User) (any, error) {
	account, err := worker.Step(ctx, "create", func(ctx context.Context, id string) (string, error) {
		return crm.Create(ctx, user, id) // A step runs at least once: id is its idempotency key.
	}, worker.StepAttempts(5))
	if err != nil {
		return nil, err
	}
	_, verified, err := worker.WaitFor[Verified](ctx, "verified", worker.Wait{CorrelationKey: account, Timeout: 72 * time.Hour})
	if err == nil && !verified {
		_, err = worker.Call(ctx, "remind", sendMail, Mail{To: user.Address})
	}
	if err != nil {
		return nil, err
	}
	return nil, worker.Sleep(ctx, "trial", 14*24*time.Hour)
}

func TestOnboarding(t *testing.T) {
	broker := millracetest.InMemory(t)
	broker.Serve(newWorker(broker.Client()))
	run, err := onboarding.Enqueue(t.Context(), broker.Client(), User{})
	if err != nil {
		t.Fatal(err)
	}
	broker.Advance(17 * 24 * time.Hour)
	if _, err := onboarding.Result(t.Context(), broker.Client(), run.Key); err != nil {
		t.Fatal(err)
	}
}

func approve(ctx context.Context, _ *worker.Job, _ User) (bool, error) {
	receiving := func(name string) func(context.Context) error {
		return func(ctx context.Context) error {
			_, _, err := worker.Receive[struct{}](ctx, 0, name)
			return err
		}
	}
	winner, err := worker.Race(ctx,
		func(ctx context.Context) error { return worker.All(ctx, receiving("manager"), receiving("finance")) },
		worker.Single(receiving("withdrawn")),
	)
	return winner == 0, err
}

func TestApproval(t *testing.T) {
	broker, approval := millracetest.InMemory(t), millrace.JobDefinition[User, bool]{Type: "approve"}
	w := worker.New(broker.Client(), worker.Options{})
	worker.HandleJob(w, approval, approve)
	broker.Serve(w)
	for second, want := range map[string]bool{"finance": true, "withdrawn": false} {
		run, err := approval.Enqueue(t.Context(), broker.Client(), User{})
		for _, name := range []string{"manager", second} {
			if err == nil {
				_, _, err = broker.Client().SendToRun(t.Context(), millrace.SendRequest{To: millrace.RunRef{Key: run.Key}, Name: name})
			}
		}
		if err != nil {
			t.Fatal(err)
		}
		if got, err := approval.Result(t.Context(), broker.Client(), run.Key); got != want || err != nil {
			t.Fatal(second, got, err)
		}
	}
}

func TestJob(t *testing.T) {
	broker := millracetest.InMemory(t)
	broker.Serve(newWorker(broker.Client()))
	if sent, err := welcome(t.Context(), broker.Client()); err != nil || sent.To != "ann@example.com" {
		t.Fatal(sent, err)
	}
}

func retryFailed(ctx context.Context, client *millrace.Client) error {
	failed := api.RunFilter{States: []api.RunState{api.RunStateFailed}}
	for run, err := range client.API().ListRunsAll(ctx, api.ListRunsRequest{Filter: failed}) {
		if err == nil {
			_, err = client.API().RetryRun(ctx, api.RetryRunRequest{Ref: api.RunRef{Key: run.Key}})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func TestRuns(t *testing.T) {
	broker, calls := millracetest.Start(t), make(chan struct{}, 2)
	w := worker.New(broker.Client(), worker.Options{})
	worker.HandleJob(w, sendMail, func(context.Context, *worker.Job, Mail) (Sent, error) {
		calls <- struct{}{}
		return Sent{}, worker.Permanent(errors.New("down"))
	})
	broker.Serve(w)
	if _, err := welcome(t.Context(), broker.Client()); err == nil {
		t.Fatal("the run has not failed")
	}
	if err := retryFailed(t.Context(), broker.Client()); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		select {
		case <-calls:
		case <-time.After(time.Minute):
			t.Fatal("the run was not retried")
		}
	}
}

type Token struct{ Text string }

func answer(ctx context.Context, job *worker.Job, _ User) (bool, error) {
	return worker.Step(ctx, "write", func(ctx context.Context, _ string) (bool, error) {
		for _, text := range []string{"Hello", ", ", "Ada"} {
			if err := job.Emit(ctx, "token", Token{text}); err != nil {
				return false, err
			}
		}
		return true, nil
	})
}

func follow(ctx context.Context, client *millrace.Client, key int64) (string, error) {
	var outputs []api.RunEvent
	for event, err := range client.API().FollowRun(ctx, api.FollowRunRequest{Ref: api.RunRef{Key: key}}) {
		switch {
		case err != nil:
			return "", err
		case event.Kind == api.RunEventKindOutput:
			outputs = append(outputs, event)
		case event.Kind == api.RunEventKindDiscard: // The code that has emitted this part runs again.
			outputs = slices.DeleteFunc(outputs, func(one api.RunEvent) bool { return one.Part != nil && *one.Part == *event.Part })
		}
	}
	var text strings.Builder
	for _, output := range outputs {
		var token Token
		if err := output.Data.Decode(ctx, &token); err != nil {
			return "", err
		}
		text.WriteString(token.Text)
	}
	return text.String(), nil
}

func TestFollowing(t *testing.T) {
	broker, answering := millracetest.Start(t), millrace.JobDefinition[User, bool]{Type: "answer"}
	w := worker.New(broker.Client(), worker.Options{})
	worker.HandleJob(w, answering, answer)
	broker.Serve(w)
	run, err := answering.Enqueue(t.Context(), broker.Client(), User{})
	if err != nil {
		t.Fatal(err)
	}
	if text, err := follow(t.Context(), broker.Client(), run.Key); text != "Hello, Ada" || err != nil {
		t.Fatal(text, err)
	}
}

func TestSchedule(t *testing.T) {
	ctx, client := t.Context(), millracetest.Start(t).Client()
	_, _, err := client.Schedules().Set(ctx, "ledger-acme", millrace.ScheduleSettings{
		JobType: "export-ledger", Cron: "30 2 * * *", TimeZone: "Europe/Berlin", Variables: map[string]any{"customer": "acme"},
	})
	if err != nil {
		t.Fatal(err)
	}
	if schedule, err := client.Schedules().Get(ctx, "ledger-acme"); err != nil || schedule.NextRunAt.UTC().Minute() != 30 {
		t.Fatal(schedule, err)
	}
}

// The program runs until a signal, so it gets a process of its own.
func TestQuickStart(t *testing.T) {
	if os.Getenv("IS_QUICK_START") != "" {
		t.Chdir("../../testdata")
		main()
		return
	}
	program := exec.CommandContext(t.Context(), os.Args[0], "-test.run=TestQuickStart", "-test.timeout=2m")
	program.Env = append(os.Environ(), "IS_QUICK_START=1", "MILLRACE_ADDRESS="+millracetest.Start(t).Address)
	output, err := program.StderrPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := program.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = program.Wait() })
	for lines := bufio.NewScanner(output); lines.Scan(); t.Log(lines.Text()) {
		if strings.HasSuffix(lines.Text(), "the process has ended: {12} <nil>") {
			return
		}
	}
	t.Fatal("the program printed no receipt")
}
