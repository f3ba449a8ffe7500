/**
 * Follows the keys of process instances that have moved to another partition or cluster, where they get new keys. For some minutes the
 * former partition says where an instance has gone. Later, or when that partition is gone, all partitions are asked, because an instance
 * remembers its former keys while it runs. During a move, an instance is *frozen* and takes no commands.
 */
import { clusterOfKey, partitionOfKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import type { Value } from '../../../../core/protocol/value-types.ts';
import { keyLookup } from '../../../../core/protocol/values/instance-move.ts';
import type { Partition } from '../../../partition/replica/partition.ts';
import { Backoff } from '../../../platform/backoff.ts';
import type { Random } from '../../../platform/random.ts';
import { sleep, type Timers } from '../../../platform/timers.ts';
import { type Operation, operations } from '../operations/operations.ts';
import { type Refusal, recordOrRefusal, refuse } from '../requests/refusal.ts';
import { withKeys } from '../requests/with-keys.ts';

/** The pauses between two lookups of a frozen instance, and their sum in milliseconds. */
const PAUSES = { firstMs: 5, maxMs: 250 };
const FROZEN_MS_MAX = 10_000;
/** Most queries for one command. Each move of the last minutes takes one. */
const LOOKUPS_MAX = 1_000;
/** How long a partition may take to answer, in milliseconds. */
export const LOOKUP_MS = 4_000;

/** The members of requests that name an instance, or something in one. */
const INSTANCE_KEYS: ReadonlySet<string> = new Set([
  'processInstanceKey',
  'elementInstanceKey',
  'sourceElementInstanceKey',
  'ancestorElementInstanceKey',
  'adHocSubProcessInstanceKey',
  'jobKey',
  'incidentKey',
  'userTaskKey',
]);

export type Located = Pick<Value<'KEY_LOOKUP'>, 'keys' | 'place'>;
export type Locate = (keys: readonly bigint[]) => Promise<Located | Refusal>;

/** Whether an operation follows a moved instance. The history stays where it was written, and a repeated move must not move it again. */
export function followsMoves(operation: Operation): boolean {
  return operation !== operations.moveInstance && operation !== operations.deleteProcessInstance;
}

/** The key by which a request is routed, and then its other keys. */
export function keysOf(request: unknown, first: bigint): readonly bigint[] {
  const keys = new Set([first]);
  withKeys(request, INSTANCE_KEYS, (key) => {
    if (key > 0n) keys.add(key);
    return key;
  });
  return [...keys];
}

/**
 * Returns the request with the keys under which its instance runs now, and waits while that is frozen. It is the same object if
 * no key has changed. Undefined: the instance runs nowhere.
 */
export async function followKeys<Request>(
  request: Request,
  first: bigint,
  {
    locate,
    timers,
    random,
    isOver,
  }: { readonly locate: Locate; readonly timers: Timers; readonly random: Random; readonly isOver: () => boolean },
): Promise<{ readonly request: Request } | Refusal | undefined> {
  const asked = keysOf(request, first);
  let [keys, waitedMs] = [asked, 0];
  const backoff = new Backoff(PAUSES, random);
  for (let count = 0; count < LOOKUPS_MAX && waitedMs < FROZEN_MS_MAX && !isOver(); count++) {
    const found = await locate(keys);
    if (isProblem(found)) return unwritten(`the key ${first} may have moved to a place that does not answer: ${found.problem}`);
    if (found.place === 'UNKNOWN') return undefined;
    keys = found.keys;
    if (found.place === 'HERE') {
      const present = new Map(asked.map((key, index) => [key, found.keys[index]]));
      return { request: withKeys(request, INSTANCE_KEYS, (key) => present.get(key) ?? key) };
    }
    if (found.place === 'LEFT') continue;
    const pauseMs = backoff.nextMs();
    await sleep(timers, pauseMs);
    waitedMs += pauseMs;
  }
  return unwritten(`the process instance of the key ${first} is moving, and its target has not answered yet: repeat the call`);
}

function unwritten(problem: string): Refusal {
  return { ...refuse(status.UNAVAILABLE, problem), isUnwritten: true };
}

/** Asks the partitions of one cluster. */
export function locateInCluster(partitions: readonly Partition[], timers: Timers, keys: readonly bigint[]): Promise<Located | Refusal> {
  const askers = new Map(partitions.map((partition): [number, Locate] => [partition.number, () => ask(partition, timers, keys)]));
  return search(askers, partitionOfKey(keys[0] ?? -1n), keys);
}

/** Asks clusters, which are given by their ids. */
export function locateInFleet(clusters: ReadonlyMap<number, Locate>, keys: readonly bigint[]): Promise<Located | Refusal> {
  return search(clusters, clusterOfKey(keys[0] ?? -1n), keys);
}

/** Asks the issuer of the first key, and then all others. Any trace leads to the instance, but "unknown" needs every answer. */
async function search(askers: ReadonlyMap<number, Locate>, issuer: number, keys: readonly bigint[]): Promise<Located | Refusal> {
  const isKnown = (answer: Located | Refusal): boolean => !isProblem(answer) && answer.place !== 'UNKNOWN';
  const first = (await askers.get(issuer)?.(keys)) ?? keyLookup.codec.initial;
  if (isKnown(first)) return first;
  const answers = [...askers].filter(([id]) => id !== issuer).map(([, locate]) => locate(keys));
  return await new Promise((resolve) => {
    for (const answer of answers) void answer.then((one) => isKnown(one) && resolve(one));
    void Promise.all(answers).then((all) => resolve(all.find((one) => isProblem(one)) ?? first));
  });
}

function ask(partition: Partition, timers: Timers, keys: readonly bigint[]): Promise<Located | Refusal> {
  return new Promise((resolve) => {
    const fail = (): void => resolve(refuse(status.UNAVAILABLE, `partition ${partition.id} has not answered`));
    const cancel = timers.schedule(LOOKUP_MS, fail);
    const command = { valueType: 'KEY_LOOKUP', intent: 'LOCATE', key: -1, value: keyLookup.codec.complete({ keys }) } as const;
    // Exempt from admission limits, because the command that waits for this lookup may finish work.
    partition.submit(command, { exempt: true, waitsForLeader: true }).then((answer) => {
      cancel();
      const record = recordOrRefusal(answer);
      resolve(isProblem(record) ? record : (record.value as Located));
    }, fail);
  });
}
