package api_test

import (
	"context"
	"errors"
	"net"
	"reflect"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"millrace.dev/clients/go/api"
	"millrace.dev/clients/go/codec"
	"millrace.dev/clients/go/millrace"
	"millrace.dev/clients/go/millracepb"
)

// answering returns a client of the tenant "acme" that seals "iban". No call leaves it.
func answering(t *testing.T, answer func(request, response any) error) api.Client {
	values, err := codec.New(codec.Options{Encrypt: &codec.Encrypt{Keys: codec.FolderKeys{Path: t.TempDir()}, Variables: []string{"iban"}, Subject: "Customer"}})
	equal(t, err, nil)
	gateway := func(_ context.Context, _ string, request, response any, _ *grpc.ClientConn, _ grpc.UnaryInvoker, options ...grpc.CallOption) error {
		for _, option := range options {
			if reached, ok := option.(grpc.PeerCallOption); ok {
				reached.PeerAddr.Addr = &net.TCPAddr{}
			}
		}
		return answer(request, response)
	}
	client, err := millrace.New(millrace.Options{
		TenantID: "acme", Auth: millrace.NoAuth(), Codec: values.WithSealedTexts(), Retry: millrace.Retry{Attempts: 2},
		DialOptions: []grpc.DialOption{grpc.WithUnaryInterceptor(gateway)},
	})
	equal(t, err, nil)
	t.Cleanup(func() { _ = client.Close() })
	return client.API()
}

func equal(t *testing.T, got, want any) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("expected %v, but got %v", want, got)
	}
}

func TestAnEmptyListDoesNotWidenABulkCall(t *testing.T) {
	client, wide := answering(t, func(_, _ any) error { return nil }), api.RunFilter{Types: []string{"mail"}, Tags: []string{}}
	_, ofCancel := client.CancelRunsAll(t.Context(), api.CancelRunsRequest{Filter: wide})
	_, ofRetry := client.RetryRuns(t.Context(), api.RetryRunsRequest{Filter: api.RunFilter{States: []api.RunState{}}})
	_, ofDelete := client.DeleteRunsAll(t.Context(), api.DeleteRunsRequest{Filter: wide})
	_, ofType := client.DeleteRuns(t.Context(), api.DeleteRunsRequest{Filter: api.RunFilter{Types: wide.Types}})
	_, ofCount := client.CountRuns(t.Context(), api.CountRunsRequest{Filter: wide})
	var refused []bool
	for _, err := range []error{ofCancel, ofRetry, ofDelete, ofType, ofCount} {
		refused = append(refused, errors.Is(err, millrace.InvalidArgument))
	}
	equal(t, refused, []bool{true, true, true, false, false})
}

func TestAJobFailsAfterItsLastAttemptByDefault(t *testing.T) {
	var sent *millracepb.JobOptions
	client := answering(t, func(request, _ any) error {
		switch request := request.(type) {
		case *millracepb.EnqueueJobRequest:
			sent = request.Options
		case *millracepb.SetScheduleRequest:
			sent = request.Settings.JobOptions
		}
		return nil
	})
	expect := func(want *millracepb.JobOptions) func(any, error) {
		return func(_ any, err error) {
			t.Helper()
			equal(t, []any{proto.Equal(sent, want), err}, []any{true, nil})
		}
	}
	fails := &millracepb.JobOptions{FailWhenExhausted: new(true), Edition: new(int32(2027))}
	expect(fails)(client.EnqueueJob(t.Context(), api.EnqueueJobRequest{Type: "mail"}))
	expect(fails)(client.SetSchedule(t.Context(), api.SetScheduleRequest{Settings: api.ScheduleSettings{JobType: "mail"}}))
	expect(nil)(client.SetSchedule(t.Context(), api.SetScheduleRequest{Settings: api.ScheduleSettings{ProcessID: "order"}}))
	incident := api.EnqueueJobRequest{Type: "mail", Options: &api.JobOptions{FailWhenExhausted: new(false)}}
	expect(&millracepb.JobOptions{FailWhenExhausted: new(false), Edition: fails.Edition})(client.EnqueueJob(t.Context(), incident))
}

