/**
 * Says what each patch of an order must answer, by the row "Patches" of docs/reference/steps.md. It knows where each handler stood
 * and which steps began, and from the broker's log which entries a delivery had and how it ended. It reads no header or token.
 */
import type { AnyRecord } from '../../../broker/src/core/protocol/record.ts';
import { RETRIED } from '../../../broker/src/core/protocol/values/journal.ts';
import { type Patch, patchId } from './order-program.ts';

type Entry = Extract<AnyRecord, { valueType: 'JOURNAL_ENTRY' }>['value'];

/** Something that a worker has begun for the job of the order. `atMs` is on the clock of the records. */
export interface WorkerAction {
  readonly jobKey: number;
  readonly worker: string;
  readonly atMs: number;
}

/** The code of a step has begun. `isLoser`: it was aborted while its attempt went on. */
export type Try = WorkerAction & { readonly name: string; isLoser: boolean };

/** What a handler does. With `race`, the name is the label of a function in that race. A release that lacks the call has no `answer`. */
export type Moment =
  | { readonly kind: 'asks' | 'gets'; readonly name: string; readonly race?: string }
  | { readonly kind: 'races'; readonly race: string }
  | { readonly kind: 'passes'; readonly patch: Patch; readonly stage: string; answer?: boolean };

export type Execution = WorkerAction & { readonly moments: Moment[] };

interface Delivery extends WorkerAction {
  /** The settled and open entries that it came with. */
  readonly entries: readonly Entry[];
  /** The names of the steps that have got an entry during it. */
  readonly recorded: string[];
  isInterrupted: boolean;
}

const PATCH_PREFIX = 'millrace:patch:';
const OLD_WAY = 'false';

const markerName = ({ name, key }: Patch): string => `${PATCH_PREFIX}${name}${key === undefined ? '' : `[${key}]`}`;
const markerOf = (entries: readonly Entry[], patch: Patch): Entry | undefined => entries.find(({ name }) => name === markerName(patch));

/** Follows one execution through the entries of its delivery. */
class Reading {
  readonly #delivery: Delivery;
  /** How often the handler has asked for each name. */
  readonly #asked = new Map<string, number>();
  readonly #races = new Map<string, string>();
  readonly #answers = new Map<string, boolean>();
  /** The place of the last result that the handler has got. Infinity: the delivery did not come with it. */
  #given = 0;

  constructor(delivery: Delivery) {
    this.#delivery = delivery;
  }

