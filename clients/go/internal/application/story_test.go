// The SDK inside a service with net/http, slog, errgroup, OpenTelemetry, pgx and database/sql, on a real broker and database.
package application

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/jackc/pgx/v5/stdlib"
	"go.opentelemetry.io/otel/sdk/metric"
	"go.opentelemetry.io/otel/sdk/metric/metricdata"
	"golang.org/x/sync/errgroup"
	"millrace.dev/clients/go/api"
	"millrace.dev/clients/go/millrace"
	"millrace.dev/clients/go/millracetest"
	"millrace.dev/clients/go/otelmillrace"
	"millrace.dev/clients/go/outbox"
	"millrace.dev/clients/go/worker"
)

type order struct {
	Cents int64 `json:"cents"`
}

var (
	charge      = millrace.JobDefinition[order, string]{Type: "charge", Options: millrace.JobOptions{Attempts: 1, OnExhausted: millrace.ExhaustedFail}}
	errBankDown = errors.New("the bank is down")
)

type service struct {
	*testing.T
	ctx    context.Context
	client *millrace.Client
	pool   *pgxpool.Pool
}

func TestService(t *testing.T) {
	broker := millracetest.Start(t)
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	pool := must(pgxpool.New(ctx, startOutbox(t, broker.Address)))
	defer pool.Close()
	t.Run("story", func(t *testing.T) { service{t, ctx, broker.Client(), pool}.story() })
	t.Run("outbox", func(t *testing.T) { service{t, ctx, broker.Client(), pool}.allKindsOfRows() })
}

func (s service) story() {
	var log bytes.Buffer
	var isBankUp, hasGivenUp atomic.Bool
	var calls atomic.Int32
	meters, mayEnd := metric.NewManualReader(), make(chan struct{})
	w := worker.New(s.client, worker.Options{
		Logger: slog.New(slog.NewTextHandler(&log, nil)), DrainTimeout: 5 * time.Minute,
		Interceptors: []worker.Interceptor{otelmillrace.Metrics{Provider: metric.NewMeterProvider(metric.WithReader(meters))}.Jobs()},
		OnFailure:    func(_ context.Context, _ *worker.Job, failure worker.FailedAttempt) { hasGivenUp.Store(failure.Final) },
	})
	worker.HandleJob(w, charge, func(_ context.Context, _ *worker.Job, input order) (string, error) {
		if calls.Add(1); !isBankUp.Load() {
			return "", errBankDown
		}
		<-mayEnd
		return fmt.Sprint("paid ", input.Cents), nil
	})
	probes := httptest.NewServer(w.HealthHandler())
	defer probes.Close()
	isReady := func() bool {
		answer := must(probes.Client().Get(probes.URL))
		defer answer.Body.Close()
		return answer.StatusCode == http.StatusOK
	}
	s.equal(isReady(), false)
	running, stop := context.WithCancel(s.ctx)
	defer stop()
	var parts errgroup.Group
	parts.Go(func() error { return w.Run(running) })
	s.until("readiness", isReady)

	for _, end := range []error{errors.New("rolled back"), nil} {
		s.equal(pgx.BeginFunc(s.ctx, s.pool, func(tx pgx.Tx) error {
			must(outbox.Pgx(tx).Enqueue(s.ctx, charge.Request(order{1<<53 + 1})))
			return end
		}), end)
	}
	s.until("the last failure", hasGivenUp.Load)
	isBankUp.Store(true)
	var keys []int64
	for run, err := range s.client.API().ListRunsAll(s.ctx, api.ListRunsRequest{Filter: api.RunFilter{States: []api.RunState{api.RunStateFailed}}}) {
		s.equal([]any{run.Type, run.Error, err}, []any{"charge", errBankDown.Error(), nil})
		keys = append(keys, must(s.client.API().RetryRun(s.ctx, api.RetryRunRequest{Ref: api.RunRef{Key: run.Key}})).Run.Key)
	}
	s.equal(len(keys), 1)

	s.until("the second attempt", func() bool { return calls.Load() == 2 })
	stop()
	s.until("the drain", func() bool { return !isReady() })
	close(mayEnd)
	s.equal(must(charge.Result(s.ctx, s.client, keys[0])), "paid 9007199254740993")
	s.equal(parts.Wait(), nil)
	s.equal(s.figuresOf(meters), map[string]int64{"millrace.jobs.active": 0, "millrace.job.duration fail": 1, "millrace.job.duration complete": 1})
	for _, part := range []string{"type=charge jobKey=", `error="the bank is down"`} {
		s.equal(strings.Contains(log.String(), part), true)
	}
}

