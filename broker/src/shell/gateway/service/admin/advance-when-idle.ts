/** Advances the controlled clock from one due date to the next, and lets the workers finish at each. Test kits use it. */
import type { AdvanceClockResponse, IdleWait } from '@millrace/proto/v1/commands';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import type { ActiveJob, Activity } from '../../../partition/replica/activity.ts';
import { CLOCK_MS_MAX } from '../../../platform/controlled-clock.ts';
import { sleep } from '../../../platform/timers.ts';
import type { GatewayContext, ServiceContext } from '../context/gateway-context.ts';
import type { Requester } from '../context/submit.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';

const TIMEOUT_MS_DEFAULT = 10_000;
const TIMEOUT_MS_MAX = 600_000;
/** For so long after the call has begun, the worker of a job may still be connecting, ms. */
const CONNECT_MS = 2_000;
/** Time between two looks, ms. */
const POLL_MS = 3;
/** Most due dates at which one call stops. */
const STOPS_MAX = 100_000;
/** Most reasons in a refusal. */
const REASONS_MAX = 5;

export interface IdleAdvance extends IdleWait {
  readonly byMs: number;
  /** The caller has gone. The clock must not move under its next test. */
  isAbandoned(): boolean;
}

export async function advanceWhenIdle(
  advance: IdleAdvance,
  context: ServiceContext | GatewayContext,
  requester: Requester,
): Promise<AdvanceClockResponse | Refusal> {
  const { byMs, timeoutMs } = advance;
  const move = (ms: number): Promise<AdvanceClockResponse | Refusal> => context.moveClock({ kind: 'ADVANCE', byMs: ms }, requester);
  if (!('router' in context) || context.router.all.some((partition) => partition.activity === undefined))
    return refuse(status.FAILED_PRECONDITION, 'only a single broker knows whether its workers are idle: leave out when_idle');
  if (timeoutMs < 0 || timeoutMs > TIMEOUT_MS_MAX)
    return refuse(status.INVALID_ARGUMENT, `when_idle.timeout_ms is ${timeoutMs}: use 0 to ${TIMEOUT_MS_MAX}`);
  // These requests are invalid, and the plain move refuses them with the right message.
  if (context.clockControl === undefined || byMs < 0 || context.clock.nowMs() + byMs > CLOCK_MS_MAX) return await move(byMs);
  const watch = new IdleWatch(advance, context);
  let moved: AdvanceClockResponse | undefined;
  for (let [stops, leftMs] = [0, byMs]; stops <= STOPS_MAX; stops++) {
    const busy = await watch.untilIdle(byMs - leftMs);
    if (busy !== undefined) return busy;
    if (leftMs === 0) return moved ?? { timeMs: BigInt(context.clock.nowMs()), positions: [] };
    const stepMs = Math.max(0, Math.min(leftMs, Math.ceil(watch.dueInMs())));
    const answer = await move(stepMs);
    if (isProblem(answer)) return answer;
    moved = answer;
    leftMs -= stepMs;
  }
  return refuse(status.FAILED_PRECONDITION, `more than ${STOPS_MAX} due dates are on the way: advance in shorter steps`);
}

class IdleWatch {
  readonly #advance: IdleAdvance;
  readonly #context: GatewayContext;
  readonly #timeoutMs: number;
  /** From then on, a job without a worker is not waited for. */
  readonly #connectedAtMs: number;

  constructor(advance: IdleAdvance, context: GatewayContext) {
    this.#advance = advance;
    this.#context = context;
    this.#timeoutMs = Number(advance.timeoutMs) || TIMEOUT_MS_DEFAULT;
    this.#connectedAtMs = context.clock.monotonicMs() + Math.min(CONNECT_MS, this.#timeoutMs);
  }

  dueInMs(activities: readonly Activity[] = this.#activities()): number {
    return Math.min(...activities.map(({ dueAtMs }) => dueAtMs)) - this.#context.clock.nowMs();
  }

  /** Resolves with a refusal if the workers stay busy. `movedMs`: how far the clock has come. */
  async untilIdle(movedMs: number): Promise<Refusal | undefined> {
    const { clock, timers, shuttingDown } = this.#context;
    const untilMs = clock.monotonicMs() + this.#timeoutMs;
    while (!shuttingDown.aborted && !this.#advance.isAbandoned()) {
      const isLate = clock.monotonicMs() >= untilMs;
      const reasons = [...new Set(this.#reasons())].slice(0, REASONS_MAX);
      if (reasons.length === 0) return undefined;
      if (isLate)
        return refuse(
          status.FAILED_PRECONDITION,
          `Expected the workers to be idle within ${this.#timeoutMs} ms, but ${reasons.join('; ')}. The clock has moved by ${movedMs} ms. ` +
            'Raise the timeout, or ignore the job types that are meant to stay busy',
        );
      await sleep(timers, POLL_MS);
    }
    return refuse(status.ABORTED, `the broker or the call has ended after the clock had moved by ${movedMs} ms`);
  }

  #activities(): readonly Activity[] {
    return this.#context.router.all.flatMap((partition) => partition.activity?.() ?? []);
  }

  /** Says why the broker is not idle. It looks at all partitions in one turn of the event loop, so no work slips through between two. */
  *#reasons(): Iterable<string> {
    const activities = this.#activities();
    for (const { inbox, processedPosition, lastPosition } of this.#context.router.all.map((partition) => partition.status()))
      if (inbox.commands > 0 || processedPosition < lastPosition) yield 'commands are being processed';
    if (activities.some(({ awaitsPartition }) => awaitsPartition)) yield 'a partition waits for another one';
    if (this.dueInMs(activities) <= 0) yield 'a timer, a retry or a time-out is due';
    for (const { type, worker } of activities.flatMap((activity) => this.#busyJobs(activity)))
      if (!this.#advance.ignoredJobTypes.includes(type))
        yield `a job of type '${type}' ${worker === undefined ? 'waits for a worker' : `is worked on by '${worker}'`}`;
  }

  #busyJobs(activity: Activity): readonly ActiveJob[] {
    const { workers, clock } = this.#context;
    const asking = workers.subscriptions();
    const mayConnect = clock.monotonicMs() < this.#connectedAtMs;
    const isBusy = ({ type, worker }: ActiveJob): boolean =>
      worker === undefined
        ? mayConnect || this.#advance.awaitedJobTypes.includes(type)
        : asking.some((one) => one.type === type && one.worker.name === worker);
    const wanted = asking.flatMap(({ type, tenantIds }) => tenantIds.map((tenantId) => ({ type, tenantId, worker: undefined })));
    return [...activity.jobs.filter(isBusy), ...wanted.filter(({ tenantId, type }) => activity.offers(tenantId, type))];
  }
}
