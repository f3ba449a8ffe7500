package worker

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"millrace.dev/clients/go/gatewaypb"
	"millrace.dev/clients/go/millrace"
	"millrace.dev/clients/go/millracepb"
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

func TestADefinitionSuppliesOnlyWhatTheCallerLeftUnset(t *testing.T) {
	check := &definitionCheck{options: millrace.JobOptions{Attempts: 2}}
	for unset, expected := range map[int32]int32{0: 20, unsetEnd: 20, unsetAttempts: 2} {
		job, fail := &gatewaypb.ActivatedJob{Retries: 20, RunAttempts: proto.Int32(20), RunUnsetOptions: &unset}, &millracepb.FailOutcome{}
		check.supply(job)
		check.attach(job, fail)
		if job.Retries != expected || job.GetRunAttempts() != expected || (fail.GetDefinition().GetAttempts() == 2) != (unset != 0) {
			t.Errorf("the unset options %d give %v and %v", unset, job, fail)
		}
	}
}

func TestStepsGetTheBackoffOfTheDefinitionIfTheCallerLeftItUnset(t *testing.T) {
	check := &definitionCheck{options: millrace.JobOptions{Backoff: millrace.Backoff{From: 2 * time.Hour}}}
	stored := millrace.Backoff{From: time.Second, To: time.Hour}
	for unset, expected := range map[int32]millrace.Backoff{unsetAttempts: stored, unsetBackoff: {From: 2 * time.Hour, To: 2 * time.Hour}} {
		if backoff := check.stepBackoff(&gatewaypb.ActivatedJob{RunUnsetOptions: &unset}, stored); backoff != expected {
			t.Errorf("the unset options %d give %v", unset, backoff)
		}
	}
}
