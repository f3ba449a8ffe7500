/** The program of a seed: a worker or a pipeline with its interceptors, written as a user would. */
import { concatMap, type Observable } from 'rxjs';
import * as sdk from '../../../workers/src/index.ts';
import { memoryStore } from '../../../workers/src/interceptors/idempotency.ts';
import { outcomeOfError, outcomeOfValue } from '../../../workers/src/job/outcome.ts';
import { drainPipelines } from '../../../workers/src/lifecycle/pipelines.ts';
import * as rx from '../../../workers/src/rx/index.ts';
import type { Checker } from './checker.ts';
import type { Handlers } from './handlers.ts';
import { DRAIN_MS, type InterceptorName, type Plan, RETRIES } from './plan.ts';
import { JOB_TYPE, type SimVariables } from './sim-broker.ts';

export interface Surroundings {
  readonly plan: Plan;
  readonly timing: sdk.Timing;
  readonly gateway: sdk.JobGateway;
  readonly checker: Checker;
  readonly handlers: Handlers;
}

export interface Program {
  drain(): Promise<unknown>;
  /** Undefined for a pipeline. */
  readonly metrics?: () => sdk.WorkerMetrics;
}

/** Failures after which the circuit opens. */
const CIRCUIT_VOLUME = 2;

const copying: sdk.Schema = { '~standard': { version: 1, vendor: 'test', validate: (value) => ({ value: structuredClone(value) }) } };

function traceApi(checker: Checker): sdk.TraceApi<undefined> {
  const nothing = () => undefined;
  const span = { setAttribute: nothing, setStatus: () => checker.sawFailure('tracing'), recordException: nothing, end: nothing };
  return {
    trace: { getTracer: () => ({ startSpan: () => span }), setSpan: nothing },
    context: { active: nothing, with: (_context, run) => run() },
    propagation: { extract: nothing },
  };
}

function interceptorsOf({ plan, timing, checker }: Surroundings): sdk.AnyInterceptor[] {
  const store = memoryStore();
  const observer: sdk.Interceptor = async (job, ctx, next) => {
    const end = await next(ctx);
    if (end.kind === 'fail') checker.sawFailure('an own interceptor', job.key);
    if (end.kind === 'complete') checker.stored(end.variables);
    return end;
  };
  const context: sdk.Interceptor<object, { user: string }> = (_job, ctx, next) => next({ ...ctx, user: 'ada' });
  const repeater: sdk.Interceptor = async (_job, ctx, next) => {
    const end = await next(ctx);
    return end.kind === 'fail' ? next(ctx) : end;
  };
  const onChange = (state: string): void => {
    checker.tell(`the circuit is ${state}`);
    if (state === 'open') checker.sawFailure('the circuit breaker');
  };
  const all: Record<InterceptorName, () => sdk.AnyInterceptor> = {
    crashBarrier: () => sdk.crashBarrier({ onCrash: (_error, job) => checker.sawFailure('the crash barrier', job.key) }),
    jobMetrics: () =>
      sdk.jobMetrics(
        { started: () => checker.started(), ended: (_t, _c, kind) => kind === 'fail' && checker.sawFailure('metrics') },
        timing,
      ),
    tracing: () => sdk.tracing({ api: traceApi(checker) }),
    loggingContext: sdk.loggingContext,
    deadLetter: () => sdk.deadLetter({ sink: ({ job }) => checker.sawFailure('the dead letter sink', job.key) }),
    circuitBreaker: () => sdk.circuitBreaker({ volume: CIRCUIT_VOLUME, openFor: '2s', onChange }),
    validation: () => sdk.validation({ input: copying, output: copying }),
    idempotency: () => sdk.idempotency({ store: { ...store, set: (key, done) => (checker.stored(done.variables), store.set(key, done)) } }),
    leaseRenewal: () => sdk.leaseRenewal({ lease: plan.leaseMs, timing }),
    retry: () => sdk.retry({ retries: RETRIES, delay: plan.retryDelayMs }),
    'own observer': () => observer,
    'own context': () => context,
    'own repeater': () => repeater,
  };
  return plan.interceptors.map((name) => all[name]());
}

function taskOptionsOf(surroundings: Surroundings) {
  const { plan, timing } = surroundings;
  const { timeoutMs, ratePerSecond, limitsIntercept, maxLostLeases } = plan;
  const use = interceptorsOf(surroundings);
  if (limitsIntercept && timeoutMs) use.unshift(sdk.timeOut({ limit: timeoutMs, timing }));
  if (limitsIntercept && ratePerSecond) use.push(sdk.rateLimit(`${ratePerSecond}/s`));
  return {
    use,
    lease: plan.leaseMs,
    renew: plan.renew,
    onDuplicate: plan.onDuplicate,
    retry: { backoff: 200 },
    ...(maxLostLeases !== undefined && { maxLostLeases }),
    ...(!limitsIntercept && timeoutMs && { timeout: timeoutMs }),
    ...(!limitsIntercept && ratePerSecond && { rate: `${ratePerSecond}/s` }),
  };
}

function pipelineOf(jobs$: Observable<rx.LeasedJob<SimVariables>>, { plan, timing, handlers }: Surroundings): Observable<unknown> {
  const work = async ({ job, ctx }: rx.LeasedJob<SimVariables>) => {
    try {
      return ctx.signal.aborted ? sdk.outcome.giveBack() : outcomeOfValue(await handlers.one(job, ctx), job);
    } catch (error) {
      return outcomeOfError(error);
    }
  };
  if (plan.form === 'mergeJobs') return jobs$.pipe(rx.mergeJobs(handlers.one));
  if (plan.form === 'groupByKey') return jobs$.pipe(rx.groupByKey((job) => job.variables.account, handlers.one));
  if (plan.form === 'concatMap')
    return jobs$.pipe(
      rx.holdJobs(),
      concatMap(async (leased) => leased.settle(await work(leased))),
    );
  return jobs$.pipe(
    rx.batchJobs({ size: 2, timing }),
    rx.holdJobs(),
    concatMap(async ({ jobs }) => Promise.all(jobs.map(async (leased) => leased.settle(await work(leased))))),
  );
}

export function startProgram(surroundings: Surroundings): Program {
  const { plan, timing, gateway, checker, handlers } = surroundings;
  const write = (_message: string, fields?: sdk.LogFields) => checker.logged(fields);
  const log = { debug: write, info: write, warn: write, error: write };
  const common = { max: plan.max, source: plan.source, name: 'simulated', timing, log, drainDeadline: DRAIN_MS };
  const options = taskOptionsOf(surroundings);
  if (plan.form === 'task' || plan.form === 'batch') {
    const worker = sdk.worker({ ...common, gateway, backlogPoll: '3s' });
    if (plan.form === 'task') return worker.task<SimVariables>(JOB_TYPE, options, handlers.one).run();
    return worker.batch<SimVariables>(JOB_TYPE, { ...options, size: 3 }, handlers.many).run();
  }
  const jobs$ = rx.mergeClusters<SimVariables>([{ id: 'main', gateway }], JOB_TYPE, { ...common, ...options });
  pipelineOf(jobs$, surroundings).subscribe({ error: (error: unknown) => checker.check(false, `the pipeline ended: ${String(error)}`) });
  return { drain: () => drainPipelines({}) };
}
