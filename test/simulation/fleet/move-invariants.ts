/** The promises of moves, in the form of `invariants.ts`. */

import { counterOfKey, partitionOfKey } from '../../../broker/src/core/protocol/key.ts';
import type { Breach } from '../world/exemptions.ts';
import { instant, type Span } from '../world/world.ts';
import type { CallTimes } from './call-times.ts';
import type { Excuses } from './excuses.ts';
import { REOPEN_MS_MAX } from './list-log.ts';
import type { Logs } from './logs.ts';
import type { Roamers } from './roamers.ts';
import type { SimCluster } from './sim-fleet.ts';
import { runningSince } from './sim-process.ts';

export interface MoveEvidence {
  readonly logs: Logs;
  readonly times: CallTimes;
  readonly roamers: Roamers;
  readonly excuses: Excuses;
  readonly clusters: readonly SimCluster[];
}

/** When a call was open, and when its message was under way. */
export function exposureOf({ times, logs }: MoveEvidence, call: string): readonly Span[] {
  return [...times.of(call), ...logs.transits.of(call)];
}

/** Whether a call may lack its effect. A message that its first cluster, `clusterId`, no longer has was lost as a call. */
export function mayMiss(evidence: MoveEvidence, breach: Breach, call: string, clusterId?: number): boolean {
  const spans = exposureOf(evidence, call);
  const copy = evidence.logs.copies.all.find(({ taken }) => taken.includes(call));
  if (copy !== undefined)
    return evidence.excuses.covers('secondCopy', call, spans) || evidence.excuses.covers('messageAtCopy', call, [instant(copy.releasedMs)]);
  const isUnwritten = breach === 'messageLost' && !evidence.logs.transits.isAccepted(call);
  return evidence.excuses.covers(isUnwritten ? 'callLost' : breach, call, spans, clusterId);
}

/** Whether a breach is excused in a cluster that has had the instance or the job with this key. */
export function isExcusedAt({ logs, excuses }: MoveEvidence, key: bigint, breach: Breach, call: string, spans: readonly Span[]): boolean {
  return logs.moves.clustersOf(key).some((clusterId) => excuses.covers(breach, call, spans, clusterId));
}

/** Whether the copy of a released move has taken the outcome of this very job, so that the original must run it again. */
export function isCompletedAtCopy({ logs, excuses }: MoveEvidence, jobKey: bigint): boolean {
  const firstOf = (key: bigint): bigint => logs.moves.firstKey(partitionOfKey(key), counterOfKey(key));
  const copies = logs.copies.all.filter(({ completedJobs }) => completedJobs.some((key) => firstOf(key) === firstOf(jobKey)));
  return copies.some(({ releasedMs }) => excuses.covers('outcomeAtCopy', `job ${firstOf(jobKey)}`, [instant(releasedMs)]));
}

/** Whether the copy of a released move has got this very variable. */
function isSetAtCopy({ logs, excuses }: MoveEvidence, name: string): boolean {
  const copy = logs.copies.all.find(({ variables }) => variables.includes(name));
  return copy !== undefined && excuses.covers('variableAtCopy', name, [instant(copy.releasedMs)]);
}

/** Whether a message may count again after `firstMs`. Its later ways excuse nothing: they are the fault. */
export function mayCountAgain(evidence: MoveEvidence, call: string, firstMs: number): boolean {
  const before = exposureOf(evidence, call).filter(({ fromMs }) => fromMs <= firstMs);
  return evidence.excuses.covers('messageTwice', call, [...before, instant(firstMs)]);
}

