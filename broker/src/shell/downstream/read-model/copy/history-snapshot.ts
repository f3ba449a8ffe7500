/** The SQLite history of a partition as a snapshot, for a reader in this process. */
import { isProblem, type Problem } from '../../../../core/protocol/problem.ts';
import type { Snapshot } from '../../../partition/store/snapshot.ts';
import { type CopyHeader, END_OF_COPY } from './copied-pages.ts';
import type { CopySender } from './copy-sender.ts';

/** The answer while other copies are read. They end by themselves. */
export const HISTORY_BUSY: Problem = { problem: 'the history is being copied for others' };

/**
 * The chunks, one after the other, are the file of the database. It has all records up to the position. `reader` names
 * the caller; a second snapshot with the same name ends the first. So does a pause of 30 s between two chunks. After a
 * problem, try again later: only a few copies are read at the same time.
 */
export async function historySnapshot(sender: CopySender, reader: string, partitionId: number): Promise<Snapshot<Uint8Array> | Problem> {
  const ask = (page: number): Promise<Uint8Array | Problem> => sender.answer(reader, { partitionId, page });
  const first = await ask(0);
  if (isProblem(first)) return first;
  const { position, pageCount, pageBytes } = JSON.parse(Buffer.from(first).toString()) as CopyHeader;
  const close = async (): Promise<void> => void (await ask(END_OF_COPY));
  if (pageCount === 0) {
    await close();
    return HISTORY_BUSY;
  }
  async function* chunks(): AsyncIterable<Uint8Array> {
    for (let page = 1; page <= pageCount;) {
      const chunk = await ask(page);
      if (isProblem(chunk)) throw new Error(chunk.problem);
      if (chunk.length < pageBytes) throw new Error(`the history ends before page ${page} of ${pageCount}`);
      page += chunk.length / pageBytes;
      yield chunk;
    }
  }
  return { position, chunks: chunks(), close };
}
