package codec

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"millrace.dev/clients/go/millrace"
	"millrace.dev/clients/go/millracetest"
	"millrace.dev/clients/go/worker"
)

type claim struct {
	CustomerID int    `json:"customerId,omitzero"`
	IBAN       string `json:"iban,omitzero"`
	Scan       []byte `json:"scan,omitzero"`
	Note       string `json:"note,omitzero"`
	Saved      *claim `json:"saved,omitzero"`
	Failed     *claim `json:"failed,omitzero"`
}

type findings struct {
	Input, Called claim
	Found, Why    string
}

type verdict struct {
	Sealed findings `json:"iban"`
}

var innerJob = millrace.JobDefinition[claim, claim]{Type: "inner"}

func handleClaim(ctx context.Context, job *worker.Job, input claim, runs *atomic.Int32) (result verdict, err error) {
	seen := &result.Sealed
	seen.Input = input
	if err := job.Progress(claim{Saved: &claim{IBAN: iban}}); err != nil {
		return result, err
	}
	if seen.Found, err = worker.Step(ctx, "look-up", func(context.Context, string) (string, error) { runs.Add(1); return iban, nil }); err != nil {
		return result, err
	}
	_, err = worker.Step(ctx, "refuse", func(context.Context, string) (any, error) {
		return nil, &worker.BPMNError{Code: "NO", Variables: map[string]string{"why": iban}}
	})
	var refusal *worker.BPMNError
	if !errors.As(err, &refusal) {
		return result, err
	}
	seen.Why = refusal.Variables.(map[string]any)["why"].(string)
	if seen.Called, err = worker.Call(ctx, "call", innerJob, claim{CustomerID: 17, IBAN: iban}); err != nil || input.Failed != nil {
		return result, err
	}
	return result, &worker.Failure{Err: errors.New("again"), Backoff: time.Nanosecond, Variables: claim{Failed: &claim{IBAN: iban}}}
}

func TestAJobWithStepsShowsTheBrokerNoSealedValue(t *testing.T) {
	c, _ := withVectors(t)
	broker := millracetest.Start(t)
	client := must(millrace.New(millrace.Options{Addresses: []string{"grpc://" + broker.Address}, Auth: millrace.NoAuth(), Codec: c}))
	defer client.Close()
	var runs atomic.Int32
	w := worker.New(client, worker.Options{})
	worker.HandleJob(w, innerJob, func(_ context.Context, _ *worker.Job, input claim) (claim, error) { return input, nil }, worker.WithVariables("iban"))
	w.Handle("outer", worker.Typed(func(ctx context.Context, job *worker.Job, input claim) (verdict, error) {
		return handleClaim(ctx, job, input, &runs)
	}))
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	ended := make(chan error)
	go func() { ended <- w.Run(ctx) }()
	defer func() { cancel(); <-ended }()

	input := claim{CustomerID: 17, IBAN: iban, Scan: scan, Note: "readable-note"}
	options := millrace.JobOptions{Backoff: millrace.Backoff{From: time.Millisecond, To: time.Millisecond}}
	run := must(client.Enqueue(ctx, millrace.EnqueueRequest{Type: "outer", Variables: input, Options: options}))
	var got verdict
	check(client.Result(ctx, run.Key, &got))
	want := findings{Input: input, Called: claim{IBAN: iban}, Found: iban, Why: iban}
	want.Input.Saved, want.Input.Failed = &claim{IBAN: iban}, &claim{IBAN: iban}
	if !reflect.DeepEqual(got.Sealed, want) || runs.Load() != 1 {
		t.Errorf("got %+v after %d runs of the step", got, runs.Load())
	}

	must(client.PublishMessage(ctx, millrace.PublishMessageRequest{Name: "m", CorrelationKey: "k", Variables: input, TimeToLive: time.Minute}))
	schedule, _, err := client.Schedules().Set(ctx, "s", millrace.ScheduleSettings{JobType: "none", Every: 24 * time.Hour, Variables: input})
	if err != nil || !bytes.Contains(must(textOf(schedule.Settings.Variables)), []byte(iban)) {
		t.Errorf("got %s, %v", schedule.Settings.Variables, err)
	}
	sealed := must(treeOf(must(c.Encode(ctx, claim{CustomerID: 18, IBAN: iban}))))
	must(c.encrypt.Keys.(FolderKeys).Delete(ctx, "18"))
	run = must(broker.Client().Enqueue(ctx, millrace.EnqueueRequest{Type: "inner", Variables: sealed}))
	if err := client.Result(ctx, run.Key, nil); err == nil || !strings.Contains(err.Error(), `variable "iban": key-deleted`) {
		t.Errorf("got %v", err)
	}

	// The folders of the broker and of the stores are beside this one.
	if written := filesBelow(filepath.Dir(t.TempDir())); !bytes.Contains(written, []byte(input.Note)) || bytes.Contains(written, []byte(iban)) {
		t.Error("expected the files to have the note, but not the sealed value")
	}
}

