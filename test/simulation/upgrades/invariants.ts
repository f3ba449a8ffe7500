/** What must hold while builds are mixed, and the checks that compare it with the logs. */
import { wireKey } from '../../../broker/src/core/protocol/key.ts';
import { FIRST_LEVEL } from '../../../broker/src/core/protocol/levels.ts';
import type { AnyRecord } from '../../../broker/src/core/protocol/record.ts';
import type { Value } from '../../../broker/src/core/protocol/value-types.ts';
import type { Answer } from '../../../broker/src/shell/partition/replica/partition.ts';
import { NEW } from './builds.ts';

/** A failure begins with one of these. */
export type Invariant =
  | 'answers agree with the log'
  | 'sent commands agree with the log'
  | 'no record above its level'
  | 'confirmed work stays'
  | 'a majority finds a leader'
  | 'the update goes on'
  | 'finalize waits for all members'
  | 'the pinned build ends its commands'
  | 'the upgrade ends'
  | 'replicas equal';

export class Broken extends Error {
  constructor(invariant: Invariant, detail: string) {
    super(`${invariant}: ${detail}`);
  }
}

/** The committed records of each partition from its first one on, by its id. */
export type Logs = ReadonlyMap<number, readonly AnyRecord[]>;

/** The keys that a record gives away. Undefined for records that are not compared. */
function keysOf(record: AnyRecord): string | undefined {
  if (record.recordType !== 'EVENT') return undefined;
  const what = `${record.valueType} ${record.intent} ${record.key}`;
  if (record.valueType === 'PROCESS_INSTANCE_CREATION') return `${what} of instance ${record.value.processInstanceKey}`;
  if (record.valueType === 'JOB_BATCH' && record.value.jobKeys.length > 0) return `${what} with jobs ${record.value.jobKeys.join()}`;
  return record.valueType === 'JOB' || record.valueType === 'SIGNAL' ? what : undefined;
}

/** What leaders have answered. */
export class Answers {
  readonly #given: { readonly partitionId: number; readonly position: number; readonly keys: string }[] = [];

  get count(): number {
    return this.#given.length;
  }

  add(partitionId: number, answer: Answer): void {
    if (answer.kind !== 'record') return;
    const keys = keysOf(answer.record);
    if (keys !== undefined) this.#given.push({ partitionId, position: answer.position, keys });
  }

  check(logs: Logs): void {
    const logged = new Set(
      [...logs].flatMap(([id, records]) => records.map((record) => `${id} ${record.sourcePosition} ${keysOf(record)}`)),
    );
    const wrong = this.#given.find(({ partitionId, position, keys }) => !logged.has(`${partitionId} ${position} ${keys}`));
    if (wrong === undefined) return;
    const { partitionId, position, keys } = wrong;
    const events = logs.get(partitionId)?.flatMap((record) => (record.sourcePosition === position ? (keysOf(record) ?? []) : []));
    throw new Broken(
      'answers agree with the log',
      `partition ${partitionId} answered command ${position} with ${keys}, and has ${events?.[0]}`,
    );
  }
}

/** Each subscription that a leader has asked another partition for is in the log of its own. */
export function checkSubscriptions(logs: Logs, sent: readonly Value<'MESSAGE_SUBSCRIPTION'>[]): void {
  const logged = new Set<string>();
  for (const [id, records] of logs)
    for (const { valueType, intent, value } of records)
      if (valueType === 'PROCESS_MESSAGE_SUBSCRIPTION' && intent === 'CREATING')
        logged.add(`${wireKey(id, value.elementInstanceKey)} for ${value.correlationKey}`);
  const wrong = sent.map((value) => `${value.elementInstanceKey} for ${value.correlationKey}`).find((name) => !logged.has(name));
  if (wrong !== undefined) throw new Broken('sent commands agree with the log', `no log has the subscription of element ${wrong}`);
}

export function checkLevels(logs: Logs): void {
  for (const [id, records] of logs) {
    let level = FIRST_LEVEL;
    for (const record of records) {
      if (record.valueType === 'PARTITION' && record.intent === 'CONFIGURED') level = Math.max(level, record.value.level);
      // Not asked of `NEW.levels`, which is under test.
      if (record.valueType === 'SIGNAL' && level < NEW.levels.max)
        throw new Broken('no record above its level', `partition ${id} has a signal at position ${record.position}, at level ${level}`);
    }
  }
}
