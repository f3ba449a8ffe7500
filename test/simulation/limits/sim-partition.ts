/** One partition in the simulation of limits: two engines that must write the same records. */
import { isDeepStrictEqual } from 'node:util';
import { Engine } from '../../../broker/src/core/engine/engine.ts';
import type { Step } from '../../../broker/src/core/engine/processing/step.ts';
import type { State } from '../../../broker/src/core/engine/state/state.ts';
import type { AnyCommand, AnyRecord } from '../../../broker/src/core/protocol/record.ts';
import { decodeRow, encodeRow } from '../../../broker/src/shell/partition/store/row-codec.ts';
import { PagedEngine } from '../../scenarios/driver/paged-engine.ts';

/** The leader has everything in memory, and is loaded from its rows at a restart. Its twin never restarts, and pages out. */
export class SimPartition {
  readonly id: number;
  #leader: Engine;
  readonly #twin: PagedEngine | undefined;
  #position = 0;

  constructor(id: number, firstPartitionCount: number, hasTwin: boolean) {
    const limits = { followUpsMax: 1000, messageBytesMax: 4 * 1024 * 1024, callDepthMax: 1000 };
    const config = { partitionId: id, partition: id, firstPartitionCount, deploymentPartition: 1, ...limits };
    this.id = id;
    this.#leader = new Engine(config);
    this.#twin = hasTwin ? new PagedEngine(new Engine(config)) : undefined;
  }

  get engine(): Engine {
    return this.#leader;
  }

  get state(): State {
    return this.#leader.state;
  }

  process(command: AnyCommand, nowMs: number): Step {
    const written = { position: ++this.#position, sourcePosition: -1, timestampMs: nowMs, operationReference: -1, requestId: 1 };
    const record = { ...written, ...command, recordType: 'COMMAND', rejectionType: 'NULL_VAL', rejectionReason: '' } as AnyRecord;
    const step = this.#leader.process(record);
    const what = `partition ${this.id}, ${command.valueType} ${command.intent}`;
    for (const effect of step.effects) if (effect.kind === 'failed') throw new Error(`engine failed: ${what}: ${effect.reason}`);
    if (this.#twin !== undefined && !isDeepStrictEqual(this.#twin.process(record).records, step.records))
      throw new Error(`differs: ${what} has other records when jobs are paged out, or after a restart`);
    return step;
  }

  pageOut(): void {
    this.#twin?.pageOut();
  }

  /** `isReversed`: no index may depend on the order in which tables are loaded. */
  restart(isReversed: boolean): void {
    const next = new Engine(this.#leader.config);
    const tables = [...this.state.tables];
    for (const [id, table] of isReversed ? tables.reverse() : tables)
      for (const [key, row] of table.entries()) next.state.tables.get(id)?.load(key, decodeRow(encodeRow(row)));
    this.#leader = next;
  }
}