func filesBelow(folder string) (contents []byte) {
	check(filepath.WalkDir(folder, func(path string, _ fs.DirEntry, _ error) error {
		content, _ := os.ReadFile(path) // A folder has none, and the broker may remove a file.
		contents = append(contents, content...)
		return nil
	}))
	return contents
}

// serve runs a worker until the test ends.
func serve(t *testing.T, w *worker.Worker) {
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error)
	go func() { ended <- w.Run(ctx) }()
	t.Cleanup(func() { cancel(); <-ended })
}

// logLines passes on each line of a logger.
type logLines chan string

func (l logLines) Write(line []byte) (int, error) {
	l <- string(line)
	return len(line), nil
}

func TestTheLogOfAWorkerHasNoOpenedValue(t *testing.T) {
	c, _ := withVectors(t)
	broker := millracetest.Start(t)
	client := must(millrace.New(millrace.Options{Addresses: []string{"grpc://" + broker.Address}, Auth: millrace.NoAuth(), Codec: c}))
	t.Cleanup(func() { _ = client.Close() })
	lines := make(logLines, 100)
	w := worker.New(client, worker.Options{
		Logger:    slog.New(slog.NewTextHandler(lines, &slog.HandlerOptions{Level: slog.LevelError})),
		OnFailure: func(_ context.Context, _ *worker.Job, failed worker.FailedAttempt) { panic(failed.Err) },
	})
	w.Handle("pay", worker.Typed(func(_ context.Context, _ *worker.Job, input claim) (any, error) {
		return nil, worker.Permanent(errors.New("bad " + input.IBAN))
	}))
	serve(t, w)
	must(client.Enqueue(t.Context(), millrace.EnqueueRequest{Type: "pay", Variables: claim{CustomerID: 17, IBAN: iban}}))
	for _, code := range []string{"worker-job-failed", "worker-on-failure"} {
		if line := <-lines; !strings.Contains(line, code) || !strings.Contains(line, "bad <sealed>") || strings.Contains(line, iban) {
			t.Errorf("%s: got %s", code, line)
		}
	}
}

func TestNoCodecGivesNoEnvelopeAndNoTextHasAnOpenedValue(t *testing.T) {
	c, _ := withVectors(t)
	broker := millracetest.Start(t)
	client := must(millrace.New(millrace.Options{Addresses: []string{"grpc://" + broker.Address}, Auth: millrace.NoAuth(), Codec: c}))
	t.Cleanup(func() { _ = client.Close() })
	plain, coded := worker.New(broker.Client(), worker.Options{}), worker.New(client, worker.Options{})
	plain.Handle("read", worker.Typed(func(_ context.Context, _ *worker.Job, all map[string]any) (any, error) { return all, nil }))
	plain.Handle("ignore", worker.Typed(func(_ context.Context, _ *worker.Job, one struct{ Note string }) (any, error) { return one, nil }))
	coded.Handle("tell", worker.Typed(func(ctx context.Context, job *worker.Job, input claim) (any, error) {
		job.Report(1, 2, "at "+input.IBAN[:18])
		job.Logger().Info("paying " + input.IBAN)
		_, _ = worker.Step(ctx, "refuse", func(context.Context, string) (any, error) { return nil, errors.New(input.IBAN) }, worker.StepAttempts(1))
		_, _ = worker.Step(ctx, "go-on", func(context.Context, string) (int, error) { return 1, nil })
		return nil, worker.Permanent(errors.New("bad " + input.IBAN))
	}))
	serve(t, plain)
	serve(t, coded)

	for jobType, want := range map[string]string{"read": `"iban" is sealed`, "ignore": "<nil>", "tell": "bad <sealed>"} {
		run := must(client.Enqueue(t.Context(), millrace.EnqueueRequest{Type: jobType, Variables: claim{CustomerID: 17, IBAN: iban}}))
		if got := fmt.Sprint(client.Result(t.Context(), run.Key, nil)); !strings.Contains(got, want) {
			t.Errorf("%s: got %s", jobType, got)
		}
	}
	if written := filesBelow(filepath.Dir(t.TempDir())); !bytes.Contains(written, []byte("bad <sealed>")) || bytes.Contains(written, []byte(iban[:16])) {
		t.Error("expected the files to have the message, but not the sealed value")
	}
}

