/** Leases last a day. Where the docs let a job wait for the end of its lease, the simulator ends that at once. */
import { GatewayService } from '@millrace/proto/gateway';
import { clusterOfKey } from '../../../broker/src/core/protocol/key.ts';
import { instant } from '../world/world.ts';
import type { Period } from './excuses.ts';
import type { Evidence } from './invariants.ts';
import { isCompletedAtCopy, isExcusedAt } from './move-invariants.ts';
import type { SimFleet } from './sim-fleet.ts';
import { runningSince, type SimProcess } from './sim-process.ts';

/** Longest way of a job from its activation through a gateway to a proxy, in milliseconds. */
const PASSING_MS_MAX = 100;
/** A cluster ends the stream of a proxy that has held jobs in silence for 5 s, and looks once a second. Milliseconds. */
const SILENT_PROXY_MS_MAX = 6_000;

type Broker = Pick<SimProcess, 'killedAtMs' | 'freezes'>;

/** Nobody knows which jobs had left a broker that dies: those that its gateway was passing on, and more if no other broker runs. */
export function dyingPeriods({ id: clusterId, brokers }: { readonly id: number; readonly brokers: readonly Broker[] }): readonly Period[] {
  return brokers.flatMap((broker) =>
    broker.killedAtMs.map((untilMs): Period => {
      const fromMs = runningSince(broker, untilMs, SILENT_PROXY_MS_MAX);
      const isAbsent = ({ killedAtMs, freezes }: Broker): boolean =>
        killedAtMs.some((atMs) => atMs >= fromMs && atMs <= untilMs) ||
        freezes.some((one) => one.fromMs <= untilMs && one.untilMs > untilMs);
      const diesWhole = brokers.every(isAbsent);
      return { kind: 'dying', clusterId, fromMs: diesWhole ? fromMs : runningSince(broker, untilMs, PASSING_MS_MAX), untilMs };
    }),
  );
}

export function brokenFeedPeriods({ strandedJobs }: SimFleet): readonly Period[] {
  return strandedJobs.map(({ key, atMs }) => ({ kind: 'brokenFeed', call: `job ${key}`, fromMs: -Infinity, untilMs: atMs }));
}

/** Ends the leases of the jobs that an exemption covers. All others must end by themselves. */
export async function endOrphanedLeases(fleet: SimFleet, evidence: Evidence): Promise<void> {
  const { logs, workers, excuses } = evidence;
  for (const { job, endedMs } of logs.instances.values()) {
    if (job?.leasedMs === undefined || endedMs !== undefined) continue;
    const { key, leasedMs } = job;
    const call = `job ${key}`;
    const outcome = workers.lastOutcomes.get(key);
    const reported = outcome !== undefined && outcome.fromMs >= leasedMs ? [outcome] : [];
    // A promotion ends the leases that it finds, so only one from after its cut can have lost its outcome.
    const isLeasedLater = excuses.periods.some(({ kind, fromMs }) => kind === 'lostSeconds' && leasedMs > fromMs);
    // What a worker has got under an earlier lease says nothing about this one.
    const isReceived = (workers.receivedMs.get(key) ?? -Infinity) >= leasedMs;
    const held = { fromMs: leasedMs, untilMs: reported[0]?.untilMs ?? (isReceived ? leasedMs : Infinity) };
    const isAtCopy = reported.length > 0 && isCompletedAtCopy(evidence, key);
    const isOrphaned =
      (!isReceived && excuses.covers('jobNotSent', call, [instant(leasedMs)], clusterOfKey(key))) ||
      (!workers.completed.has(key) && isExcusedAt(evidence, key, 'keyNotFound', call, reported)) ||
      isAtCopy ||
      (isLeasedLater && isExcusedAt(evidence, key, 'outcomeLost', call, reported)) ||
      (logs.moves.frozenJobs.has(key) && isExcusedAt(evidence, key, 'movingLease', call, [held]));
    // The first key of such a job may lead to the copy.
    if (isOrphaned) await fleet.call(GatewayService.updateJobTimeout, { jobKey: isAtCopy ? logs.moves.lastKey(key) : key, timeout: 1n });
  }
}
