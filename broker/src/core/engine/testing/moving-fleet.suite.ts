/** A fleet of engines with the calls that tests of moves need. All keys are wire keys. For tests only. */
import type { CommandIntent } from '../../protocol/command-intents.ts';
import { clusterOfKey, counterOfKey, PARTITIONS_PER_CLUSTER, partitionOfKey, wireKey } from '../../protocol/key.ts';
import type { AnyRecord } from '../../protocol/record.ts';
import type { Value, ValueTypeName } from '../../protocol/value-types.ts';
import type { Move } from '../state/moves.ts';
import { TABLES, type TableName } from '../state/tables.ts';
import { EngineFleet, type Model } from './engine-fleet.suite.ts';

export class MovingFleet extends EngineFleet {
  constructor(partitionCounts: readonly number[], models: readonly Model[]) {
    super(partitionCounts, models);
    this.change(Object.fromEntries(partitionCounts.map((_count, id) => [id, 'active'])));
    this.pass(3);
  }

  /** Creates an instance in cluster 0. */
  create(bpmnProcessId: string, members: Partial<Value<'PROCESS_INSTANCE_CREATION'>> = {}): bigint {
    const answer = this.submit(0, 'PROCESS_INSTANCE_CREATION', 'CREATE', { bpmnProcessId, variables: '{"orderId":"a"}', ...members });
    const partition = this.records.at(-1)?.engine.config.partition ?? 0;
    this.deliver();
    return wireKey(partition, answer?.valueType === 'PROCESS_INSTANCE_CREATION' ? answer.value.processInstanceKey : -1);
  }

  /** Gives a command to the partition of its key. */
  to<T extends ValueTypeName>(key: bigint, valueType: T, intent: CommandIntent<T>, draft: Partial<Value<T>> = {}): AnyRecord | undefined {
    return this.submit(clusterOfKey(key), valueType, intent, draft, partitionOfKey(key) % PARTITIONS_PER_CLUSTER, counterOfKey(key));
  }

  /** Begins a move, and returns the answer if that comes within so many seconds. */
  move(key: bigint, target: Partial<Move>, seconds = 1): Move | undefined {
    const from = this.answers.length;
    this.to(key, 'INSTANCE_MOVE', 'MOVE', target);
    this.pass(seconds);
    return this.answers[from]?.value as Move | undefined;
  }

  /** The keys of a table in all partitions. */
  keysIn(name: TableName): bigint[] {
    return [...this.engines].flatMap(([number, { state }]) =>
      Array.from(state.tables.get(TABLES[name])?.entries() ?? [], ([key]) => wireKey(number, Number(key))),
    );
  }

  /** The root instances that can run. */
  roots(): bigint[] {
    return this.keysIn('element-instances').filter((key) => {
      const row = this.engines.get(partitionOfKey(key))?.state.elements.get(counterOfKey(key));
      return row?.flowScopeKey === -1 && row.callDepth === 0;
    });
  }

  /** The network loses all commands with these intents, and no others. */
  lose(...intents: readonly string[]): void {
    this.network = ({ intent }) => (intents.includes(intent) ? [] : [0]);
  }
}
