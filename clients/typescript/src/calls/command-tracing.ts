/**
 * Traces commands with OpenTelemetry. The trace goes on in the metadata of the call, and in a
 * variable of the process instance.
 */
import { MillraceError } from '../errors/errors.ts';
import { parseJson, stringifyJson } from '../values/json.ts';
import type { Call, Interceptor } from './interceptor.ts';

/** The part of an OpenTelemetry span that the client uses. */
export interface CommandSpan {
  setAttribute?(name: string, value: string | number): unknown;
  setStatus(status: { code: number; message?: string }): unknown;
  recordException(error: Error): void;
  end(): void;
}

/** The part of `@opentelemetry/api` that the client uses. Pass the module itself. */
export interface CommandTraceApi<Context> {
  readonly trace: {
    getTracer(name: string): {
      startSpan(name: string, options: { kind: number; attributes: Record<string, string> }, context: Context): CommandSpan;
    };
    setSpan(context: Context, span: never): Context;
  };
  readonly context: { active(): Context; with<T>(context: Context, run: () => T): T };
  readonly propagation: { inject(context: Context, carrier: Record<string, string>): void };
}

export interface CommandTracingOptions<Context> {
  /** The module: `import * as api from '@opentelemetry/api'`. */
  readonly api: CommandTraceApi<Context>;
  /**
   * Process variable that carries the trace to the workers; `tracing` of `@millrace/worker` reads
   * it. Commands that start instances, and those for messages and signals, set it. false: none
   * does. Default: `_trace`.
   */
  readonly variable?: string | false;
}

/** `SpanKind.CLIENT` of OpenTelemetry. */
const SPAN_KIND_CLIENT = 2;
/** `SpanStatusCode.ERROR` of OpenTelemetry. */
const SPAN_STATUS_ERROR = 2;

/**
 * An interceptor that makes a client span for each command, with its retries.
 *
 * @example
 * import * as api from '@opentelemetry/api';
 *
 * const client = createClient({ interceptors: [commandTracing({ api })] });
 */
export function commandTracing<Context>({ api, variable = '_trace' }: CommandTracingOptions<Context>): Interceptor {
  const tracer = api.trace.getTracer('@millrace/client');
  return async (call, next) => {
    const parent = api.context.active();
    const method = `${call.service}/${call.method}`;
    // OpenTelemetry has deprecated the last two. Dashboards may still select by them.
    const attributes = { 'rpc.system.name': 'grpc', 'rpc.method': method, 'rpc.system': 'grpc', 'rpc.service': call.service };
    const span = tracer.startSpan(method, { kind: SPAN_KIND_CLIENT, attributes }, parent);
    // The API's own span type is wider than the part used here, and cannot be named without
    // depending on it.
    const context = api.trace.setSpan(parent, span as never);
    const carrier: Record<string, string> = {};
    api.propagation.inject(context, carrier);
    try {
      const headers = { ...call.headers, ...carrier };
      const request = variable === false ? call.request : withTraceVariable(call, variable, carrier);
      const answer = await api.context.with(context, () => next({ ...call, request, headers }));
      span.setAttribute?.('rpc.response.status_code', 'OK');
      return answer;
    } catch (error) {
      const failure = MillraceError.from(error);
      describeFailure(span, failure);
      span.setStatus({ code: SPAN_STATUS_ERROR, message: failure.code });
      span.recordException(failure);
      throw error;
    } finally {
      span.end();
    }
  };
}

function describeFailure(span: CommandSpan, { code, details }: MillraceError): void {
  span.setAttribute?.('rpc.response.status_code', code);
  span.setAttribute?.('error.type', code);
  const [, host, port] = /^\[?(.+?)\]?:(\d+)$/.exec(details.address ?? '') ?? [];
  if (host === undefined) return;
  span.setAttribute?.('server.address', host);
  span.setAttribute?.('server.port', Number(port));
}

/** Commands whose variables get the trace, because they start or continue instances. */
const CARRYING_METHODS: ReadonlySet<string> = new Set([
  'CreateProcessInstance',
  'CreateProcessInstanceWithResult',
  'EnqueueJob',
  'EnqueueJobs',
  'PublishMessage',
  'CorrelateMessage',
  'BroadcastSignal',
]);

function withTraceVariable<Q>({ method, request }: Call<Q>, variable: string, carrier: Record<string, string>): Q {
  if (!CARRYING_METHODS.has(method) || Object.keys(carrier).length === 0) return request;
  const { items } = request as { readonly items?: readonly unknown[] };
  if (items) return { ...request, items: items.map((item) => addVariable(item, variable, carrier)) };
  // Some messages have the variables in an inner one.
  const found = ['request', 'instance', 'message'].find((name) => isMessage(Reflect.get(request as object, name)));
  if (found === undefined) return addVariable(request, variable, carrier);
  return { ...request, [found]: addVariable(Reflect.get(request as object, found), variable, carrier) };
}

function isMessage(value: unknown): value is { readonly variables: string } {
  return typeof value === 'object' && value !== null && 'variables' in value && typeof value.variables === 'string';
}

function addVariable<M>(message: M, variable: string, carrier: Record<string, string>): M {
  if (!isMessage(message)) return message;
  const variables = message.variables === '' ? {} : parseJson(message.variables);
  if (typeof variables !== 'object' || variables === null || variable in variables) return message;
  return { ...message, variables: stringifyJson({ ...variables, [variable]: carrier }) };
}
