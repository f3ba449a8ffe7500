package worker

import (
	"encoding/json"
	"errors"
	"os"
	"testing"
	"time"
)

func TestSharedCircuitCases(t *testing.T) {
	var file struct {
		Cases []struct {
			Name   string
			OpenMs int64
			Steps  []struct {
				Call                     string
				Job, Jobs, AtMs, DelayMs int64
				Attempt                  int
				Failed, Counts           bool
			}
		}
	}
	text, err := os.ReadFile("../../../proto/circuit-breaker-cases.json")
	if err = errors.Join(err, json.Unmarshal(text, &file)); err != nil || len(file.Cases) == 0 {
		t.Fatal("expected cases, but got none:", err)
	}
	for _, one := range file.Cases {
		triage := circuitTriage{openFor: time.Duration(one.OpenMs) * time.Millisecond}
		for _, step := range one.Steps {
			for key := step.Job; key < step.Job+step.Jobs; key++ {
				counts, delay := false, time.Duration(0)
				switch step.Call {
				case "trial":
					triage.recordTrial(key, step.Attempt, step.Failed)
				case "end":
					counts = triage.record(key, step.Attempt, step.Failed)
				case "search":
					delay = triage.searchDelay(key, step.Attempt, time.UnixMilli(step.AtMs))
				default:
					delay = triage.yieldDelay(key, step.Attempt, time.UnixMilli(step.AtMs))
				}
				if counts != step.Counts || delay.Milliseconds() != step.DelayMs {
					t.Fatalf("%s: expected %+v, but job %d got %v and %v", one.Name, step, key, counts, delay)
				}
			}
		}
	}
}

func TestCircuitCountsWhatOnlyTheJournalMakesPermanent(t *testing.T) {
	for errorType, want := range map[string]bool{"Error": false, permanentType: true} {
		if got := blamesJob(Permanent(&StepError{Type: errorType})); got != want {
			t.Errorf("expected %v for a step's %s, but got %v", want, errorType, got)
		}
	}
}
