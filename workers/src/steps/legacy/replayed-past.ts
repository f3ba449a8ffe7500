/** Compares one run of a handler with the entries that had settled before it: docs/reference/worker-protocol.md, "Checks of a replay". */
import type { JournalEntry } from '@millrace/client';
import { asDeparture, type Outcome } from '../../job/outcome.ts';
import { idOf, type Journal } from '../journal.ts';
import { DEPRECATED_PATCH, type Identity, PATCH_PREFIX, UNDO_ANNOUNCED } from '../names.ts';
import { endsTries, retryMarkOf } from '../step-failed.ts';
import { rerunMarkOf, rerunOf, splitName } from './names.ts';

/** A codec adds entries that no handler asks for: docs/reference/codec-format.md, "Names of steps". */
const isOfCodec = ({ name, occurrence }: Identity): boolean => occurrence >= 1_000_000 || name.startsWith('<sealed>');

const familyOf = ({ kind, name }: Identity): string => `${kind}:${splitName(name).base}`;

export class ReplayedPast {
  readonly #journal: Journal;
  /** The entries that the handler has not asked for, by position. */
  readonly #unasked = new Map<number, JournalEntry>();
  /** The open entries that it has not asked for, by id. */
  readonly #open = new Map<string, JournalEntry>();
  /** The ids of the steps that it has asked for with an undo. */
  readonly #undoable = new Set<string>();
  readonly #isOpenAhead: boolean;
  readonly #length: number;
  #families: ReadonlySet<string> | undefined;
  /** The position of the entry that the handler got last. */
  place = -1;

  /** `isOpenAhead`: open entries count as they will once they have settled. */
  constructor(journal: Journal, isOpenAhead: boolean) {
    this.#isOpenAhead = isOpenAhead;
    this.#journal = journal;
    this.#length = journal.settled.length;
    for (const [position, entry] of journal.settled.entries())
      if (!isOfCodec(entry) && entry.name !== UNDO_ANNOUNCED.name) this.#unasked.set(position, entry);
    for (const entry of journal.open) if (!isOfCodec(entry)) this.#open.set(idOf(entry), entry);
  }

  /** Whether the entry was open before this run, and the handler has not asked for it yet. */
  hasOpen(entry: Identity): boolean {
    return this.#open.size > 0 && this.#open.has(idOf(entry));
  }

  /** Like {@link hasOpen}, and notes that the handler asks for it. */
  takeOpen(entry: Identity): boolean {
    return this.#open.size > 0 && this.#open.delete(idOf(entry));
  }

  /** Whether the entry had settled before this run. */
  has(entry: Identity): boolean {
    return this.#length > 0 && (this.#journal.positionOf(idOf(entry)) ?? this.#length) < this.#length;
  }

  /** Whether the name was used again. What follows a failure may be another try. */
  hasFurtherRound(use: Identity): boolean {
    for (let { occurrence } = use; ; occurrence++) {
      const failed = this.#journal.settled[this.#failedAt({ ...use, occurrence }) ?? -1];
      if (!failed || retryMarkOf(failed) === false) return this.has({ ...use, occurrence: occurrence + 1 });
    }
  }

  noteUndoable(step: Identity): void {
    if (this.has(step)) this.#undoable.add(idOf(step));
  }

  /** What the run still needs, although the handler has not asked for it: an undo, or an entry that it waits for. */
  leftOver(): string | undefined {
    const step = this.#journal.settled.find((entry) => entry.hasUndo && !this.#undoable.has(idOf(entry)));
    const [open] = this.#open.values();
    return step ? `the undo of the step '${step.name}'` : open && `the open ${open.kind} '${open.name}'`;
  }

  /** For an error outside of steps. If it uses up the attempts while entries are unread, the code is at fault, and not the run. */
  guarded(end: Outcome): Outcome {
    return end.kind === 'fail' && end.retries === undefined && this.wasPassed('call') ? asDeparture(end) : end;
  }

