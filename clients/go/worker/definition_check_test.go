package worker

import (
	"context"
	"log/slog"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"millrace.dev/clients/go/gatewaypb"
	"millrace.dev/clients/go/millrace"
)

func TestEachOptionThatDiffersFromTheDefinitionIsReportedOnce(t *testing.T) {
	var lines strings.Builder
	w := New(nil, Options{})
	payOut := millrace.JobDefinition[any, any]{Type: "pay-out", Options: millrace.JobOptions{Attempts: 1, OnExhausted: millrace.ExhaustedFail}}
	HandleJob(w, payOut, func(context.Context, *Job, any) (any, error) { return nil, nil })
	same := &gatewaypb.ActivatedJob{RunAttempts: proto.Int32(1), RunFailsWhenExhausted: proto.Bool(true)}
	byName := &gatewaypb.ActivatedJob{RunAttempts: proto.Int32(20), RunFailsWhenExhausted: proto.Bool(false)}
	expected := []int{0, 0, 2, 2}
	for index, job := range []*gatewaypb.ActivatedJob{{}, same, byName, byName} {
		w.tasks[0].definition.compare(job, slog.New(slog.NewTextHandler(&lines, nil)))
		if strings.Count(lines.String(), "worker-definition-differs") != expected[index] {
			t.Fatalf("expected %d warnings after job %d, but got %q", expected[index], index, lines.String())
		}
	}
}
