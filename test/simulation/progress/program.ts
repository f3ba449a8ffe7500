/** A worker or a pipeline as a user would write it, with the public API and the standard operators of RxJS. */
import { bufferTime, concatMap, defer, groupBy, mergeMap, type Observable, retry } from 'rxjs';
import * as sdk from '../../../workers/src/index.ts';
import * as rx from '../../../workers/src/rx/index.ts';
import { type Ledger, LOCAL_TRIES, type SimJob, type SimWorker } from './ledger.ts';
import { times, type WorkerPlan } from './plan.ts';

/** Longer than all the work that a worker can hold, so that no drain or time-out interrupts any. */
const TIMEOUT = '10m';

export interface Order {
  readonly id: number;
  /** Jobs of different types share it. */
  readonly orderId: number;
}

export interface Surroundings {
  readonly worker: SimWorker;
  readonly address: string;
  readonly ledger: Ledger;
  readonly crash: () => void;
}

export type Pausable = Pick<sdk.RunningWorker, 'pause' | 'resume'>;

const sleep = (spanMs: number): Promise<void> => new Promise((resolve) => void setTimeout(resolve, spanMs));

/** The effect of a job. */
async function work({ worker, ledger, crash }: Surroundings, job: SimJob): Promise<object> {
  ledger.began(job, worker);
  await sleep(job.workMs);
  if (job.kind === 'bad') throw new Error('a bad job');
  if (job.kind === 'crashing') crash();
  else job.isWorked = true;
  return {};
}

/** Undefined if the job can be done now. */
function putOff({ ledger }: Surroundings, job: SimJob): Promise<sdk.Outcome<object>> | undefined {
  if (job.kind !== 'early' || !ledger.open.some(({ kind, runs }) => kind === 'healthy' && runs.length === 0)) return undefined;
  return sleep(job.workMs).then(() => sdk.outcome.giveBack());
}

function handlerOf(around: Surroundings) {
  return ({ variables }: sdk.Job<Order>, ctx: { step(name: string, run: () => object): Promise<unknown> }): object => {
    const job = around.ledger.jobs[variables.id] as SimJob;
    const run = (): Promise<object> => work(around, job);
    const results: Record<WorkerPlan['result'], () => object> = {
      promise: run,
      observable: () => defer(run),
      'promised observable': () => Promise.resolve(defer(run)),
      step: () => ctx.step('work', run).then(() => ({})),
      'observable step': () => ctx.step('work', () => defer(run)).then(() => ({})),
    };
    return putOff(around, job) ?? results[around.worker.plan.result]();
  };
}

function interceptorsOf({ worker, ledger }: Surroundings): sdk.AnyInterceptor[] {
  const onChange = (state: string, type: string): void => {
    ledger.tell(`${worker.name}: the circuit of ${type} is ${state}`);
    ledger.mark(`circuit.${state}`);
    if (state === 'closed') worker.openCircuits.delete(type);
    else worker.openCircuits.add(type);
  };
  const all: Record<WorkerPlan['interceptors'][number], () => sdk.AnyInterceptor> = {
    circuitBreaker: () => sdk.circuitBreaker({ onChange }),
    retry: () => sdk.retry({ attempts: LOCAL_TRIES }),
    idempotency: () => sdk.idempotency({ keyOf: (job) => String(job.variables['orderId']) }),
    timeOut: () => sdk.timeOut({ limit: TIMEOUT }),
    deadLetter: () => sdk.deadLetter({ sink: () => ledger.mark('deadLetters') }),
  };
  return worker.plan.interceptors.map((name) => all[name]());
}

function pipelineOf(jobs$: Observable<rx.LeasedJob<Order>>, around: Surroundings): Observable<unknown> {
  const { form, throws } = around.worker.plan;
  const settle = async (leased: rx.LeasedJob<Order>): Promise<unknown> => {
    const job = around.ledger.jobs[leased.job.variables.id] as SimJob;
    const end = putOff(around, job) ?? work(around, job).then((result) => sdk.outcome.complete(result));
    return leased.settle(await (throws ? end : end.catch(() => sdk.outcome.fail('a bad job'))));
  };
  // The error of `Promise.all` does not say which job has thrown, so the worker would run the suspects again.
  const settleInTurn = async (batch: readonly rx.LeasedJob<Order>[]): Promise<void> => {
    for (const leased of batch) await settle(leased);
  };
  if (form === 'concatMap') return jobs$.pipe(concatMap(settle));
  if (form === 'mergeMap') return jobs$.pipe(mergeMap(settle, 3));
  if (form === 'groupBy')
    return jobs$.pipe(
      groupBy(({ job }) => job.variables.orderId % 3),
      mergeMap((group$) => group$.pipe(concatMap(settle))),
    );
  if (form === 'bufferTime')
    return jobs$.pipe(
      bufferTime(2_000, null, 5),
      concatMap((batch) => (throws ? settleInTurn(batch) : Promise.all(batch.map(settle)))),
    );
  return jobs$.pipe(rx.mergeJobs<Order>(handlerOf(around)));
}

/** Starts it in the current process. It drains on SIGTERM. */
export function startProgram(around: Surroundings): Pausable {
  const { address, ledger } = around;
  const { name, plan } = around.worker;
  const ignore = (): void => undefined;
  const tell = (message: string): void => ledger.tell(`${name} logs: ${message.split('\n')[0]}`);
  const log = { debug: ignore, info: ignore, warn: tell, error: tell };
  const options = {
    name,
    log,
    source: plan.source,
    max: plan.max,
    lease: plan.leaseMs,
    drainDeadline: TIMEOUT,
    use: interceptorsOf(around),
  } as const;
  const clusters = [{ id: 'main', address, connect: { env: {} } }];
  if (plan.form === 'task') {
    const types = [...plan.types, ...times(plan.idleTypes, (index) => `idle-${index}`)];
    const running = types.reduce((built, type) => built.task<Order>(type, handlerOf(around)), sdk.worker({ ...options, clusters })).run();
    sdk.drainOnSignal(running);
    return running;
  }
  const jobs$ = rx.mergeClusters<Order>(clusters, plan.types[0] as string, options);
  const pipeline$ = pipelineOf(jobs$, around);
  const error = (thrown: unknown): void => ledger.broken('goes-on', `${name} has ended: ${String(thrown)}`);
  sdk.drainOnSignal((plan.throws ? pipeline$.pipe(retry()) : pipeline$).subscribe({ error }));
  return rx.controlOf(jobs$);
}
