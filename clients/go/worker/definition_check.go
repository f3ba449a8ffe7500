package worker

import (
	"log/slog"
	"sync"

	"millrace.dev/clients/go/gatewaypb"
	"millrace.dev/clients/go/millrace"
)

// A definitionCheck warns once of each option in which a run differs from the job definition of its task.
type definitionCheck struct {
	options  millrace.JobOptions
	reported sync.Map
}

func (c *definitionCheck) compare(job *gatewaypb.ActivatedJob, log *slog.Logger) {
	// The job of a process lacks the field.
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
