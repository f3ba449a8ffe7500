// Package otelmillrace traces commands and jobs with OpenTelemetry, and has [Metrics] of handlers. One trace follows a process instance
// from the command that starts it to the handlers of its jobs, in any language.
//
//	tracing := otelmillrace.Tracing{}
//	client, err := millrace.New(millrace.Options{DialOptions: []grpc.DialOption{tracing.Commands()}})
//	w := worker.New(client, worker.Options{Interceptors: []worker.Interceptor{tracing.Jobs()}})
package otelmillrace

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"millrace.dev/clients/go/internal/hooks"
	"millrace.dev/clients/go/internal/variables"
	"millrace.dev/clients/go/millrace"
	"millrace.dev/clients/go/millracepb"
	"millrace.dev/clients/go/worker"
)

// traceVariable is the process variable that carries the trace context.
const traceVariable = "_trace"

// carryingMethods are the commands that start or continue instances.
var carryingMethods = []string{"CreateProcessInstance", "CreateProcessInstanceWithResult", "EnqueueJob", "EnqueueJobs", "PublishMessage", "CorrelateMessage", "BroadcastSignal"}

// Tracing makes the interceptors. The zero value is ready for use.
type Tracing struct {
	// Provider makes the spans. Default: the global one.
	Provider trace.TracerProvider
	// Propagator writes and reads the context. Default: W3C Trace Context.
	Propagator propagation.TextMapPropagator
}

func (t Tracing) parts() (trace.Tracer, propagation.TextMapPropagator) {
	if t.Provider == nil {
		t.Provider = otel.GetTracerProvider()
	}
	if t.Propagator == nil {
		t.Propagator = propagation.TraceContext{}
	}
	return t.Provider.Tracer("millrace"), t.Propagator
}

// Commands makes a client span for each attempt of a command. Commands that start or continue instances
// set the variable _trace, unless it is there.
func (t Tracing) Commands() grpc.DialOption {
	tracer, propagator := t.parts()
	return grpc.WithChainUnaryInterceptor(func(ctx context.Context, method string, request, answer any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
		name := strings.TrimPrefix(method, "/")
		ctx, span := tracer.Start(ctx, name, trace.WithSpanKind(trace.SpanKindClient),
			trace.WithAttributes(attribute.String("rpc.system.name", "grpc"), attribute.String("rpc.method", name)))
		defer span.End()
		carrier := propagation.MapCarrier{}
		propagator.Inject(ctx, carrier)
		for key, value := range carrier {
			ctx = metadata.AppendToOutgoingContext(ctx, key, value)
		}
		if message, ok := request.(proto.Message); ok && len(carrier) > 0 && slices.Contains(carryingMethods, path.Base(method)) {
			request = withTrace(message, carrier)
		}
		err := invoke(ctx, method, request, answer, conn, options...)
		code := "OK"
		if err != nil {
			code = string(millrace.CodeOf(status.Code(err)))
			span.SetAttributes(attribute.String("error.type", code))
			span.SetStatus(codes.Error, status.Convert(err).Message())
		}
		span.SetAttributes(attribute.String("rpc.response.status_code", code))
		return err
	})
}

// withTrace returns a copy of the request whose variables have the trace. Variables that are no JSON
// object stay as they are: the gateway says what is wrong with them.
func withTrace(request proto.Message, carrier propagation.MapCarrier) proto.Message {
	if many, ok := request.(*millracepb.EnqueueJobsRequest); ok {
		items := make([]*millracepb.EnqueueJobRequest, len(many.GetItems()))
		for index, item := range many.GetItems() {
			items[index] = withTrace(item, carrier).(*millracepb.EnqueueJobRequest)
		}
		return &millracepb.EnqueueJobsRequest{Items: items}
	}
	traced := proto.Clone(request)
	message := traced.ProtoReflect()
	for _, name := range []protoreflect.Name{"request", "instance", "message"} {
		if inner := message.Descriptor().Fields().ByName(name); inner != nil && inner.Message() != nil {
			message = message.Mutable(inner).Message()
			break
		}
	}
	field := message.Descriptor().Fields().ByName("variables")
	members := map[string]any{}
	if field == nil || variables.Decode(message.Get(field).String(), &members) != nil || members == nil {
		return request
	}
	if _, isSet := members[traceVariable]; isSet {
		return request
	}
	members[traceVariable] = carrier
	text, err := variables.Encode(members)
	if err != nil {
		return request
	}
	message.Set(field, protoreflect.ValueOfString(text))
	return traced
}

// Jobs makes a consumer span around each handler. Its parent is the variable _trace.
func (t Tracing) Jobs() worker.Interceptor {
	tracer, propagator := t.parts()
	return func(next worker.Handler) worker.Handler {
		return func(ctx context.Context, job *worker.Job) (any, error) {
			var carried struct {
				Trace propagation.MapCarrier `json:"_trace"`
			}
			if json.Unmarshal([]byte(job.Variables), &carried) == nil {
				ctx = propagator.Extract(ctx, carried.Trace)
			}
			ctx, span := tracer.Start(ctx, "job "+job.Type, trace.WithSpanKind(trace.SpanKindConsumer), trace.WithAttributes(
				attribute.String("millrace.job.key", strconv.FormatInt(job.Key, 10)),
				attribute.String("millrace.job.type", job.Type),
				attribute.String("millrace.process.id", job.ProcessID),
				attribute.String("millrace.process.instance.key", strconv.FormatInt(job.ProcessInstanceKey, 10)),
				attribute.String("millrace.element.id", job.ElementID),
				attribute.String("millrace.cluster", "default"),
			))
			// It stays so after a panic, which passes through to other interceptors.
			outcome, errorType, problem := "fail", "panic", "the handler panicked"
			defer func() {
				if outcome == "fail" {
					span.SetAttributes(attribute.String("error.type", errorType))
					span.SetStatus(codes.Error, problem)
				}
				span.SetAttributes(attribute.String("millrace.job.outcome", outcome))
				span.End()
			}()
			result, err := next(ctx, job)
			if outcome = outcomeOf(result, err); outcome == "fail" {
				errorType, problem = fmt.Sprintf("%T", err), fmt.Sprint(err)
			}
			return result, err
		}
	}
}

// outcomeOf returns the attribute millrace.job.outcome.
func outcomeOf(result any, err error) string {
	switch {
	case result == hooks.Later{}:
		return "later"
	case err == nil:
		return "complete"
	case worker.Interrupted(err):
		return "giveBack"
	case errors.As(err, new(*worker.BPMNError)):
		return "error"
	}
	return "fail"
}
