/**
 * Verifies one timeline (one unbroken history of a cluster) of a backup archive. It reads every chunk of log and every base (full backup),
 * also those that a particular restore would not need.
 */
import type { TimelineCatalogue } from '../archive/catalogue.ts';
import { readBase } from '../archive/format/bases.ts';
import { getChunk } from '../archive/format/log-chunks.ts';
import { DamagedObject } from '../archive/format/objects.ts';
import type { Advance } from './source.ts';

/** Objects that are read at the same time. */
const READS_MAX = 8;
/** The check ends when so many objects are damaged. */
const DAMAGE_MAX = 100;

/** Resolves with a message for each object that is damaged or missing. */
export async function checkTimeline({ periods, damage, holes }: TimelineCatalogue, advance: Advance): Promise<readonly string[]> {
  // The first period lists all log. Later periods, which follow deletions of partitions, only leave some out.
  const reads = (periods[0]?.partitions ?? []).flatMap((partition) =>
    partition.runs.flatMap(({ chunks, bases }) => [
      ...chunks.map((chunk) => () => getChunk(partition, chunk)),
      ...bases.flatMap((base) => (['state', 'history'] as const).map((kind) => () => drain(readBase(partition, base, kind)))),
    ]),
  );
  const found = [...damage, ...holes];
  const note = (error: unknown): void => {
    if (!(error instanceof DamagedObject)) throw error;
    found.push(error.message);
  };
  for (let next = 0; next < reads.length && found.length < DAMAGE_MAX; next += READS_MAX) {
    advance(next / reads.length);
    await Promise.all(reads.slice(next, next + READS_MAX).map((read) => read().catch(note)));
  }
  return found;
}

async function drain(pieces: AsyncIterable<unknown>): Promise<void> {
  for await (const _ of pieces);
}
