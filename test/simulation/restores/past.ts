/** What has happened in one timeline of a simulated cluster: the committed records of all partitions, read from the brokers. */
import { Engine } from '../../../broker/src/core/engine/engine.ts';
import type { EngineConfig } from '../../../broker/src/core/engine/processing/processing.ts';
import { BatchReader } from '../../../broker/src/core/protocol/batch-codec.ts';
import { isProblem } from '../../../broker/src/core/protocol/problem.ts';
import type { AnyRecord } from '../../../broker/src/core/protocol/record.ts';
import { type LogBatch, lastEntryOf } from '../../../broker/src/shell/partition/log/batch.ts';
import { CompleteBatches } from '../../../broker/src/shell/partition/replica/raft/complete-batches.ts';
import type { CommittedLog } from '../../../broker/src/shell/partition/replica/records/record-reader.ts';
import { stateDigest } from '../../../broker/src/shell/partition/replica/state/state-digest.ts';

const READ_BYTES = 1024 * 1024;

interface PartitionPast {
  readonly records: AnyRecord[];
  readonly complete: CompleteBatches<LogBatch>;
  /** The next position to read; 0 for the first one of the log. */
  next: number;
  /** The same without the batches that wait for their continuation. */
  nextWhole: number;
}

/** A command that was answered, and when, in virtual milliseconds. */
export interface Answered {
  readonly partitionId: number;
  readonly position: number;
  readonly atMs: number;
}

export class Past {
  readonly answered: Answered[] = [];
  readonly #partitions = new Map<number, PartitionPast>();

  /** Reads what a replica has committed since the last call. */
  follow(partitionId: number, { log, committedPosition }: CommittedLog): void {
    const past = this.#of(partitionId);
    if (committedPosition < Math.max(past.next, log.firstPosition) || (past.next > 0 && past.next < log.firstPosition)) return;
    const reader = log.readFrom(past.next || log.firstPosition);
    for (let read = reader.next(READ_BYTES); read !== undefined && !isProblem(read); read = reader.next(READ_BYTES)) {
      for (const batch of read.batches.filter(({ lastPosition }) => lastPosition <= committedPosition)) {
        past.next = batch.lastPosition + 1;
        for (const { body } of past.complete.add(batch, lastEntryOf(batch.body))) past.records.push(...new BatchReader(body).rest());
        if (past.complete.isWhole) past.nextWhole = past.next;
      }
    }
    reader.close();
  }

  get partitionIds(): readonly number[] {
    return [...this.#partitions.keys()];
  }

  records(partitionId: number): readonly AnyRecord[] {
    return this.#of(partitionId).records;
  }

  /** The past of a copy of the disks, which goes on by itself. */
  fork(): Past {
    const copy = new Past();
    for (const [id, { records, nextWhole }] of this.#partitions)
      Object.assign(copy.#of(id), { records: [...records], next: nextWhole, nextWhole });
    return copy;
  }

  /** The past that a restore to these positions begins with. */
  upTo(positions: ReadonlyMap<number, number>): Past {
    const restored = new Past();
    for (const [id, position] of positions) {
      const hasHappened = (record: AnyRecord): boolean =>
        (record.recordType === 'COMMAND' ? record.position : record.sourcePosition) <= position;
      restored.#of(id).records.push(...this.records(id).filter(hasHappened));
    }
    return restored;
  }

  /** The digest of the state that the events of a partition add up to, with one more. */
  digest(config: EngineConfig, lastAfter: (lastKey: number) => AnyRecord): Promise<string> {
    const engine = new Engine(config);
    for (const record of this.records(config.partitionId)) engine.replay(record);
    engine.replay(lastAfter(engine.state.partition.lastKey));
    return stateDigest(engine.state);
  }

  #of(partitionId: number): PartitionPast {
    const past = this.#partitions.get(partitionId) ?? { records: [], complete: new CompleteBatches(), next: 0, nextWhole: 0 };
    this.#partitions.set(partitionId, past);
    return past;
  }
}
