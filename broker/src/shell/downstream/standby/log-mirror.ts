/**
 * A standby's local copy of the end of a partition's archived log. The standby reads the log only from here, so a restart and a promotion
 * also work when the archive is lost. The archive has the log in objects called chunks. A mark is a small document that says up to which
 * position and time the log is complete; interim marks are those between two updates of the newest one.
 */
import { type LogChunk, listChunks, readLog } from '../archive/format/log-chunks.ts';
import { getMark, type Mark, peekMark } from '../archive/format/marks.ts';
import { DamagedObject, getChecked } from '../archive/format/objects.ts';
import type { PartitionPlace } from '../archive/format/timelines.ts';
import type { ArchiveStore } from '../archive/stores/archive-store.ts';
import type { PartitionSource, SourceBase } from '../restore/source.ts';

/** Chunks that one round copies, and that are fetched at once. */
const ROUND_CHUNKS_MAX = 128;
const FETCHES_MAX = 8;
/** A listing begins so many chunks before the end, because those of two leaders overlap. */
const OVERLAP_CHUNKS = 8;
/**
 * Reading interim marks costs a listing, and a new chunk tells its own time. So they are read only after so many rounds without a chunk.
 */
const EMPTY_ROUNDS_MIN = 2;

/** The chunks that continue a mirror. */
export interface Continuation {
  readonly chunks: readonly LogChunk[];
  /** What follows them: nothing, more than one round copies, or a gap. */
  readonly rest: 'none' | 'more' | 'gap';
}

export class LogMirror {
  readonly #remote: PartitionPlace;
  readonly #local: PartitionPlace;
  readonly #firstPosition: number;
  /** By last position, without a gap. */
  readonly #chunks: LogChunk[] = [];
  #mark: Mark | undefined;
  #emptyRounds = EMPTY_ROUNDS_MIN;

  private constructor(remote: PartitionPlace, local: ArchiveStore, firstPosition: number) {
    this.#remote = remote;
    this.#local = { ...remote, store: local };
    this.#firstPosition = firstPosition;
  }

  /** `firstPosition`: where an empty mirror begins. */
  static async load(remote: PartitionPlace, local: ArchiveStore, firstPosition: number): Promise<LogMirror> {
    const mirror = new LogMirror(remote, local, firstPosition);
    for await (const chunk of listChunks(mirror.#local)) mirror.#chunks.push(chunk);
    mirror.#chunks.sort((left, right) => left.lastPosition - right.lastPosition);
    return mirror;
  }

  get lastPosition(): number {
    return this.#chunks.at(-1)?.lastPosition ?? this.#firstPosition - 1;
  }

  /** The mirror has all commands older than this. Milliseconds since 1970. */
  get untilMs(): number {
    return Math.max(this.#chunks.at(-1)?.untilMs ?? 0, this.#mark?.position === this.lastPosition ? this.#mark.untilMs : 0);
  }

  /** The settings of the followed cluster, if its newest mark has them. */
  get settings(): Mark['settings'] {
    return this.#mark?.settings;
  }

  /** The mirror as the source of a restore that begins at `base`. */
  source(base: SourceBase): PartitionSource {
    const { lastPosition } = this;
    const firstPosition = this.#chunks[0]?.firstPosition ?? this.#firstPosition;
    const read: PartitionSource['read'] = (position) => readLog(this.#local, this.#chunks, position);
    return { partitionId: this.#local.partitionId, firstPosition, lastPosition, bases: [base], histories: [], read };
  }

  async findNew(): Promise<Continuation> {
    this.#note(await (this.#emptyRounds < EMPTY_ROUNDS_MIN ? peekMark : getMark)(this.#remote));
    const found = await this.#list((this.#chunks.at(-OVERLAP_CHUNKS) ?? this.#chunks[0])?.firstPosition ?? 0);
    this.#emptyRounds = found.chunks.length === 0 ? this.#emptyRounds + 1 : 0;
    return found.rest === 'gap' ? this.#list(0) : found;
  }

  /** Resolves with whether a mark of `sinceMs` or later says that the archive has nothing new. It takes one cheap request. */
  async isCurrent(sinceMs: number): Promise<boolean> {
    const mark = await peekMark(this.#remote);
    if (mark?.position !== this.lastPosition || mark.untilMs < sinceMs) return false;
    this.#note(mark);
    return true;
  }

  /** Copies chunks in their order. Resolves with false at one that is damaged or missing. */
  async copy(chunks: readonly LogChunk[]): Promise<boolean> {
    for (let next = 0; next < chunks.length; next += FETCHES_MAX) {
      const fetches = chunks.slice(next, next + FETCHES_MAX).map(async (chunk) => ({ chunk, content: await this.#fetch(chunk) }));
      for (const { chunk, content } of await Promise.all(fetches)) {
        if (content === undefined) return false;
        await this.#local.store.put(chunk.key, content);
        this.#chunks.push(chunk);
      }
    }
    return true;
  }

  async deleteBefore(position: number): Promise<void> {
    const count = this.#chunks.slice(0, -OVERLAP_CHUNKS).filter(({ lastPosition }) => lastPosition < position).length;
    await this.#local.store.delete(this.#chunks.splice(0, count).map(({ key }) => key));
  }

  /** Keeps the later mark: an interim mark that was read before may be later than the newest one. */
  #note(mark: Mark | undefined): void {
    if (mark === undefined || mark.position !== this.#mark?.position || mark.untilMs > this.#mark.untilMs) this.#mark = mark;
  }

  #fetch({ key }: LogChunk): Promise<Uint8Array | undefined> {
    return getChecked(this.#remote.store, key).catch((error: unknown) => {
      if (error instanceof DamagedObject) return undefined;
      throw error;
    });
  }

  async #list(fromPosition: number): Promise<Continuation> {
    const chunks: LogChunk[] = [];
    let end = this.lastPosition;
    for await (const chunk of listChunks(this.#remote, fromPosition)) {
      if (chunk.lastPosition <= end) continue;
      if (chunk.firstPosition > end + 1) return { chunks, rest: 'gap' };
      if (chunks.length === ROUND_CHUNKS_MAX) return { chunks, rest: 'more' };
      chunks.push(chunk);
      end = chunk.lastPosition;
    }
    return { chunks, rest: (this.#mark?.position ?? 0) > end ? 'gap' : 'none' };
  }
}
