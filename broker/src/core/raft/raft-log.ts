/**
 * The in-memory view of a node's Raft log: the terms of all entries, the newest entries themselves, and how far the log is stored,
 * committed and applied. Older entries are read from the storage.
 */
import { TermRuns } from './term-runs.ts';
import type { Entry, EntryStorage, RestoredState, SnapshotState } from './types.ts';

/** Bytes that an entry costs besides its content, in packets and in memory. An estimate. */
export const ENTRY_OVERHEAD_BYTES = 32;

/**
 * Most bytes of stored entries that stay in memory although all members have them: a new leader may need the newest. It is small, because
 * objects that live for seconds cost the garbage collector far more than short-lived ones.
 */
const SHARED_BYTES_MAX = 256 * 1024;

/** Bytes of an entry for the limits of packets and of memory. */
function sizeOf(entry: Entry): number {
  return entry.bytes.length + ENTRY_OVERHEAD_BYTES;
}

export interface RaftLogLimits {
  readonly applyingBytesMax: number;
  readonly recentBytesMax: number;
  readonly appliesBeforeStored: boolean;
}

/** Entries that were handed out to be applied, and the bytes that they count against the limits. */
interface Applying {
  readonly last: number;
  readonly bytes: number;
  readonly contentBytes: number;
}

/** Log of one node. */
export class RaftLog {
  /** Last index that is not in the log any more. */
  compacted: number;
  lastIndex: number;
  committed: number;
  applied: number;
  /** A snapshot that takes the place of the whole log and is not installed yet. */
  snapshot: SnapshotState | null = null;
  readonly #storage: EntryStorage;
  readonly #limits: RaftLogLimits;
  readonly #terms: TermRuns;
  /** The newest entries: all that are not stored, and some that are. */
  #recent: Entry[] = [];
  #recentBytes = 0;
  /** All up to here is durable. */
  #stored: number;
  /** All up to here was handed out to be stored. */
  #storing: number;
  #isSnapshotHandedOut = false;
  /** All up to here was handed out to be applied. */
  #applyingTo: number;
  #applyingBytes = 0;
  #isApplyingPaused = false;
  readonly #applying: Applying[] = [];

  constructor(storage: EntryStorage, limits: RaftLogLimits, { compacted, lastIndex, terms, applied, hardState }: RestoredState) {
    if (!(compacted <= applied && applied <= lastIndex)) {
      throw new Error(
        `Expected a log that reaches from what is compacted (${compacted}) to what is applied (${applied}), but it ends at ${lastIndex}`,
      );
    }
    this.#storage = storage;
    this.#limits = limits;
    this.#terms = new TermRuns(compacted, lastIndex, terms);
    this.compacted = compacted;
    this.lastIndex = lastIndex;
    this.#stored = lastIndex;
    this.#storing = lastIndex;
    // The write that brought the commit index may have lost its entries in a crash.
    const { commit, commitTerm } = hardState;
    this.committed = this.termAt(commit) === commitTerm ? Math.max(applied, commit) : applied;
    this.applied = applied;
    this.#applyingTo = applied;
  }

  get lastTerm(): number {
    return this.#terms.at(this.lastIndex);
  }

  /** Whether anything of the log is not durable yet. */
  get hasUnstored(): boolean {
    return this.#stored < this.lastIndex;
  }

  /** Term at an index, or NO_TERM of `term-runs.ts`. */
  termAt(index: number): number {
    return this.#terms.at(index);
  }

  /** The highest index up to `index` whose term is at most `term`, with its term. It finds where two logs may still agree. */
  lastUpTo(index: number, term: number): { readonly index: number; readonly term: number } {
    return this.#terms.lastUpTo(index, term);
  }

  /** Whether a log with this last term and index is at least as up to date as this one (Ongaro's Raft thesis, 3.6.1). */
  isUpToDate(lastTerm: number, lastIndex: number): boolean {
    return lastTerm > this.lastTerm || (lastTerm === this.lastTerm && lastIndex >= this.lastIndex);
  }

