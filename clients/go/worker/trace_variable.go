package worker

import (
	"context"
	"encoding/json"
	"strings"
)

// traceVariable carries the context of a trace. Any interceptor may be one that traces, so it is fetched for all of them.
const traceVariable = "_trace"

// withoutTrace hides that variable from a handler that has not asked for it.
func withoutTrace(next Handler) Handler {
	return func(ctx context.Context, job *Job) (any, error) {
		var members map[string]json.RawMessage
		if strings.Contains(job.Variables, traceVariable) && json.Unmarshal([]byte(job.Variables), &members) == nil {
			delete(members, traceVariable)
			if text, err := json.Marshal(members); err == nil {
				job.Variables = string(text)
			}
		}
		return next(ctx, job)
	}
}