/** What must never happen. */
export function moveViolation(evidence: MoveEvidence): string | undefined {
  const { moves } = evidence.logs;
  for (const { instanceKey, arrivals, atSource } of moves.sealed.values()) {
    if (arrivals.length > 1) return `imported twice: one move has made ${arrivals.join(' and ')} of instance ${instanceKey}`;
    if (arrivals.length > 0 && atSource === 'thawed')
      return `two copies run: instance ${instanceKey} was thawed, and also runs as ${arrivals[0]}`;
  }
  const copy = evidence.logs.copies.all.find(({ key, releasedMs, endedMs = Infinity }) =>
    [Math.max(releasedMs, endedMs), releasedMs].some((atMs) => !evidence.excuses.covers('secondCopy', `instance ${key}`, [instant(atMs)])),
  );
  if (copy !== undefined) return `two copies run: an instance was thawed, and also runs as ${copy.key}`;
  const message = repeats(moves.taken).find((one) => !mayCountAgain(evidence, one, moves.takenMs.get(one) ?? 0));
  if (message !== undefined) return `message twice: an instance has taken ${message} twice`;
  const miss = evidence.roamers.misses.find(({ name }) => !mayMiss(evidence, 'keyNotFound', name));
  return miss === undefined ? repeats(moves.steps)[0] : `old key lost: ${miss.name} of ${miss.firstKey}: ${miss.problem}`;
}

/** What must have happened some time after the last fault. */
export function unfinishedMove(evidence: MoveEvidence): string | undefined {
  const { logs, roamers } = evidence;
  const { moves, instances } = logs;
  for (const { instanceKey, arrivals, atSource } of moves.sealed.values()) {
    if (atSource === 'frozen') return `stays frozen: instance ${instanceKey}`;
    if (atSource === 'left' && arrivals.length === 0) return `instance lost: ${instanceKey} has left, and has arrived nowhere`;
  }
  const note = roamers.notes.find(({ variables }) => !moves.taken.includes(variables) && !mayMiss(evidence, 'messageLost', variables));
  const pings = moves.awaitedPings.filter((one) => !roamers.orphanedPings.has(one));
  const ping = pings
    .filter((one) => !moves.taken.includes(one))
    .find((one) => !mayMiss(evidence, 'messageDropped', one) && !mayMissMoved(evidence, one) && !mayMissInSecondOutage(evidence, one));
  const message = note?.variables ?? ping;
  if (message !== undefined) return `message lost: ${message} does not reach its instance`;
  const mark = roamers.marks.find(
    ({ firstKey, name }) =>
      !(name in (instances.get(firstKey)?.variables ?? {})) && !mayMiss(evidence, 'callLost', name) && !isSetAtCopy(evidence, name),
  );
  return mark && `old key lost: instance ${mark.firstKey} lacks the variable ${mark.name}`;
}

/** A ping that came before its moving receiver had subscribed again. */
function mayMissMoved({ logs, excuses, clusters }: MoveEvidence, ping: string): boolean {
  const { clusterId, atMs = 0 } = logs.moves.unoffered(ping) ?? {};
  const brokers = clusters.find(({ id }) => id === clusterId)?.brokers ?? [];
  const stoodMs = Math.max(0, ...brokers.map((broker) => atMs - REOPEN_MS_MAX - runningSince(broker, atMs, REOPEN_MS_MAX)));
  const missedMs = logs.moves.missedAtMs(ping, REOPEN_MS_MAX + stoodMs);
  return missedMs !== undefined && excuses.covers('movingMessage', ping, [{ fromMs: missedMs - stoodMs, untilMs: missedMs }]);
}

/** A ping that was published in a later outage than the one that had closed its subscription, which was not opened in between. */
export function mayMissInSecondOutage({ logs, excuses }: MoveEvidence, ping: string): boolean {
  const { atMs = 0, closedMs } = logs.moves.unoffered(ping) ?? {};
  if (closedMs === undefined) return false;
  const beginsAt = (ms: number): readonly number[] =>
    excuses.periods.filter(({ kind, fromMs, untilMs }) => kind === 'outage' && fromMs <= ms && ms <= untilMs).map(({ fromMs }) => fromMs);
  return Math.min(...beginsAt(closedMs)) < Math.max(...beginsAt(atMs)) && excuses.covers('secondOutage', ping, [instant(atMs)]);
}

function repeats(texts: readonly string[]): readonly string[] {
  const seen = new Set<string>();
  return texts.filter((text) => seen.size === seen.add(text).size);
}