  /** Adds entries, in place of all from the first one on. Never touches what is committed. */
  append(entries: readonly Entry[]): void {
    const first = entries[0]?.first ?? Infinity;
    if (first <= this.committed)
      throw new Error(`Expected to append behind the commit index ${this.committed}, but the entry has ${first}`);
    if (first <= this.lastIndex) this.#cutFrom(first);
    for (const entry of entries) {
      this.#recent.push(entry);
      this.#recentBytes += sizeOf(entry);
      this.#terms.append(entry.first, entry.last, entry.term);
      this.lastIndex = entry.last;
    }
  }

  /** The entries from the first one on that this log does not have. */
  missingOf(entries: readonly Entry[]): readonly Entry[] {
    const at = entries.findIndex(({ last, term }) => this.termAt(last) !== term);
    return at <= 0 ? (at < 0 ? [] : entries) : entries.slice(at);
  }

  /** Moves the commit index forward. */
  commitTo(index: number): void {
    if (index <= this.committed) return;
    if (index > this.lastIndex) {
      throw new Error(`Expected a commit index of at most ${this.lastIndex}, but it is ${index}: entries that were acknowledged are lost`);
    }
    this.committed = index;
  }

  /** Entries from the one that covers `from` on; null when they are compacted or not at hand. */
  entries(from: number, to: number, bytesMax: number): readonly Entry[] | null {
    if (from > to) return [];
    if (from <= this.compacted) return null;
    const recentFrom = this.#recent[0]?.first ?? this.lastIndex + 1;
    if (from >= recentFrom) return limited(this.#recent, this.#placeOf(from), to, bytesMax);
    const older = this.#storage.entries(from, Math.min(to, recentFrom - 1), bytesMax);
    if (older === null || older.length === 0) return null;
    if (to < recentFrom || (older.at(-1)?.last ?? 0) < recentFrom - 1) return older;
    const left = bytesMax - older.reduce((sum, entry) => sum + sizeOf(entry), 0);
    const newer = limited(this.#recent, 0, to, left);
    return left <= 0 || (newer.length === 1 && sizeOf(newer[0] as Entry) > left) ? older : [...older, ...newer];
  }

  /** A snapshot for a follower whose next entry is compacted. */
  snapshotToSend(): SnapshotState | null {
    return this.snapshot ?? this.#storage.snapshot();
  }

  /** Entries that were not handed out to be stored. */
  takeUnstored(): readonly Entry[] {
    if (this.#storing === this.lastIndex) return [];
    const entries = this.#recent.slice(this.#placeOf(this.#storing + 1));
    this.#storing = this.lastIndex;
    return entries;
  }

  /** The snapshot to install, once. */
  takeSnapshot(): SnapshotState | null {
    if (this.#isSnapshotHandedOut) return null;
    this.#isSnapshotHandedOut = this.snapshot !== null;
    return this.snapshot;
  }

  /** Committed entries to apply, as many as the limit allows. All members have everything up to `sharedIndex`. */
  takeCommitted(sharedIndex: number): readonly Entry[] {
    const entries = this.#takeAppliable();
    // Entries leave memory only after they were taken. Otherwise a node without followers would read each entry back from the storage to
    // apply it.
    this.#forgetStored(sharedIndex);
    return entries;
  }

  #takeAppliable(): readonly Entry[] {
    const to = this.#lastAppliable();
    if (this.#isApplyingPaused || this.snapshot !== null || this.#applyingTo >= to) return [];
    const entries = this.entries(this.#applyingTo + 1, to, this.#limits.applyingBytesMax - this.#applyingBytes) ?? [];
    const last = entries.at(-1)?.last;
    if (last === undefined) return [];
    let bytes = 0;
    let contentBytes = 0;
    for (const entry of entries) {
      bytes += sizeOf(entry);
      contentBytes += entry.bytes.length;
    }
    this.#applying.push({ last, bytes, contentBytes });
    this.#applyingBytes += bytes;
    this.#applyingTo = last;
    this.#isApplyingPaused = this.#applyingBytes >= this.#limits.applyingBytesMax || last < to;
    return entries;
  }

  /** Whether there are entries or a snapshot to hand out for storing or applying. */
  get hasWork(): boolean {
    if (this.#storing < this.lastIndex || (this.snapshot !== null && !this.#isSnapshotHandedOut)) return true;
    return !this.#isApplyingPaused && this.snapshot === null && this.#applyingTo < this.#lastAppliable();
  }

  /** All up to an entry is durable. Ignored when another entry has taken its place meanwhile. */
  storedTo(index: number, term: number): void {
    if (index <= this.#stored || this.termAt(index) !== term) return;
    this.#stored = index;
    this.#storing = Math.max(this.#storing, index);
  }

  /** All up to here is applied. Returns the bytes of content that this frees. */
  appliedTo(index: number): number {
    if (index > this.committed) throw new Error(`Expected to apply up to ${this.committed}, but ${index} was applied`);
    this.applied = Math.max(this.applied, index);
    this.#applyingTo = Math.max(this.#applyingTo, index);
    let freed = 0;
    let count = 0;
    for (; (this.#applying[count]?.last ?? Infinity) <= index; count++) {
      freed += this.#applying[count]?.contentBytes ?? 0;
      this.#applyingBytes -= this.#applying[count]?.bytes ?? 0;
    }
    this.#applying.splice(0, count);
    this.#isApplyingPaused = this.#applyingBytes >= this.#limits.applyingBytesMax;
    return freed;
  }

  /** The storage has deleted everything up to here. */
  compactTo(index: number): void {
    const to = Math.min(index, this.applied, this.#stored);
    if (to <= this.compacted) return;
    this.#terms.compact(to);
    this.compacted = to;
    const kept = this.#recent.findIndex(({ first }) => first > to);
    this.#drop(kept < 0 ? this.#recent.length : kept);
  }

  /** A snapshot takes the place of the log. */
  restore(snapshot: SnapshotState): void {
    const { index, term } = snapshot;
    this.snapshot = snapshot;
    this.#isSnapshotHandedOut = false;
    this.#drop(this.#recent.length);
    this.#terms.reset(index, term);
    this.committed = this.compacted = this.lastIndex = this.#stored = this.#storing = index;
  }

  /** The snapshot is installed. */
  installed(index: number): void {
    if (this.snapshot?.index !== index) return;
    this.snapshot = null;
    this.#isSnapshotHandedOut = false;
  }

  #lastAppliable(): number {
    return this.#limits.appliesBeforeStored ? this.committed : Math.min(this.committed, this.#stored);
  }

  /** Place in `#recent` of the entry that covers an index. */
  #placeOf(index: number): number {
    let low = 0;
    let high = this.#recent.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#recent[middle] as Entry).last < index) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #cutFrom(first: number): void {
    for (let entry = this.#recent.at(-1); entry !== undefined && entry.last >= first; entry = this.#recent.at(-1)) {
      this.#recent.pop();
      this.#recentBytes -= sizeOf(entry);
    }
    this.lastIndex = first - 1;
    this.#stored = Math.min(this.#stored, this.lastIndex);
    this.#storing = Math.min(this.#storing, this.lastIndex);
  }

  /** Evicts stored entries from memory, down to half the limit. Evicting one at a time would shift the array each time. */
  #forgetStored(sharedIndex: number): void {
    const { recentBytesMax } = this.#limits;
    const sharedBytesMax = Math.min(SHARED_BYTES_MAX, recentBytesMax);
    if (this.#recentBytes <= sharedBytesMax) return;
    const isFull = this.#recentBytes > recentBytesMax;
    let bytes = this.#recentBytes;
    let count = 0;
    for (const entry of this.#recent) {
      // What this node has yet to apply stays, or it would be read from the storage.
      const isShared = entry.last <= sharedIndex && entry.last <= this.#applyingTo;
      if (entry.last > this.#stored || (!isShared && !isFull)) break;
      if (bytes <= (isShared ? sharedBytesMax : recentBytesMax) / 2) break;
      bytes -= sizeOf(entry);
      count++;
    }
    if (count > 0) this.#drop(count);
  }

  #drop(count: number): void {
    for (const entry of this.#recent.splice(0, count)) this.#recentBytes -= sizeOf(entry);
  }
}

/** Entries from a place up to an index, one at least, as long as they fit. */
function limited(entries: readonly Entry[], from: number, to: number, bytesMax: number): readonly Entry[] {
  let bytes = 0;
  let end = from;
  for (; end < entries.length; end++) {
    const entry = entries[end] as Entry;
    bytes += sizeOf(entry);
    if (entry.first > to || (end > from && bytes > bytesMax)) break;
  }
  return entries.slice(from, end);
}