func TestEachCallTakesEmptyMessages(t *testing.T) {
	client := reflect.ValueOf(answering(t, func(_, _ any) error { return nil }))
	for index := range client.NumMethod() {
		method := client.Method(index)
		results := method.Call([]reflect.Value{reflect.ValueOf(t.Context()), reflect.Zero(method.Type().In(1))})
		if len(results) == 2 {
			equal(t, results[1].Interface(), nil)
		}
	}
}

func TestPagesAreFetchedWhenNeeded(t *testing.T) {
	var asked []string
	client := answering(t, func(request, response any) error {
		list, page := request.(*millracepb.ListRunsRequest), response.(*millracepb.ListRunsResponse)
		asked = append(asked, list.Filter.TenantId+list.PageToken)
		page.Runs, page.NextPageToken = []*millracepb.Run{{State: 99, DueAtMs: proto.Int64(0)}}, list.PageToken+"+"
		return nil
	})
	for run, err := range client.ListRunsAll(t.Context(), api.ListRunsRequest{}) {
		equal(t, []any{run.State, run.DueAt, run.EndedAt, err}, []any{api.RunState("99"), time.UnixMilli(0), time.Time{}, nil})
		if len(asked) == 2 {
			break
		}
	}
	equal(t, asked, []string{"acme", "acme+"})
}

func TestOnlySafeCallsAreRepeated(t *testing.T) {
	var ids []string
	client := answering(t, func(request, _ any) error {
		run, _ := request.(*millracepb.RunScheduleRequest)
		ids = append(ids, run.GetRequestId())
		return status.Error(codes.Unavailable, "lost")
	})
	_, _ = client.RunSchedule(t.Context(), api.RunScheduleRequest{})
	_, err := client.RetryRun(t.Context(), api.RetryRunRequest{})
	equal(t, []any{ids, ids[0] != "", errors.Is(err, millrace.Unavailable)}, []any{[]string{ids[0], ids[0], ""}, true, true})
}

func TestABatchIsRepeatedWithItsRequestIDs(t *testing.T) {
	var ids []string
	client := answering(t, func(request, _ any) error {
		for _, item := range request.(*millracepb.EnqueueJobsRequest).Items {
			ids = append(ids, item.RequestId)
		}
		return status.Error(codes.Unavailable, "lost")
	})
	_, _ = client.EnqueueJobs(t.Context(), api.EnqueueJobsRequest{Items: []api.EnqueueJobRequest{{}, {}, {RequestID: "own"}}})
	equal(t, []any{ids[3:], ids[0] != ids[1]}, []any{[]string{ids[0], ids[1], "own"}, true})
}

func TestAnUntaggedFieldIsSealedAndOpened(t *testing.T) {
	var stored string
	client := answering(t, func(request, response any) error {
		if sent, ok := request.(*millracepb.SendToRunRequest); ok {
			stored = sent.Data
		} else if found, ok := response.(*millracepb.GetRunResponse); ok {
			found.Run = &millracepb.Run{Input: &stored}
		}
		return nil
	})
	var given, read struct{ Customer, IBAN string }
	given.Customer, given.IBAN = "ann", "XX00SECRET"
	_, err := client.SendToRun(t.Context(), api.SendToRunRequest{Data: given})
	equal(t, []any{err, strings.Contains(stored, given.IBAN)}, []any{nil, false})
	found, err := client.GetRun(t.Context(), api.GetRunRequest{})
	equal(t, errors.Join(err, found.Run.Input.Decode(t.Context(), &read)), nil)
	equal(t, read, given)
	_, err = client.SendToRun(t.Context(), api.SendToRunRequest{Ref: api.RunRef{ID: given.IBAN}, Data: given})
	equal(t, errors.Is(err, millrace.InvalidArgument), true)
}

func TestBadValuesAreNotSent(t *testing.T) {
	client := answering(t, func(_, _ any) error { return nil })
	_, state := client.CountRuns(t.Context(), api.CountRunsRequest{Filter: api.RunFilter{States: []api.RunState{"dead"}}})
	_, period := client.SetJobLimit(t.Context(), api.SetJobLimitRequest{Limit: api.JobLimit{RatePeriod: 1000 * time.Hour}})
	_, variables := client.CompleteJob(t.Context(), api.CompleteJobRequest{Variables: 1})
	for _, err := range []error{state, period, variables} {
		equal(t, errors.Is(err, millrace.InvalidArgument), true)
	}
}
