/** The loads of the benchmark `everyday`. They are the same for each product. */
import { setTimeout as wait } from 'node:timers/promises';
import { median } from '../../../tools/bench/pairs.mjs';
import { OpenInstances } from '../end-to-end/open-instances.ts';
import { END_TO_END_DEFAULTS, orderOf } from '../end-to-end/shapes.ts';
import { ClosedLoop } from '../load/closed-loop.ts';
import { drain, fill, type Kind, large, small, startDraining, wide } from './backlog.ts';
import type { Added, Payload, Queues } from './queues.ts';

/** Servers are quiet when they use at most `QUIET_MICROS_MAX` of processor time in `POLL_MS`. */
const QUIET_MICROS_MAX = 30_000;
const POLL_MS = 300;
const POLLS_MAX = 100;
/** Wait before a job that overload has refused is added again, in milliseconds. */
const REFUSED_MS = 20;

/** Returns its figures. `scaled` applies `--scale` to a number of jobs or milliseconds. */
export type Load = (queues: Queues, scaled: (full: number) => number) => Promise<object>;

/** Times `work`. Processor time counts until the servers are quiet again, so that it includes what they put off. */
export async function measure({ cpuMicros }: Queues, count: number, work: () => Promise<unknown>): Promise<object> {
  const before = { server: cpuMicros(), own: process.cpuUsage(), atMs: performance.now() };
  await work();
  const perSecond = (1000 * count) / (performance.now() - before.atMs);
  for (let look = 0; look < POLLS_MAX; look++) {
    const last = cpuMicros();
    await wait(POLL_MS);
    if (cpuMicros() - last <= QUIET_MICROS_MAX) break;
  }
  const server = cpuMicros() - before.server;
  const { user, system } = process.cpuUsage(before.own);
  return { perSecond, brokerCpuMicros: server / count, bothCpuMicros: (server + user + system) / count };
}

const idle: Load = async (queues, scaled) => {
  await wait(scaled(2_000));
  return { megabytes: queues.residentBytes() / 2 ** 20 };
};

const trickle: Load = async (queues, scaled) => {
  const [queue, first, count] = [queues.queue('trickle'), scaled(40), scaled(120)];
  const sentMs: number[] = [];
  const times: number[] = [];
  const onJob = (id: number): void => void times.push(performance.now() - (sentMs[id] ?? 0));
  const finish = await startDraining({ queue, kind: small, count: first + count }, 10, onJob);
  const sendUpTo = async (end: number): Promise<void> => {
    for (let id = sentMs.length; id < end; id++) {
      sentMs.push(performance.now());
      await Promise.all([queue.add(small.make(id)), wait(50)]);
    }
  };
  await sendUpTo(first);
  const figures = await measure(queues, count, () => sendUpTo(first + count));
  await finish();
  return { ...figures, p50Ms: median(times) };
};

/** Returns the milliseconds from `sinceMs` until the right result. */
async function timeResult(sinceMs: number, added: Added, id: number): Promise<number> {
  const got = await added.result?.();
  if (got?.id !== id) throw new Error(`Expected the result of job ${id}, but got ${JSON.stringify(got)}`);
  return performance.now() - sinceMs;
}

const result: Load = async (queues, scaled) => {
  if (!queues.hasResults) return {};
  const [queue, count, all] = [queues.queue('result'), scaled(200), scaled(200) + scaled(20)];
  let onJob: (() => void) | undefined;
  const nextJob = (): Promise<void> =>
    new Promise((resolve) => {
      onJob = resolve;
    });
  const finish = await startDraining({ queue, kind: small, count: all }, 10, () => onJob?.());
  const times: number[] = [];
  const figures = await measure(queues, count, async () => {
    for (let id = 0; id < count; id++) times.push(await timeResult(performance.now(), await queue.add(small.make(id)), id));
  });
  const later: number[] = [];
  for (let id = count; id < all; id++) {
    const [, added] = await Promise.all([nextJob(), queue.add(small.make(id))]);
    await wait(10);
    later.push(await timeResult(performance.now(), added, id));
  }
  await finish();
  return { ...figures, p50Ms: median(times), laterP50Ms: median(later) };
};

const serial: Load = async (queues, scaled) => {
  const backlog = { queue: queues.queue('serial'), kind: small, count: scaled(2_000) };
  await fill(backlog, 1_000);
  await wait(scaled(1_000));
  return measure(queues, backlog.count, () => drain(backlog, 1));
};

const bulk: Load = async (queues, scaled) => {
  const backlog = { queue: queues.queue('bulk'), kind: small, count: scaled(50_000) };
  return {
    add: await measure(queues, backlog.count, () => fill(backlog, 1_000)),
    drain: await measure(queues, backlog.count, () => drain(backlog, 100)),
    megabytes: queues.residentBytes() / 2 ** 20,
  };
};

const ids: Load = (queues, scaled) => {
  const backlog = { queue: queues.queue('ids'), kind: small, count: scaled(10_000) };
  return measure(queues, backlog.count, () => fill(backlog, 1_000, ({ id }) => `id-${id}`));
};

/** A queue is filled and drained at the same time. */
function flowing(name: string, kind: Kind, { count, batch, max }: Readonly<Record<'count' | 'batch' | 'max', number>>): Load {
  return (queues, scaled) => {
    const backlog = { queue: queues.queue(name), kind, count: scaled(count) };
    return measure(queues, backlog.count, () => Promise.all([fill(backlog, batch), drain(backlog, max)]));
  };
}

/** The shape `enqueue` of the benchmark `end-to-end`. */
const steady: Load = async (queues, scaled) => {
  const queue = queues.queue('steady');
  const loop = new ClosedLoop(scaled(Number(END_TO_END_DEFAULTS['in-flight'])));
  const open = new OpenInstances(loop);
  const handler = ({ id }: Payload): Payload => {
    open.finish(id);
    return orderOf(id);
  };
  const stop = await queue.work(loop.inFlight, handler, { isEndless: true });
  const add = (id: number): Promise<unknown> =>
    queue.add(orderOf(id)).catch((error: unknown) => {
      if ((error as { code?: string }).code !== 'RESOURCE_EXHAUSTED') throw error;
      return wait(REFUSED_MS, id).then(add);
    });
  loop.run((slot) => open.start(slot, add));
  await wait(scaled(Number(END_TO_END_DEFAULTS['warm-up']) * 1000));
  const measured = await loop.measure(scaled(Number(END_TO_END_DEFAULTS.seconds)), queues.cpuMicros);
  await loop.stopUntil(stop);
  const { instancesPerSecond, brokerCpuMicros, bothCpuMicros, createToJobMs, errors, othersShare } = measured;
  if (errors > 0) throw new Error(`Expected a steady load without errors, but there were ${errors}`);
  return { perSecond: instancesPerSecond, brokerCpuMicros, bothCpuMicros, p50Ms: createToJobMs.p50, othersShare };
};

/** In the order in which they run. */
export const loads = {
  idle,
  trickle,
  result,
  serial,
  bulk,
  ids,
  wide: flowing('wide', wide, { count: 5_000, batch: 100, max: 100 }),
  large: flowing('large', large, { count: 1_000, batch: 20, max: 50 }),
  steady,
};