func (s service) allKindsOfRows() {
	must(s.client.Deploy(s.ctx, "../../testdata/order.bpmn"))
	db := stdlib.OpenDBFromPool(s.pool)
	defer db.Close()
	tx := must(db.BeginTx(s.ctx, nil))
	box, at := outbox.SQL(tx).WithTable("public.millrace_outbox"), time.Now().Add(48*time.Hour).Truncate(time.Second)
	row := must(box.Enqueue(s.ctx, millrace.EnqueueRequest{
		Type: "mail", ID: "ann", KeepID: time.Hour, Delay: time.Minute, At: at, Queue: "slow", Tags: &millrace.Tags{"eu"}, IfExists: millrace.IfExistsKeep,
		Options: millrace.JobOptions{Priority: 2, Backoff: millrace.Backoff{From: time.Second, To: time.Hour}, KeepCompleted: -1, KeepFailed: time.Hour},
	}))
	must(box.Enqueue(s.ctx, millrace.EnqueueRequest{Type: "mail", Sequence: "bob"}))
	must(box.CreateInstance(s.ctx, millrace.CreateInstanceRequest{ProcessID: "order", Version: 1, BusinessID: "A-1", Variables: order{7}}))
	message := millrace.PublishMessageRequest{Name: "paid", CorrelationKey: "A-1", MessageID: "m", TimeToLive: time.Hour}
	must(box.PublishMessage(s.ctx, message))
	s.equal(tx.Commit(), nil)
	s.until("an empty table", func() bool {
		var rows int
		var problems string
		query := "SELECT count(*), coalesce(string_agg(error, '; ') FILTER (WHERE failed_at IS NOT NULL), '') FROM millrace_outbox"
		s.equal(s.pool.QueryRow(s.ctx, query).Scan(&rows, &problems), nil)
		s.equal(problems, "")
		return rows == 0
	})
	run := must(s.client.API().GetRun(s.ctx, api.GetRunRequest{Ref: api.RunRef{Type: "mail", ID: "ann"}})).Run
	s.equal([]any{run.DueAt, run.Queue, run.Tags}, []any{at, "slow", []string{"eu", "outbox:" + row}})
	_, err := s.client.PublishMessage(s.ctx, message)
	s.equal(errors.Is(err, millrace.AlreadyExists), true)
	s.until("the instance in a search", func() bool {
		request := api.SearchProcessInstancesRequest{Filter: api.ProcessInstanceFilter{Conditions: map[string]any{"businessId": "A-1"}}}
		return len(must(s.client.API().SearchProcessInstances(s.ctx, request)).Items) == 1
	})
}

func (s service) figuresOf(meters metric.Reader) map[string]int64 {
	var all metricdata.ResourceMetrics
	s.equal(meters.Collect(s.ctx, &all), nil)
	figures := map[string]int64{}
	for _, one := range all.ScopeMetrics[0].Metrics {
		switch data := one.Data.(type) {
		case metricdata.Sum[int64]:
			figures[one.Name] = data.DataPoints[0].Value
		case metricdata.Histogram[float64]:
			for _, point := range data.DataPoints {
				outcome, _ := point.Attributes.Value("millrace.job.outcome")
				figures[one.Name+" "+outcome.AsString()] = int64(point.Count)
			}
		}
	}
	return figures
}

// startOutbox returns the URL of a database whose rows a relay sends to the gateway.
func startOutbox(t *testing.T, gateway string) string {
	program := exec.Command("node", "test/conformance/languages/outbox-and-s3.ts", gateway, "--create-table")
	program.Dir, program.Stderr = "../../../..", os.Stderr
	input, output := must(program.StdinPipe()), must(program.StdoutPipe())
	must(0, program.Start())
	t.Cleanup(func() { must(0, errors.Join(input.Close(), program.Wait())) })
	return strings.TrimSpace(must(bufio.NewReader(output).ReadString('\n')))
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func (s service) equal(got, want any) {
	s.Helper()
	if !reflect.DeepEqual(got, want) {
		s.Fatalf("expected %v, but got %v", want, got)
	}
}

func (s service) until(what string, holds func() bool) {
	s.Helper()
	for ; !holds(); time.Sleep(20 * time.Millisecond) {
		if s.ctx.Err() != nil {
			s.Fatalf("expected %s", what)
		}
	}
}