  /** A patch that an earlier execution has taken before this place, and that the handler has not asked for. */
  ignoredPatch(): string | undefined {
    for (const [position, { name, value }] of this.#unasked) {
      if (position > this.place) break;
      if (name.startsWith(PATCH_PREFIX) && value !== DEPRECATED_PATCH) return name.slice(PATCH_PREFIX.length);
    }
    return undefined;
  }

  noteAsked(position: number): void {
    this.#unasked.delete(position);
  }

  /** Whether an earlier run has gone on from where the handler is now. */
  wasPassed(kind: Identity['kind']): boolean {
    return this.#ahead(this.place, kind).next().done !== true;
  }

  /** For a new use that was made at `place`: the entry with which an earlier run went on instead. Undefined if the use fits. */
  departureOf(use: Identity, place: number): JournalEntry | undefined {
    const ahead = [...this.#ahead(place, use.kind)];
    // A patch has no effect, and may have been removed from the code.
    if (ahead.every(({ name }) => name.startsWith(PATCH_PREFIX))) return undefined;
    const { key } = splitName(use.name);
    this.#families ??= new Set([...this.#journal.settled, ...this.#journal.open].map(familyOf));
    const isFurtherRound = (key !== undefined || use.occurrence > 1) && this.#families.has(familyOf(use));
    if (!isFurtherRound) return ahead[0];
    // A loop with keys may come in another order, so the entries of other items say nothing.
    return ahead.find(({ name }) => name.startsWith(PATCH_PREFIX) || (key !== undefined && splitName(name).key === key));
  }

  /** Whether an earlier run has made this use without its key. */
  lacksKeyOf({ kind, name }: Identity): boolean {
    const { base } = splitName(name);
    return [...this.#ahead(this.place, kind)].some((entry) => entry.kind === kind && entry.name === base);
  }

  /** The entry that counts for a step: itself, or the rerun after the last failure that has ended an attempt. */
  latestOf(step: Identity): Identity {
    for (let latest = step; ;) {
      const position = this.#failedAt(latest);
      const markAt = position === undefined ? undefined : this.#journal.positionOf(idOf(rerunMarkOf(position)));
      if (position === undefined || markAt === undefined) return latest;
      // The handler may not need its clean-up this time.
      for (let at = position; at <= markAt; at++) this.#unasked.delete(at);
      latest = rerunOf(step.name, position);
    }
  }

  /** Whether another try follows a try. The journal decides; `isWanted`, what the code says today, only where it cannot. */
  isTriedAgain(entry: JournalEntry, pause: Identity, isWanted: boolean): boolean {
    if (!entry.failure || endsTries(entry.failure)) return false;
    const next = { ...entry, occurrence: entry.occurrence + 1 };
    return retryMarkOf(entry) ?? (isWanted && (!this.has(next) || this.#followsPause(next, pause)));
  }

  /** Whether the entry for a new round is a further try of the last one, written by a worker that did not mark its tries. */
  isUnmarkedTry(step: Identity, pause: Identity): boolean {
    const before = this.#journal.settled[this.#failedAt({ ...step, occurrence: step.occurrence - 1 }) ?? -1];
    return before !== undefined && retryMarkOf(before) === undefined && this.#followsPause(step, pause);
  }

  #followsPause(step: Identity, pause: Identity): boolean {
    const order = [{ ...step, occurrence: step.occurrence - 1 }, pause, step];
    const [failedAt = 0, pausedAt = -1, stepAt = Number.POSITIVE_INFINITY] = order.map((one) => this.#journal.positionOf(idOf(one)));
    return failedAt < pausedAt && pausedAt < stepAt;
  }

  #failedAt(step: Identity): number | undefined {
    const position = this.#length === 0 ? undefined : this.#journal.positionOf(idOf(step));
    return position !== undefined && this.#journal.settled[position]?.failure ? position : undefined;
  }

  /** `kind` is that of a new use. A call must not begin beside one that it was renamed from. */
  *#ahead(place: number, kind: Identity['kind']): Generator<JournalEntry> {
    if (place < this.#length - 1) for (const [position, entry] of this.#unasked) if (position > place) yield entry;
    if (kind === 'call' || this.#isOpenAhead) yield* this.#open.values();
  }
}
