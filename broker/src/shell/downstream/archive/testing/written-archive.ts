/** Writes archives for tests, without a broker. Position n has the time n, in seconds unless a test says otherwise. */
import { packEntries } from '../../../partition/log/batch.ts';
import { type Base, type BaseContents, type BaseFacts, putBase } from '../format/bases.ts';
import { type LogChunk, putChunk } from '../format/log-chunks.ts';
import { claimArchive, type PartitionPlace } from '../format/timelines.ts';
import { compressAtOnce, SimArchiveStore } from './sim-store.ts';

export const IDENTITY = '00112233aabbccdd';

export class WrittenArchive {
  readonly store = new SimArchiveStore();
  readonly #stepMs: number;

  constructor(stepMs = 1_000) {
    this.#stepMs = stepMs;
  }

  place(partitionId: number, timeline = IDENTITY): PartitionPlace {
    return { store: this.store, timeline, partitionId };
  }

  async claim(firstPartitionCount: number): Promise<this> {
    await claimArchive(this.store, { identity: IDENTITY, clusterId: 0, firstPartitionCount });
    return this;
  }

  /** A chunk with one batch for each position, whose entry is the position as text. */
  chunk(partitionId: number, first: number, last: number): Promise<LogChunk> {
    const batches = Array.from({ length: last - first + 1 }, (_, index) => {
      const entries = [{ position: first + index, bytes: Buffer.from(String(first + index)) }];
      return { term: 1, firstPosition: first + index, lastPosition: first + index, body: packEntries(entries).body, entries };
    });
    return putChunk(this.place(partitionId), batches, last * this.#stepMs, compressAtOnce);
  }

  base(partitionId: number, position: number, facts: Partial<BaseFacts> = {}, contents?: BaseContents): Promise<Base> {
    const positions = { position, firstLogPosition: position + 1, lastLogPosition: position + 1, timeMs: position * this.#stepMs };
    const build = { identity: IDENTITY, level: 1, recordFormat: 7, build: 'test' };
    const all: BaseFacts = { ...positions, ...build, reason: 'schedule', partitionCount: 1, causes: [], ...facts };
    return putBase(this.place(partitionId), all, contents ?? { state: [Buffer.from('rows')] }, compressAtOnce);
  }
}
