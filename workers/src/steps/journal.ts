/** The journal of one job in hand: the entries that have settled, and the writes that add more. All attempts of a delivery share it. */
import {
  type JobCodec,
  type JournalEntry,
  type NewJournalEntry,
  parseJson,
  readJournal,
  type WriteJournalRequest,
  type WrittenJournal,
} from '@millrace/client';
import { backoffMs } from '../backoff.ts';
import { classifyError } from '../error-class.ts';
import { codecFailure, messageOf, NonRetryable } from '../errors.ts';
import { asGatewayError, type JobGateway, type RawJob } from '../gateway.ts';
import type { JobStreamChannel } from '../job-stream-channel.ts';
import type { Lease } from '../lease.ts';
import type { Logger } from '../log.ts';
import { pause, type Timing } from '../timing.ts';

export const JOURNAL_HEADER = 'millrace:journal';

/** Longest that one try of a write may take, in milliseconds. */
const WRITE_MS_MAX = 10_000;
/** Most characters of the values in one request, unless it has only one entry. Each has up to 3 bytes, and a gateway takes 4 MiB. */
const PART_LENGTH_MAX = 1_000_000;
/** How long the worker tries to wake a job that it has parked too early, in milliseconds. */
const RESUME_MS_MAX = 600_000;
/** The broker accepts no longer park delay, in milliseconds. */
const PARK_DELAY_MS_MAX = 3_600_000;
/** Added to twice the time for which a handler was idle, in milliseconds. */
const PARK_MARGIN_MS = 100;
/** After UNIMPLEMENTED, steps are refused for so long without running, in milliseconds. Then the broker may have been upgraded. */
const UNSUPPORTED_MS = 60_000;

const NO_JOURNAL =
  'Expected a broker that keeps journals for durable steps, but this one has none. Use a Millrace broker at feature level 3 or ' +
  "higher ('millrace admin finalize' raises it), or take ctx.step, ctx.sleep, ctx.waitFor and ctx.call out of the handler";

/** When each gateway last answered UNIMPLEMENTED. */
const unsupportedAtMs = new WeakMap<object, number>();

export function idOf({ kind, name, occurrence }: Pick<JournalEntry, 'kind' | 'name' | 'occurrence'>): string {
  return `${kind}:${occurrence}:${name}`;
}

export interface JournalParts {
  readonly job: Pick<RawJob, 'key' | 'type'>;
  readonly gateway: Pick<JobGateway, 'writeJournal'>;
  readonly channel?: Pick<JobStreamChannel, 'writeJournal'>;
  readonly lease: Pick<Lease, 'token' | 'lost' | 'deadline' | 'refused' | 'expire' | 'stop'>;
  readonly timing: Timing;
  readonly log: Logger;
  readonly codec?: JobCodec | undefined;
  /** Aborted when no call is repeated any more. */
  readonly stop: AbortSignal;
  /** Returns a promise while checkpoints, progress or log lines are being written. */
  flush(): Promise<unknown> | undefined;
}

/** Whether a job has come with a journal. */
export function hasJournal(headersJson: string): boolean {
  return headersJson.includes(JOURNAL_HEADER);
}

export class Journal {
  readonly #parts: JournalParts;
  readonly #positions = new Map<string, number>();
  #isClosed = false;
  #parkedWith: string | undefined;
  /** In the order in which they have settled. */
  readonly settled: JournalEntry[] = [];
  /** How long the handler must have been idle before the job is parked, in milliseconds. */
  parkDelayMs = 0;
  /** When the next open sleep or time-out is due, by the last answer. */
  nextDueAtMs = Number.POSITIVE_INFINITY;
  /** The write under way. It never rejects. */
  writing: Promise<void> | undefined;
  /** Resolves when the codec has read the entries of the last delivery. It never rejects. */
  reading: Promise<void> | undefined;
  /** Why no step can be written; the job gets an incident. */
  refusal: Error | undefined;
  /** A run has given the job back, because a replay would go another way than it has. */
  needsReplay = false;
  /** Tells the latest run of the handler that entries have settled, or that a write has ended. */
  onChange: () => void = () => {};

