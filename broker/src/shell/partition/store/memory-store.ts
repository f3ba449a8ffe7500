/**
 * A state store in memory, for tests, simulations and the broker inside a test process. Its content
 * ends with the process.
 */

import { chunksOf, unpackRows } from './copied-rows.ts';
import { decodeRow, encodeRow } from './row-codec.ts';
import { decodeRowKey, encodeRowKey } from './row-key.ts';
import type { Snapshot } from './snapshot.ts';
import {
  closedProblem,
  type KeyedRow,
  type Row,
  type RowAddress,
  type RowRange,
  type RowVisitor,
  refuseBatch,
  type StateBatch,
  type StateStore,
  type StoreProblem,
  TABLE_MAX,
  type TableScan,
} from './state-store.ts';

/** In a copy of the store, the log position is sent under this key. No row has an empty key. */
const POSITION_KEY = Buffer.alloc(0);

/** The content of a memory store. A simulated restart hands it to the next store. */
export interface MemoryImage {
  readonly position: number;
  /**
   * Encoded rows by their encoded key. The key is a latin1 string, so strings sort like the bytes.
   */
  readonly rows: ReadonlyMap<string, Buffer>;
}

interface EncodedBatch {
  readonly position: number;
  readonly changes: readonly (readonly [string, Buffer | null])[];
}

/** A store in memory with a simulated disk. */
export class MemoryStore implements StateStore {
  #committedPosition: number;
  #durablePosition: number;
  #failure: StoreProblem | undefined;
  readonly #rows: Map<string, Buffer>;
  #flushed: MemoryImage;
  #unflushed: EncodedBatch[] = [];

  /** `found`: what an earlier store has left; default nothing. */
  constructor(found: MemoryImage = { position: 0, rows: new Map() }) {
    this.#flushed = found;
    this.#rows = new Map(found.rows);
    this.#committedPosition = found.position;
    this.#durablePosition = found.position;
  }

  get committedPosition(): number {
    return this.#committedPosition;
  }

  get durablePosition(): number {
    return this.#durablePosition;
  }

  get failure(): StoreProblem | undefined {
    return this.#failure;
  }

  /** Number of commits since the last flush. */
  get unflushedCommits(): number {
    return this.#unflushed.length;
  }

  async commit(batch: StateBatch): Promise<StoreProblem | undefined> {
    const problem = this.#failure ?? refuseBatch(batch, this.#committedPosition);
    if (problem !== undefined) return problem;
    const changes = batch.changes.map(
      ({ table, key, row }) => [encodeRowKey(table, key).toString('latin1'), row && encodeRow(row)] as const,
    );
    const encoded: EncodedBatch = { position: batch.position, changes };
    this.#unflushed.push(encoded);
    apply(encoded, this.#rows);
    this.#committedPosition = batch.position;
    return undefined;
  }

  async flush(): Promise<StoreProblem | undefined> {
    if (this.#failure !== undefined) return this.#failure;
    this.#flushed = this.crash(this.#unflushed.length);
    this.#unflushed = [];
    this.#durablePosition = this.#committedPosition;
    return undefined;
  }

  purge(): Promise<StoreProblem | undefined> {
    return this.flush();
  }

  async load(visit: RowVisitor, firstTable = 0, lastTable = TABLE_MAX): Promise<StoreProblem | undefined> {
    if (this.#failure !== undefined) return this.#failure;
    try {
      const isWanted = (encodedKey: string): boolean => {
        const { table } = decodeRowKey(Buffer.from(encodedKey, 'latin1'));
        return table >= firstTable && table <= lastTable;
      };
      for (const { table, key, row } of this.#inOrder(isWanted)) visit(table, key, row);
    } catch (error) {
      this.#failure = { kind: 'io', problem: `the state store cannot be loaded: ${String(error)}` };
    }
    return this.#failure;
  }

  async read(rows: readonly RowAddress[]): Promise<readonly (Row | undefined)[] | StoreProblem> {
    if (this.#failure !== undefined) return this.#failure;
    return rows.map(({ table, key }) => {
      const bytes = this.#rows.get(encodeRowKey(table, key).toString('latin1'));
      return bytes && decodeRow(bytes);
    });
  }

  async readRange({ table, after, before, max }: RowRange): Promise<readonly KeyedRow[] | StoreProblem> {
    if (this.#failure !== undefined) return this.#failure;
    const [above, below] = [after, before].map((key) => encodeRowKey(table, key).toString('latin1')) as [string, string];
    return this.#inOrder((key) => key > above && key < below, max).map(({ key, row }) => [key, row]);
  }

  scan(table: number): TableScan {
    const found = this.#inOrder((key) => decodeRowKey(Buffer.from(key, 'latin1')).table === table);
    return {
      async *[Symbol.asyncIterator]() {
        for (const { key, row } of found) yield [key, row] as const;
      },
      close: () => Promise.resolve(),
    };
  }

  /** The first `max` rows by table and key. */
  #inOrder(isWanted: (encodedKey: string) => boolean, max = Number.POSITIVE_INFINITY): (RowAddress & { readonly row: Row })[] {
    const rows = [...this.#rows].filter(([key]) => isWanted(key)).sort(([left], [right]) => (left < right ? -1 : 1));
    return rows.slice(0, max).map(([key, bytes]) => ({ ...decodeRowKey(Buffer.from(key, 'latin1')), row: decodeRow(bytes) }));
  }

  async copy(): Promise<Snapshot<Uint8Array>> {
    const position = Buffer.alloc(8);
    position.writeBigUInt64BE(BigInt(this.#committedPosition));
    const rows = [...this.#rows].map(([key, value]) => ({ key: Buffer.from(key, 'latin1'), value }));
    rows.push({ key: POSITION_KEY, value: position });
    const next = rows.values();
    return {
      position: this.#committedPosition,
      chunks: chunksOf(() => Promise.resolve(next.next().value)),
      close: () => Promise.resolve(),
    };
  }

  async paste(piece: Uint8Array): Promise<StoreProblem | undefined> {
    for (const { key, value } of unpackRows(piece)) {
      if (POSITION_KEY.equals(key)) this.#committedPosition = Number(Buffer.from(value).readBigUInt64BE());
      else this.#rows.set(Buffer.from(key).toString('latin1'), Buffer.from(value));
    }
    this.#flushed = { position: this.#committedPosition, rows: new Map(this.#rows) };
    return undefined;
  }

  async close(): Promise<StoreProblem | undefined> {
    const problem = await this.flush();
    if (problem?.kind === 'closed') return undefined;
    this.#failure = closedProblem;
    return problem;
  }

  /**
   * Returns what a restart finds: the flushed state and the first `keptCommits` commits after it (0
   * to {@link unflushedCommits}).
   */
  crash(keptCommits: number): MemoryImage {
    const rows = new Map(this.#flushed.rows);
    let { position } = this.#flushed;
    for (const batch of this.#unflushed.slice(0, keptCommits)) {
      apply(batch, rows);
      position = batch.position;
    }
    return { position, rows };
  }
}

function apply(batch: EncodedBatch, rows: Map<string, Buffer>): void {
  for (const [key, bytes] of batch.changes) {
    if (bytes) rows.set(key, bytes);
    else rows.delete(key);
  }
}
