// The metrics of handlers, with the names of the worker protocol.

package otelmillrace

import (
	"context"
	"errors"
	"time"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"
	"millrace.dev/clients/go/worker"
)

// durationBounds are seconds. The default buckets are made for milliseconds.
var durationBounds = []float64{0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 300}

// Metrics makes the interceptor that measures handlers. The zero value is ready for use.
type Metrics struct {
	// Provider makes the instruments. Default: the global one.
	Provider metric.MeterProvider
}

// Jobs records millrace.jobs.active and millrace.job.duration, in seconds, by job type and outcome. Errors of the provider go
// to otel.Handle.
func (m Metrics) Jobs() worker.Interceptor {
	if m.Provider == nil {
		m.Provider = otel.GetMeterProvider()
	}
	meter := m.Provider.Meter("millrace")
	active, activeErr := meter.Int64UpDownCounter("millrace.jobs.active", metric.WithDescription("Handlers at work"), metric.WithUnit("{job}"))
	duration, durationErr := meter.Float64Histogram("millrace.job.duration",
		metric.WithDescription("Time a handler took"), metric.WithUnit("s"), metric.WithExplicitBucketBoundaries(durationBounds...))
	if err := errors.Join(activeErr, durationErr); err != nil {
		otel.Handle(err)
	}
	return func(next worker.Handler) worker.Handler {
		return func(ctx context.Context, job *worker.Job) (any, error) {
			// Some versions of the SDK drop a measurement whose context has ended.
			lasting := context.WithoutCancel(ctx)
			ofType := metric.WithAttributes(attribute.String("millrace.job.type", job.Type), attribute.String("millrace.cluster", "default"))
			active.Add(lasting, 1, ofType)
			// The outcome stays "fail" if the handler panics.
			outcome, beganAt := "fail", time.Now()
			defer func() {
				active.Add(lasting, -1, ofType)
				duration.Record(lasting, time.Since(beganAt).Seconds(), ofType, metric.WithAttributes(attribute.String("millrace.job.outcome", outcome)))
			}()
			result, err := next(ctx, job)
			outcome = outcomeOf(result, err)
			return result, err
		}
	}
}
