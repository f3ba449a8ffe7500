/**
 * Checks that the archive's store still has what a leader has written, since a successful write does not show that earlier objects are
 * still there. To restore a time, it needs a base (a full backup: parts and a manifest) and the chunks of log after that base.
 */
import type { Clock } from '../../../platform/clock.ts';
import { type LogRun, runsOf } from '../catalogue.ts';
import { type Base, completeBases, isComplete, manifestKey } from '../format/bases.ts';
import { type LogChunk, listChunks, readLog } from '../format/log-chunks.ts';
import { listMarks, type Mark } from '../format/marks.ts';
import { getChecked, HEADER_BYTES, ignoreDamage } from '../format/objects.ts';
import { checkOwner, type PartitionPlace, readOwner } from '../format/timelines.ts';
import type { ArchiveEnd } from './archive-end.ts';

/** Time between two checks of the base's manifest, of its parts and the newest log, and of all its log. In milliseconds. */
const MANIFEST_MS = 5_000;
const NEW_LOG_MS = 60_000;
const ALL_LOG_MS = 3_600_000;
/** The first two are so many times longer in an idle cluster. */
const IDLE_FACTOR = 10;
/** Keys sort by the first position of a chunk. So a listing begins this far before the wanted position, and then further back. */
const LISTING_STEPS = [2 ** 12, 2 ** 20, Number.POSITIVE_INFINITY];

/** What the store has lost. `log` takes precedence: the base may be gone as well. */
export type Loss = 'base' | 'log';

/** Watches the base and the log that the newest restore point needs. It lasts as long as the replica leads in one term. */
export class StoreWatch {
  readonly #place: PartitionPlace;
  readonly #clock: Clock;
  readonly #onLoss: (loss: Loss) => void;
  /** The log after this base had no gap up to this chunk at the last check. */
  #checked: { readonly baseId: string; readonly chunkPosition: number } | undefined;
  #isLooking = false;
  /** By the monotonic clock: the last look for the manifest and for the newest log, and the next one for all log. */
  #manifestAtMs = Number.NEGATIVE_INFINITY;
  #newLogAtMs = 0;
  #allLogAtMs = 0;

  constructor(place: PartitionPlace, clock: Clock, onLoss: (loss: Loss) => void) {
    this.#place = place;
    this.#clock = clock;
    this.#onLoss = onLoss;
  }

  /** Begins what is due, in the background: a long listing must not delay the next chunk. */
  look(base: Base, end: ArchiveEnd, isIdle: boolean): void {
    const [nowMs, factor] = [this.#clock.monotonicMs(), isIdle ? IDLE_FACTOR : 1];
    if (this.#isLooking || nowMs < this.#manifestAtMs + factor * MANIFEST_MS) return;
    [this.#isLooking, this.#manifestAtMs] = [true, nowMs];
    // The upload reports a store that does not work.
    void this.#findLoss(base, end, nowMs, factor)
      .catch(() => undefined)
      .then((loss) => {
        this.#isLooking = false;
        if (loss === undefined) return;
        this.#checked = undefined;
        this.#onLoss(loss);
      });
  }

  async #findLoss(base: Base, end: ArchiveEnd, nowMs: number, factor: number): Promise<Loss | undefined> {
    const place = this.#place;
    const hasManifest = (await place.store.get(manifestKey(place, base.id))) !== undefined;
    const checked = hasManifest && this.#checked?.baseId === base.id && nowMs < this.#allLogAtMs ? this.#checked : undefined;
    if (checked !== undefined && nowMs < this.#newLogAtMs + factor * NEW_LOG_MS) return undefined;
    const steps = checked === undefined ? LISTING_STEPS : [0, ...LISTING_STEPS];
    if ((await findRun(place, checked?.chunkPosition ?? logStartOf(base), end.position, [], steps)) === undefined) return 'log';
    if (!(await isComplete(place, base))) return 'base';
    this.#checked = { baseId: base.id, chunkPosition: end.chunkPosition };
    this.#newLogAtMs = nowMs;
    if (checked === undefined) this.#allLogAtMs = nowMs + ALL_LOG_MS;
    return undefined;
  }
}

/** Resolves with what the store lacks to restore a time. It reads the log that this needs, and rejects if that is damaged. */
export async function findLossAt(place: PartitionPlace, timeMs: number): Promise<Loss | undefined> {
  const found = await findLogAt(place, timeMs);
  if (typeof found === 'string') return found;
  for await (const _ of readLog(place, found.run.chunks, logStartOf(found.base)));
  checkOwner(place.store, (await readOwner(place.store, () => undefined)).identity, place.timeline);
  return undefined;
}

/** Resolves with the first partition whose restore to a time lacks something in the store of `place`. It reads no log. */
export async function findMissingPartition(place: PartitionPlace, partitionCount: number, timeMs: number): Promise<number | undefined> {
  for (let partitionId = 1; partitionId <= partitionCount; partitionId++)
    if (typeof (await findLogAt({ ...place, partitionId }, timeMs)) === 'string') return partitionId;
  return undefined;
}

async function findLogAt(place: PartitionPlace, timeMs: number): Promise<Loss | { readonly run: LogRun; readonly base: Base }> {
  const base = (await completeBases(place, () => undefined)).findLast((one) => one.timeMs <= timeMs);
  if (base === undefined) return 'base';
  const marks = await listMarks(place, () => undefined);
  const run = await findRun(place, logStartOf(base), base.lastLogPosition, marks);
  return run === undefined || run.untilMs < timeMs ? 'log' : { run, base };
}

function logStartOf({ firstLogPosition, lastLogPosition }: Base): number {
  return Math.min(firstLogPosition, lastLogPosition);
}

/** Finds the stretch of log without a gap that covers `first` to `last`. Resolves with undefined if a position is missing. */
async function findRun(
  place: PartitionPlace,
  first: number,
  last: number,
  marks: readonly Mark[],
  steps: readonly number[] = LISTING_STEPS,
): Promise<LogRun | undefined> {
  for (const fromPosition of new Set(steps.map((step) => Math.max(0, first - step)))) {
    const chunks: LogChunk[] = [];
    for await (const chunk of listChunks(place, fromPosition))
      if (chunk.lastPosition >= first && !(await discardIfEmpty(place, chunk))) chunks.push(chunk);
    const [run] = runsOf(chunks, [], marks);
    if (run !== undefined && run.firstPosition <= first && run.lastPosition >= last) return run;
  }
  return undefined;
}

/** Resolves with whether a chunk has lost its content. Its key would go on promising log to restores and standbys, so it is deleted. */
async function discardIfEmpty({ store }: PartitionPlace, { key, bytes }: LogChunk): Promise<boolean> {
  // A network file system may list an outdated size.
  if (bytes > HEADER_BYTES || (await getChecked(store, key).catch(ignoreDamage)) !== undefined) return false;
  // The loss counts also in a store that refuses deletions.
  await store.delete([key]).catch(() => undefined);
  return true;
}