func TestAnErasedSubjectInAListFailsWhenItIsRead(t *testing.T) {
	c, _ := withVectors(t)
	ctx, one, other := t.Context(), claim{CustomerID: 17, IBAN: iban}, claim{CustomerID: 18, IBAN: iban}
	wire := must(c.Encode(ctx, map[string]any{"all": []claim{one, other}, "own": one}))
	ofErased := must(c.Encode(ctx, map[string]any{"own": other}))
	must(c.encrypt.Keys.(FolderKeys).Delete(ctx, "18"))
	job := c.Open()
	text := must(job.DecodeJob(ctx, wire, nil))
	must(job.Load(ctx, text, new(struct{ Own claim })))
	if _, err := job.Load(ctx, text, new(struct{ All []claim })); !errors.Is(err, KeyDeleted) {
		t.Errorf("the list: got %v", err)
	}
	if _, err := c.Open().DecodeJob(ctx, ofErased, nil); !errors.Is(err, KeyDeleted) {
		t.Errorf("its own pass: got %v", err)
	}
}

func TestNamesCallsAndTextsStaySealed(t *testing.T) {
	c, _ := withVectors(t)
	broker := millracetest.Start(t)
	client := must(millrace.New(millrace.Options{Addresses: []string{"grpc://" + broker.Address}, Auth: millrace.NoAuth(), Codec: c.WithSealedTexts()}))
	t.Cleanup(func() { _ = client.Close() })
	w, paid := worker.New(client, worker.Options{}), make(chan bool, 10)
	w.Handle("find", worker.Typed(func(ctx context.Context, job *worker.Job, all map[string]any) (any, error) {
		job.Logger().Warn("Lovelace")
		_, err := worker.Step(ctx, "Lovelace-step", func(context.Context, string) (string, error) { return iban, nil })
		return map[string]int{"names": len(all)}, err
	}))
	w.Handle("pay", worker.Typed(func(ctx context.Context, _ *worker.Job, input claim) (any, error) {
		_, _ = worker.Step(ctx, "pay-"+input.IBAN, func(context.Context, string) (map[string]int, error) {
			paid <- true
			return map[string]int{"customerId": 19}, nil
		})
		_, refusal := worker.Step(ctx, "ask", func(context.Context, string) (any, error) { return nil, errors.New("Lovelace") }, worker.StepAttempts(1))
		_ = worker.Sleep(ctx, "Lovelace-sleep", time.Millisecond)
		_, _, _ = worker.WaitFor[any](ctx, "Lovelace-wait", worker.Wait{Message: "paid", CorrelationKey: "17"})
		_, _, _ = worker.WaitFor[any](ctx, "sent", worker.Wait{CorrelationKey: "17"})
		found, err := worker.Call(ctx, "Lovelace-call", millrace.JobDefinition[any, map[string]int]{Type: "find"}, nil)
		if err != nil {
			return nil, err
		}
		return nil, worker.Permanent(fmt.Errorf("%v %v", refusal, found))
	}))
	w.Handle("key", func(ctx context.Context, _ *worker.Job) (any, error) {
		_, _, err := worker.WaitFor[any](ctx, "paid", worker.Wait{CorrelationKey: iban})
		return nil, err
	})
	w.Handle("code", func(context.Context, *worker.Job) (any, error) { return nil, &worker.BPMNError{Code: iban} })
	serve(t, w)
	expectRefusedKeys(t, client, c)
	expectSealedMailAndChildren(t, broker, client)
	expectReadableDepartures(t, broker, client)
	expectSealedMarksAndRaces(t, broker, client)
	for _, name := range []string{"paid", "sent"} {
		must(client.PublishMessage(t.Context(), millrace.PublishMessageRequest{Name: name, CorrelationKey: "17", TimeToLive: time.Hour}))
	}

	run := must(client.Enqueue(t.Context(), millrace.EnqueueRequest{Type: "pay", Variables: claim{CustomerID: 17, IBAN: iban}}))
	message := fmt.Sprint(client.Result(t.Context(), run.Key, nil))
	var opened struct{ Text []byte }
	check(c.Decode(t.Context(), `{"text":`+message[strings.Index(message, "{"):strings.LastIndex(message, "}")+1]+"}", &opened))
	keys := must(c.encrypt.Keys.(FolderKeys).Delete(t.Context(), "19"))
	if !bytes.Contains(opened.Text, []byte("Lovelace map[names:0]")) || len(paid) != 1 || keys != 1 {
		t.Errorf("got %s, %d payments and %d keys of the result's subject", opened.Text, len(paid), keys)
	}
	if written := filesBelow(filepath.Dir(t.TempDir())); bytes.Contains(written, []byte("Lovelace")) || bytes.Contains(written, []byte(iban)) {
		t.Error("expected the files to have neither the text nor the sealed value")
	}
}