  follow(moment: Exclude<Moment, { kind: 'passes' }>): void {
    if (moment.kind === 'races') {
      const place = `millrace:race:${this.#given}`;
      return void this.#races.set(moment.race, `${place}.${this.#ask(place)}`);
    }
    const name = moment.race === undefined ? moment.name : `${this.#races.get(moment.race)}[${moment.name}]`;
    if (moment.kind === 'asks') return void this.#ask(name);
    const own = this.#delivery.entries.filter((entry) => entry.name === name);
    const tries = own.filter(({ kind }) => kind === 'STEP');
    const result =
      tries.length > 0 ? tries.find(({ value }) => value !== RETRIED) : own.find(({ occurrence }) => occurrence === this.#asked.get(name));
    this.#given = Math.max(this.#given, result?.order || Infinity);
  }

  /** The answer for a release that asks. */
  answer(patch: Patch): boolean {
    const { entries, isInterrupted } = this.#delivery;
    this.#ask(markerName(patch));
    const marker = markerOf(entries, patch);
    const hasPassed = entries.some((entry) => entry.form === 'UNDOING' || this.#isUnread(entry));
    const answer = marker ? marker.value !== OLD_WAY : !hasPassed && !(isInterrupted && this.#given < Infinity);
    if (!this.#answers.has(patchId(patch))) this.#answers.set(patchId(patch), answer);
    return this.#answers.get(patchId(patch)) as boolean;
  }

  #ask(name: string): number {
    this.#asked.set(name, (this.#asked.get(name) ?? 0) + 1);
    return this.#asked.get(name) as number;
  }

  #isUnread({ kind, form, name, occurrence, value }: Entry): boolean {
    if (form === 'UNDO' || (name.startsWith(PATCH_PREFIX) && value !== 'true')) return false;
    if (!this.#asked.has(name)) return true;
    // A pause follows a failed try of its step, and the next try follows the pause.
    const [earlierKind, earlier] = kind === 'SLEEP' ? ['STEP', occurrence] : ['SLEEP', occurrence - 1];
    const cause = this.#delivery.entries.find((one) => one.name === name && one.kind === earlierKind && one.occurrence === earlier);
    return cause ? cause.order > this.#given : occurrence > (this.#asked.get(name) as number);
  }
}

/** What the broker's log says of the jobs of one order. A retry gives the order a new job. */
class History {
  readonly deliveries: Delivery[] = [];
  readonly #entries = new Map<number, Entry>();
  /** How each delivery has ended, and `undefined` where a step has ended or the job was parked. */
  readonly #course: (Delivery | undefined | { readonly ended: Delivery; readonly isLost: boolean })[] = [];
  /** After the last record. */
  isInterrupted = false;
  #open: Delivery | undefined;
  #hasVanished = false;

  constructor(records: readonly AnyRecord[], jobKeys: ReadonlySet<number>, tries: readonly Try[]) {
    for (const record of records) this.#note(record, jobKeys);
    for (const event of this.#course) {
      if (event === undefined) this.isInterrupted = false;
      else if ('ended' in event) this.isInterrupted ||= event.isLost || this.#hasCutOff(event.ended, tries);
      else event.isInterrupted = this.isInterrupted;
    }
  }

  entriesOf(jobKey: number): Entry[] {
    return [...this.#entries.values()].filter((entry) => entry.jobKey === jobKey && entry.order >= 0 && entry.form !== 'CHILD');
  }

  deliveryOf({ jobKey, worker, atMs }: WorkerAction): Delivery | undefined {
    return this.deliveries.findLast((one) => one.jobKey === jobKey && one.worker === worker && one.atMs <= atMs);
  }

  #hasCutOff(delivery: Delivery, tries: readonly Try[]): boolean {
    const begun = tries.filter((one) => !one.isLoser && this.deliveryOf(one) === delivery).map(({ name }) => name);
    const count = (names: readonly string[], name: string): number => names.filter((one) => one === name).length;
    return begun.some((name) => count(begun, name) > count(delivery.recorded, name));
  }

  #note(record: AnyRecord, jobKeys: ReadonlySet<number>): void {
    const isEvent = record.recordType === 'EVENT';
    if (record.valueType === 'JOB_BATCH' && isEvent)
      for (const jobKey of record.value.jobKeys.filter((key) => jobKeys.has(key))) {
        const action = { jobKey, worker: record.value.worker, atMs: record.timestampMs };
        this.#open = { ...action, entries: this.entriesOf(jobKey), recorded: [], isInterrupted: false };
        this.deliveries.push(this.#open);
        this.#course.push(this.#open);
      }
    if (record.valueType === 'JOURNAL_ENTRY' && isEvent && jobKeys.has(record.value.jobKey)) this.#noteEntry(record);
    if (record.valueType !== 'JOB' || !jobKeys.has(record.key)) return;
    if (!isEvent) this.#hasVanished = record.intent === 'YIELD' && record.value.lostLeases > 0;
    if (!isEvent || !this.#open || !['PARKED', 'FAILED', 'YIELDED', 'TIMED_OUT'].includes(record.intent)) return;
    const isLost = record.intent === 'TIMED_OUT' || (record.intent === 'YIELDED' && this.#hasVanished);
    this.#course.push(record.intent === 'PARKED' ? undefined : { ended: this.#open, isLost });
    [this.#open, this.#hasVanished] = [undefined, false];
  }

  #noteEntry({ key, intent, value }: Extract<AnyRecord, { valueType: 'JOURNAL_ENTRY' }>): void {
    if (intent === 'WITHDRAWN') return void this.#entries.delete(key);
    this.#entries.set(key, value);
    if (!this.#open || value.kind !== 'STEP' || value.order <= 0 || value.name.startsWith('millrace:')) return;
    this.#open.recorded.push(value.name);
    this.#course.push(undefined);
  }
}

export class PatchOracle {
  readonly executions: Execution[] = [];
  readonly tries: Try[] = [];
  readonly #records: readonly AnyRecord[];

  /** `records` is the broker's log, which grows. */
  constructor(records: readonly AnyRecord[]) {
    this.#records = records;
  }

  get isInterrupted(): boolean {
    return this.#history().isInterrupted;
  }

  /** Whether the run has taken the old way of a patch that the new release has deprecated. */
  needsOldCode(patches: readonly Patch[]): boolean {
    const retired = patches.filter(({ oldStage }) => oldStage > 0);
    const entries = retired.length > 0 ? this.#history().entriesOf(this.executions.at(-1)?.jobKey ?? -1) : [];
    return retired.some((patch) => markerOf(entries, patch)?.value === OLD_WAY);
  }

  /** Returns the answers that were wrong, and the ids of the patches at which the run takes the new way. */
  judge(patches: readonly Patch[]): { readonly problems: string[]; readonly applied: string[] } {
    const history = this.#history();
    const problems: string[] = [];
    const ways = new Map(patches.map((patch) => [patchId(patch), patch.oldStage > 0]));
    let lastJobKey = -1;
    for (const execution of this.executions) {
      const delivery = history.deliveryOf(execution);
      if (delivery === undefined) throw new Error(`Expected a delivery for the handler in ${execution.worker}, but the log has none`);
      const reading = new Reading(delivery);
      lastJobKey = execution.jobKey;
      for (const moment of execution.moments) {
        if (moment.kind !== 'passes') {
          reading.follow(moment);
          continue;
        }
        const { patch, stage, answer } = moment;
        const isNew = answer !== undefined && reading.answer(patch);
        if (stage === 'asked' && answer !== isNew) problems.push(`the patch ${patchId(patch)} answers ${answer} in ${execution.worker}`);
        if (patch.oldStage === 0) ways.set(patchId(patch), isNew);
      }
    }
    // A release that does not fit may have passed last.
    const entries = history.entriesOf(lastJobKey);
    const takes = (patch: Patch): boolean | undefined =>
      markerOf(entries, patch) ? markerOf(entries, patch)?.value !== OLD_WAY : ways.get(patchId(patch));
    return { problems, applied: patches.filter(takes).map(patchId) };
  }

  #history(): History {
    return new History(this.#records, new Set(this.executions.map(({ jobKey }) => jobKey)), this.tries);
  }
}