  constructor(parts: JournalParts, headersJson: string) {
    this.#parts = parts;
    const { gateway, lease, timing } = parts;
    const isUnsupported = timing.now() - (unsupportedAtMs.get(gateway) ?? Number.NEGATIVE_INFINITY) < UNSUPPORTED_MS;
    if (lease.token === undefined || gateway.writeJournal === undefined || isUnsupported) this.refusal = new NonRetryable(NO_JOURNAL);
    else this.merge(headersJson);
  }

  /** The lease has ended, and the broker offers the job again when an entry settles. */
  get isParked(): boolean {
    return this.#parkedWith !== undefined;
  }

  /** Nothing is written any more. */
  get isClosed(): boolean {
    return this.#isClosed || this.#parts.stop.aborted;
  }

  /** Undefined for an entry that has not settled. */
  positionOf(id: string): number | undefined {
    return this.#positions.get(id);
  }

  /** Takes over what the headers of a delivery know. */
  merge(headersJson: string): void {
    if (!hasJournal(headersJson)) return;
    try {
      const header = (parseJson(headersJson) as Readonly<Record<string, string | undefined>>)[JOURNAL_HEADER];
      const { settled, parkDelayMs } = readJournal(header ?? '');
      this.parkDelayMs = Math.max(this.parkDelayMs, parkDelayMs);
      if (this.#parts.codec) this.reading = this.#decodeAndAdd(settled, this.#parts.codec).then(() => this.onChange());
      else for (const entry of settled) this.#add(entry);
    } catch (error) {
      this.refusal ??= new NonRetryable(`Expected a journal in the header ${JOURNAL_HEADER}, but it cannot be read: ${messageOf(error)}`);
    }
    this.onChange();
  }

  /** Begins a write. The caller waits until none is under way. */
  write(entries: readonly NewJournalEntry[], park: boolean): void {
    this.writing = this.#write(entries, park).then(() => {
      this.writing = undefined;
      this.onChange();
    });
  }

  /** The job has its outcome, so no write is repeated. */
  close(): void {
    this.#isClosed = true;
  }

  /** Wakes the parked job, because its handler has gone on after `idleMs` milliseconds. Never rejects. */
  async resume(idleMs: number): Promise<void> {
    const { job, timing, log, stop } = this.#parts;
    const parkDelayMs = Math.min(PARK_DELAY_MS_MAX, Math.ceil(2 * idleMs) + PARK_MARGIN_MS);
    const fields = { type: job.type, jobKey: job.key, parkDelayMs };
    const problem = 'It awaited something that is no step while a sleep, wait or call was open. Put that into ctx.step';
    log.warn('handler went on after its job was parked', { code: 'worker-parked-early', ...fields, problem });
    const request = { jobKey: job.key, leaseToken: this.#parkedWith ?? '', known: this.settled.length, resumeWithParkDelayMs: parkDelayMs };
    const endMs = timing.now() + RESUME_MS_MAX;
    for (let tries = 0; ; tries += 1) {
      try {
        return void (await this.#call(request, WRITE_MS_MAX));
      } catch (error) {
        const errorClass = classOf(error);
        if (errorClass === 'gone') return;
        if (errorClass === 'refused' || stop.aborted || timing.now() >= endMs)
          return log.error('parked job not resumed', { code: 'worker-resume-failed', ...fields, error: messageOf(error) });
      }
      await this.#backOff(tries, endMs);
    }
  }

  #add(entry: JournalEntry): void {
    const id = idOf(entry);
    if (!this.#positions.has(id)) this.#positions.set(id, this.settled.push(entry) - 1);
  }

  /** A handler must find its values ready: a wait between two entries would change the winner of a race. Never rejects. */
  async #decodeAndAdd(entries: readonly JournalEntry[], codec: JobCodec): Promise<void> {
    try {
      const decoded: JournalEntry[] = [];
      for (const entry of entries) if (!this.#positions.has(idOf(entry))) decoded.push(await codec.decodeEntry(entry));
      for (const entry of decoded) this.#add(entry);
      codec.continueJournal?.();
    } catch (error) {
      this.refusal ??= codecFailure(codec, error);
    }
  }

  async #encode(entries: readonly NewJournalEntry[], codec: JobCodec): Promise<NewJournalEntry[] | undefined> {
    try {
      return await (codec.encodeEntries?.(entries) ?? Promise.all(entries.map((entry) => codec.encodeEntry(entry))));
    } catch (error) {
      return void (this.refusal ??= codecFailure(codec, error));
    }
  }

  async #write(plain: readonly NewJournalEntry[], park: boolean): Promise<void> {
    const { job, lease, timing, codec, channel } = this.#parts;
    // Entries that a duplicate brings meanwhile were not known when the handler decided to park.
    const known = this.settled.length;
    let entries = codec ? await this.#encode(plain, codec) : plain;
    if (entries === undefined) return;
    // A parked job takes no checkpoints.
    if (park) await this.#parts.flush();
    for (let tries = 0; !this.isClosed; ) {
      const nowMs = timing.now();
      lease.expire(nowMs);
      if (lease.lost && lease.lost.why !== 'closing') return;
      const leaseToken = lease.token ?? '';
      const part = firstPartOf(entries);
      const request = { jobKey: job.key, leaseToken, known, entries: part, park: park && part === entries };
      try {
        const limitMs = Math.min(WRITE_MS_MAX, lease.deadline() - nowMs);
        // A repeat is a call of its own: the stream may be the reason for it.
        const streamed = tries === 0 ? channel?.writeJournal(request, { deadlineMs: Math.max(1, limitMs) }) : undefined;
        const written = (streamed && (await streamed)) ?? (await this.#call(request, limitMs));
        // The answer to the last part has all that has settled beyond `known`.
        if (part !== entries) {
          entries = entries.slice(part.length);
          continue;
        }
        if (!codec) return this.#accept(written, leaseToken);
        if (written.settled.length > 0) await this.#decodeAndAdd(written.settled, codec);
        return this.#accept({ ...written, settled: [] }, leaseToken);
      } catch (error) {
        const errorClass = classOf(error);
        if (this.isClosed) return;
        if (errorClass === 'refused') return this.#refuse(error);
        // If the job has come again meanwhile, the next try has its new token.
        if (errorClass === 'gone') lease.refused(leaseToken);
        else await this.#backOff(tries, lease.deadline());
        tries += 1;
      }
    }
  }

  #call(request: WriteJournalRequest, limitMs: number): Promise<WrittenJournal> {
    const { gateway } = this.#parts;
    // A signal would cost each call more than its encoding. Nobody waits for a write when the worker has stopped.
    return (gateway as Required<typeof gateway>).writeJournal(request, { deadlineMs: Math.max(1, limitMs) });
  }

  #backOff(tries: number, endMs: number): Promise<void> {
    const { timing, stop } = this.#parts;
    const waitMs = backoffMs(tries, () => timing.random());
    return pause(timing, Math.min(waitMs, endMs - timing.now()), stop);
  }

  #accept({ settled, parked, nextDueInMs }: WrittenJournal, leaseToken: string): void {
    const { lease, timing } = this.#parts;
    for (const entry of settled) this.#add(entry);
    this.nextDueAtMs = nextDueInMs === undefined ? Number.POSITIVE_INFINITY : timing.now() + nextDueInMs;
    // The job may have woken and come again before this answer.
    if (!parked || lease.token !== leaseToken) return;
    this.#parkedWith = leaseToken;
    lease.stop();
  }

  #refuse(error: unknown): void {
    const { gateway, timing } = this.#parts;
    const isUnsupported = asGatewayError(error).status === 'UNIMPLEMENTED';
    if (isUnsupported) unsupportedAtMs.set(gateway, timing.now());
    this.refusal = new NonRetryable(isUnsupported ? NO_JOURNAL : `The broker refused to write the journal: ${messageOf(error)}`);
  }
}

/** The entries of the next request: the same array if they all fit. */
function firstPartOf(entries: readonly NewJournalEntry[]): readonly NewJournalEntry[] {
  let length = 0;
  const end = entries.findIndex((entry, at) => {
    length += (entry.kind === 'call' ? entry.variables : entry.kind === 'step' ? entry.value : undefined)?.length ?? 0;
    return at > 0 && length > PART_LENGTH_MAX;
  });
  return end < 0 ? entries : entries.slice(0, end);
}

function classOf(error: unknown): ReturnType<typeof classifyError> {
  const { status, message, cause } = asGatewayError(error);
  return classifyError(status, message, cause);
}
