/** A consistent state of a partition at a position, in whatever form its reader needs. */

/**
 * The state as it was at one position of the log. The partition goes on while it is read. Three things have this form: the rows of the
 * store (`StateStore.copy`), the state as events (`ExportSource.snapshot`), and the SQLite database for queries (`historySnapshot`).
 */
export interface Snapshot<Chunk> {
  /** Whoever has read all chunks continues with the log after this position. */
  readonly position: number;
  /** Can be read once. Rejects if the source fails or is closed, so a part never looks like the whole. */
  readonly chunks: AsyncIterable<Chunk>;
  /** Must be called, also when the chunks were not read: the source keeps old data until then. */
  close(): Promise<void>;
}