func expectRefusedKeys(t *testing.T, client *millrace.Client, c *Codec) {
	ctx, secret := t.Context(), claim{CustomerID: 17, IBAN: iban}
	answers := []string{
		fmt.Sprint(client.Enqueue(ctx, millrace.EnqueueRequest{Type: "pay", ID: "pay-" + strings.ToLower(iban), Variables: map[string]any{"all": []claim{secret}}})),
		fmt.Sprint(client.PublishMessage(ctx, millrace.PublishMessageRequest{Name: "paid", CorrelationKey: iban, Variables: secret})),
		fmt.Sprint(client.CreateInstance(ctx, millrace.CreateInstanceRequest{ProcessID: "pay", Tags: []string{iban}, Variables: secret})),
		fmt.Sprint(client.BroadcastSignal(ctx, iban, secret)),
	}
	for _, jobType := range []string{"key", "code"} {
		run := must(client.Enqueue(ctx, millrace.EnqueueRequest{Type: jobType, Variables: secret}))
		message := fmt.Sprint(client.Result(ctx, run.Key, nil))
		envelope := message[strings.Index(message, "{") : strings.LastIndex(message, "}")+1]
		answers = append(answers, must(c.Open().(*session).begin(ctx).openText(envelope)))
	}
	for index, answer := range answers {
		if !strings.Contains(answer, `found that of "iban"`) {
			t.Errorf("%d: expected a refusal, but got %s", index, answer)
		}
	}
}

