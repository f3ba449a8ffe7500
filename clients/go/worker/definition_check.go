// Applies the options of a worker's job definition to the runs (enqueued jobs) that it receives. An option that the
// producer has left unset is taken from the definition. One that the producer has set differently stays, and causes a
// warning.

package worker

import (
	"cmp"
	"log/slog"
	"sync"

	"millrace.dev/clients/go/gatewaypb"
	"millrace.dev/clients/go/millrace"
	"millrace.dev/clients/go/millracepb"
)

// The bits of RunUnsetOptions.
const (
	unsetAttempts = 1
	unsetBackoff  = 2
	unsetEnd      = 4
)

// A definitionCheck warns once of each option in which a run differs from the job definition of its task.
type definitionCheck struct {
	options  millrace.JobOptions
	reported sync.Map
}

// supply applies the definition locally to the options that the producer has left unset. The broker learns of them only
// with the first failure.
func (c *definitionCheck) supply(job *gatewaypb.ActivatedJob) {
	if c == nil {
		return
	}
	if attempts := c.options.Attempts; attempts > 0 && job.GetRunUnsetOptions()&unsetAttempts != 0 {
		job.Retries, job.RunAttempts = min(job.Retries, attempts), &attempts
	}
	if end := c.options.OnExhausted; end != 0 && job.GetRunUnsetOptions()&unsetEnd != 0 {
		job.RunFailsWhenExhausted = new(end == millrace.ExhaustedFail)
	}
}

// stepBackoff returns the backoff of a job's steps. If the caller has left it unset, stored has the broker's defaults, and the
// definition comes first.
func (c *definitionCheck) stepBackoff(job *gatewaypb.ActivatedJob, stored millrace.Backoff) millrace.Backoff {
	if c == nil || job.GetRunUnsetOptions()&unsetBackoff == 0 {
		return stored
	}
	to := cmp.Or(c.options.Backoff.To, stored.To)
	from := cmp.Or(c.options.Backoff.From, min(stored.From, to))
	return millrace.Backoff{From: from, To: max(from, to)}
}

// attach adds the options that the definition sets to the failure of a run that lacks some.
func (c *definitionCheck) attach(job *gatewaypb.ActivatedJob, fail *millracepb.FailOutcome) {
	if c == nil || fail == nil || job.GetRunUnsetOptions() == 0 {
		return
	}
	defined := &millracepb.DefinedOptions{}
	if c.options.Attempts > 0 {
		defined.Attempts = new(c.options.Attempts)
	}
	if from := c.options.Backoff.From; from != 0 {
		defined.BackoffFromMs = new(from.Milliseconds())
	}
	if to := c.options.Backoff.To; to != 0 {
		defined.BackoffToMs = new(to.Milliseconds())
	}
	if c.options.OnExhausted != 0 {
		defined.FailWhenExhausted = new(c.options.OnExhausted == millrace.ExhaustedFail)
	}
	fail.Definition = defined
}

func (c *definitionCheck) compare(job *gatewaypb.ActivatedJob, log *slog.Logger) {
	// Only runs have this field. The job of a BPMN process has no such options.
	if c == nil || job.RunFailsWhenExhausted == nil {
		return
	}
	warn := func(option string, defined, actual any) {
		if _, isReported := c.reported.LoadOrStore(option, true); !isReported {
			log.Warn("a run differs from its job definition, and keeps its own option: enqueue with the definition, or pass the option",
				"code", "worker-definition-differs", "type", job.Type, "jobKey", job.Key, "option", option, "defined", defined, "actual", actual)
		}
	}
	if defined := c.options.Attempts; defined != 0 && defined != job.GetRunAttempts() {
		warn("Attempts", defined, job.GetRunAttempts())
	}
	switch fails := *job.RunFailsWhenExhausted; {
	case c.options.OnExhausted == millrace.ExhaustedFail && !fails:
		warn("OnExhausted", "fail", "incident")
	case c.options.OnExhausted == millrace.ExhaustedIncident && fails:
		warn("OnExhausted", "incident", "fail")
	}
}
