/**
 * A broker of two partitions on which every root instance moves to the other one and back whenever all is at rest. Its records
 * and answers show each thing under its first key, so commands name keys that are many moves old.
 */
import { counterOfKey, partitionOfKey } from '../../../broker/src/core/protocol/key.ts';
import { instanceMove } from '../../../broker/src/core/protocol/values/instance-move.ts';
import { JOB_ID_HEADER } from '../../../broker/src/core/protocol/values/job.ts';
import type { LogRecord } from '../../conformance/runner/record.ts';
import { type LocalBroker, type LocalBrokerOptions, openLocalBroker } from './local-broker.ts';

export const TWO_PARTITIONS = { partitions: 2, isOrdered: true } as const;

const KEY = /\b\d{16}\b/g;
/** Only a job that has moved names its first key, in its last header. */
const ID_IN_JSON = new RegExp(`,?"${JOB_ID_HEADER}":"\\d+"`, 'g');
/** What partitions remember of each other. */
const LASTING = new Set([
  'received-distributions',
  'sent-distributions',
  'handled-requests',
  'acknowledged-requests',
  'received-deliveries',
  'acknowledged-deliveries',
  'move-verdicts',
  'settled-moves',
]);
const MOVE = instanceMove.codec.complete({ clusterId: 0, allowsSignals: true, timeoutMs: 0 });

/** `outcomes` gets MOVED or the obstacle of each attempt. */
export function openMovingBroker(outcomes: string[], options: LocalBrokerOptions = {}): LocalBroker {
  const broker = openLocalBroker({ ...options, ...TWO_PARTITIONS });
  const firstKeys = new FirstKeys();
  /** The present keys of the roots, by their first ones. */
  const roots = new Map<string, bigint>();
  const move = async (key: bigint): Promise<bigint> => {
    const command = { valueType: 'INSTANCE_MOVE', intent: 'MOVE', key: counterOfKey(key), value: MOVE } as const;
    const answer = await broker.answered(Promise.resolve(broker.partitions[partitionOfKey(key) - 1]?.submit(command)));
    firstKeys.learn(await broker.settle());
    if (answer?.kind !== 'record' || answer.record.valueType !== 'INSTANCE_MOVE') throw new Error('Expected an answer to a move');
    const { intent, value, rejectionReason } = answer.record;
    outcomes.push(intent === 'MOVED' ? intent : rejectionReason || value.obstacle);
    return intent === 'MOVED' ? value.otherKey : key;
  };
  return {
    ...broker,
    async settle() {
      const records = firstKeys.in(await broker.settle());
      for (const { valueType, intent, key, value } of records) {
        if (valueType !== 'PROCESS_INSTANCE' || value['bpmnElementType'] !== 'PROCESS' || value['parentProcessInstanceKey'] !== -1)
          continue;
        if (intent === 'ELEMENT_ACTIVATING') roots.set(String(key), BigInt(key));
        if (intent === 'ELEMENT_COMPLETED' || intent === 'ELEMENT_TERMINATED') roots.delete(String(key));
      }
      for (const [first, key] of roots) roots.set(first, await move(await move(key)));
      return records;
    },
    answered: async (outcome) => firstKeys.in(await broker.answered(outcome)),
    leftovers: () => broker.leftovers(LASTING),
  };
}

class FirstKeys {
  readonly #first = new Map<string, string>();

  /** Reads the records of one move. */
  learn(records: readonly LogRecord[]): void {
    const of = (valueType: string, intent: string): readonly LogRecord[] =>
      records.filter((record) => record.valueType === valueType && record.intent === intent);
    const keysIn = (intent: string): readonly string[] =>
      JSON.stringify(of('INSTANCE_MOVE', intent)[0]?.value['rows'] ?? {}, (name, value: unknown) =>
        name.startsWith('former') || name === JOB_ID_HEADER ? undefined : value,
      ).match(KEY) ?? [];
    const subscriptions = (intent: string): readonly string[] => of('MESSAGE_SUBSCRIPTION', intent).map(({ key }) => String(key));
    this.#pair(keysIn('SEALED'), keysIn('ARRIVED'));
    this.#pair(subscriptions('DELETED'), subscriptions('CREATED'));
  }

  /** Returns a value with the first keys in place of later ones. */
  in<T>(value: T): T {
    if (typeof value === 'string') return value.replace(ID_IN_JSON, '').replace(KEY, (key) => this.#first.get(key) ?? key) as T;
    if (typeof value === 'number') return Number(this.in(String(value))) as T;
    if (typeof value === 'bigint') return BigInt(this.in(String(value))) as T;
    if (typeof value !== 'object' || value === null) return value;
    if (Array.isArray(value)) return value.map((entry: unknown) => this.in(entry)) as T;
    return Object.fromEntries(
      Object.entries(value).flatMap(([name, member]) => (name === JOB_ID_HEADER ? [] : [[name, this.in(member)]])),
    ) as T;
  }

  #pair(before: readonly string[], after: readonly string[]): void {
    for (const [index, key] of after.entries()) this.#first.set(key, this.in(before[index] ?? key));
  }
}