// expectSealedMailAndChildren passes a sealed value through a message, a fan-out, a restart, an undo and an enqueued job.
func expectSealedMailAndChildren(t *testing.T, broker *millracetest.Broker, client *millrace.Client) {
	w, seen := worker.New(client, worker.Options{}), make(chan string, 10)
	worker.HandleJob(w, innerJob, func(_ context.Context, _ *worker.Job, input claim) (claim, error) {
		seen <- input.IBAN
		return input, nil
	})
	w.Handle("mail", worker.Typed(func(ctx context.Context, _ *worker.Job, input claim) (any, error) {
		if input.IBAN != "" {
			_, held := worker.Step(ctx, worker.Key("hold", "Lovelace"), func(context.Context, string) (string, error) { return input.IBAN, nil },
				worker.StepUndo(func(_ context.Context, _, result string) error { seen <- result; return nil }))
			_, patched := worker.Patched(ctx, "Lovelace")
			_, enqueued := worker.Enqueue(ctx, "apart", innerJob.Request(input))
			return nil, errors.Join(held, patched, enqueued, worker.Permanent(errors.New("declined")))
		}
		message, _, err := worker.Receive[claim](ctx, 0, "claim")
		if err != nil {
			return nil, err
		}
		results, err := worker.CallAll(ctx, "Lovelace-all", innerJob, []claim{message.Data}, worker.CallAllOptions{})
		if err != nil {
			return nil, err
		}
		return nil, worker.Restart(ctx, results[0].Value)
	}))
	broker.Serve(w)
	key, _, err := client.SendToRun(t.Context(), millrace.SendRequest{
		To: millrace.RunRef{Type: "mail", ID: "one"}, Name: "claim", Data: claim{CustomerID: 17, IBAN: iban},
		OrEnqueue: &millrace.EnqueueRequest{Variables: claim{CustomerID: 17}, Options: millrace.JobOptions{OnExhausted: millrace.ExhaustedFail}},
	})
	check(err)
	if err := client.Result(t.Context(), key, nil); !strings.Contains(fmt.Sprint(err), "it has failed") {
		t.Fatalf("expected a run that has failed for good, but got %v", err)
	}
	for range 3 {
		select {
		case got := <-seen:
			if got != iban {
				t.Errorf("expected the opened value, but got %q", got)
			}
		case <-time.After(time.Minute):
			t.Fatal("expected two children and an undo")
		}
	}
}

func expectReadableDepartures(t *testing.T, broker *millracetest.Broker, client *millrace.Client) {
	sleeping := func(name string) worker.Handler {
		return worker.Typed(func(ctx context.Context, _ *worker.Job, input claim) (any, error) {
			return nil, worker.Sleep(ctx, worker.Key(name, input.IBAN), time.Hour)
		})
	}
	w := worker.New(client, worker.Options{})
	w.Handle("rest", sleeping("nap"))
	serve(t, w)
	run := must(client.Enqueue(t.Context(), millrace.EnqueueRequest{Type: "rest", Variables: claim{CustomerID: 17, IBAN: iban}}))
	broker.AwaitSleeping(run.Key)
	for name, want := range map[string]string{"nap": "{1 []}", "doze": `has the sleep "nap[<sealed>]"`} {
		got := fmt.Sprint(must(worker.CheckReplay(t.Context(), client, "rest", sleeping(name))))
		if !strings.Contains(got, want) || strings.Contains(got, iban) {
			t.Errorf("expected a report with %q and no sealed value, but got %s", want, got)
		}
	}
}

// A start mark with another name than its entry would stay, and raise an incident after the undo.
func expectSealedMarksAndRaces(t *testing.T, broker *millracetest.Broker, client *millrace.Client) {
	w, jobType, undone := worker.New(client, worker.Options{}), "book", make(chan string, 2)
	w.Handle(jobType, func(ctx context.Context, _ *worker.Job) (any, error) {
		_, err := worker.Race(ctx, func(ctx context.Context) error { return worker.Sleep(ctx, "Lovelace-late", time.Hour) }, func(ctx context.Context) error {
			_, err := worker.Step(ctx, "Lovelace-book", func(context.Context, string) (string, error) { return iban, nil },
				worker.StepUndo(func(_ context.Context, _, result string) error { undone <- result; return nil }))
			return err
		})
		if err != nil {
			return nil, err
		}
		return nil, worker.Sleep(ctx, "Lovelace-stay", time.Hour)
	})
	serve(t, w)
	run := must(client.Enqueue(t.Context(), millrace.EnqueueRequest{Type: jobType, Variables: claim{CustomerID: 17, IBAN: iban}}))
	broker.AwaitSleeping(run.Key)
	must(client.CancelRun(t.Context(), millrace.RunRef{Key: run.Key}))
	if err := client.Result(t.Context(), run.Key, nil); !reflect.DeepEqual(err, &millrace.ResultError{Key: run.Key}) || len(undone) != 1 || <-undone != iban {
		t.Errorf("expected a canceled run and one undo, but got %v", err)
	}
}
