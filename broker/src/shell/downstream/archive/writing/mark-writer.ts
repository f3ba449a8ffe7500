/**
 * Writes the marks of a partition: small documents in the archive that say up to which position and time its log is archived. A folder has
 * one key for the newest mark. Object stores are "metered": they charge for requests, and limit the versions of a key and the writes to it.
 * So there the newest mark is replaced rarely, and the marks in between get keys of their own (interim marks).
 */
import { listInterimMarks, type Mark, putInterimMark, putMark } from '../format/marks.ts';
import type { PartitionPlace } from '../format/timelines.ts';
import { IDLE_MARK_MS } from '../pace.ts';
import { StoreRefusal } from '../stores/archive-store.ts';
import type { ArchiverParts } from './archiver-parts.ts';

/** Time between two marks of a busy partition, in milliseconds. They spare the next leader a long listing. */
const BUSY_MARK_MS = 10_000;
/** Least time between two writes to one key, in milliseconds. Google and Cloudflare take one a second. */
const REPLACE_MS_MIN = 2_000;
/** Interim marks that stay, because a reader may just have listed them. */
const INTERIM_KEPT = 3;
/** The operator is told after so many refusals in a row. One may come from a write of the former leader. */
const REFUSALS_MAX = 2;

/** It lasts as long as the replica leads in one term. */
export class MarkWriter {
  readonly #parts: ArchiverParts;
  readonly #place: PartitionPlace;
  /** By the monotonic clock: the last mark, the last try to replace the newest one, and the last upload of a chunk of log. */
  #markedAtMs = Number.NEGATIVE_INFINITY;
  #replacedAtMs = Number.NEGATIVE_INFINITY;
  #chunkAtMs = Number.NEGATIVE_INFINITY;
  /** The period of `IDLE_MARK_MS` in which the newest mark was replaced. Undefined: it must be replaced at the next chance. */
  #period: number | undefined;
  #refusals = 0;
  /** The oldest first. Undefined until those of former leaders are listed. */
  #interimKeys: string[] | undefined;

  constructor(parts: ArchiverParts, place: PartitionPlace) {
    this.#parts = parts;
    this.#place = place;
  }

  /** Whether a routine mark is due, even if no caller needs one. */
  get isDue(): boolean {
    return this.#markedAtMs === Number.NEGATIVE_INFINITY || (this.#place.store.isMetered === true && this.#mayReplace);
  }

  /** Returns whether the chunk that was just written needs a mark. */
  noteChunk(): boolean {
    const nowMs = this.#parts.platform.clock.monotonicMs();
    // The standby of an idle cluster reads only the newest mark, so the first chunk after a silence must replace that.
    if (nowMs - this.#chunkAtMs >= IDLE_MARK_MS) this.#period = undefined;
    this.#chunkAtMs = nowMs;
    return this.isDue || nowMs - this.#markedAtMs >= BUSY_MARK_MS;
  }

  /** Makes a mark due, because only a write shows that the store works again. */
  noteFailure(): void {
    this.#markedAtMs = Number.NEGATIVE_INFINITY;
  }

  async write(mark: Mark): Promise<void> {
    if (this.#place.store.isMetered !== true) await putMark(this.#place, mark);
    else if (this.#mayReplace) await this.#replace(mark);
    else await this.#add(mark);
    this.#markedAtMs = this.#parts.platform.clock.monotonicMs();
  }

  /** Periods follow the wall clock, so that all partitions of an idle cluster write their marks at the same time. */
  get #periodNow(): number {
    return Math.floor(this.#parts.platform.clock.nowMs() / IDLE_MARK_MS);
  }

  get #mayReplace(): boolean {
    const sinceMs = this.#parts.platform.clock.monotonicMs() - this.#replacedAtMs;
    return sinceMs >= REPLACE_MS_MIN && (this.#period !== this.#periodNow || sinceMs > IDLE_MARK_MS + REPLACE_MS_MIN);
  }

  async #replace(mark: Mark): Promise<void> {
    const { platform, log } = this.#parts;
    const period = this.#periodNow;
    try {
      await putMark(this.#place, mark);
      this.#refusals = 0;
    } catch (error) {
      if (!(error instanceof StoreRefusal)) throw error;
      await this.#add(mark);
      if (++this.#refusals === REFUSALS_MAX)
        log.warn({ partition: this.#place.partitionId }, `the archive goes on with marks under new keys: ${error.message}`);
    } finally {
      this.#replacedAtMs = platform.clock.monotonicMs();
    }
    this.#period = period;
  }

  async #add(mark: Mark): Promise<void> {
    const known = this.#interimKeys ?? (await listInterimMarks(this.#place));
    // A write that fails may have had its effect, so the keys are listed again after a failure.
    this.#interimKeys = undefined;
    const key = await putInterimMark(this.#place, mark);
    const keys = [...known.filter((other) => other !== key), key];
    this.#interimKeys = keys.splice(-INTERIM_KEPT);
    // The next chunk must not wait. What is left over is deleted by the next leader.
    this.#place.store.delete(keys).catch(() => undefined);
  }
}
