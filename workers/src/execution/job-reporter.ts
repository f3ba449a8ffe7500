/**
 * Buffers the progress reports (`ctx.report`) and log lines (`ctx.log`) of one job, and sends them to the broker about once a second. The
 * job's outcome waits until they are flushed, but a failure to send them never fails the job. See docs/reference/worker-protocol.md,
 * "Progress and logs".
 */

import type { JobCodec, ReportProgressRequest } from '@millrace/client';
import { isCredential, REDACTED, withoutCredentials } from '@millrace/client/internal';
import { type JobGateway, type RawJob, statusOf } from '../connection/gateway.ts';
import type { JobStreamChannel } from '../connection/job-stream-channel.ts';
import type { ProgressReport } from '../job/context.ts';
import { failureOf, isError, messageOf } from '../job/errors.ts';
import type { LogFields, Logger } from '../telemetry/log.ts';
import { type Cancel, pause, type Timing } from '../time/timing.ts';
import type { Lease } from './lease.ts';

/** The minimum time between two sends of the buffer, in milliseconds. A flush does not wait for it. */
const INTERVAL_MS = 1_000;
/** Longest time of a call, in milliseconds. */
const CALL_MS_MAX = 10_000;
/** Longest time for which an outcome waits for the reports before it, in milliseconds. */
const FLUSH_MS_MAX = 30_000;
/** The pause before a call is repeated while an outcome waits, in milliseconds. */
const REPEAT_MS = 250;
/** The most lines in the buffer (the broker's history keeps no more for a job), and in one call. */
const LINES_MAX = { waiting: 1_000, perCall: 100 };
/** Statuses that mean the broker is unreachable. A flush retries after them, because the outcome could not be sent either. */
const OUTAGES: ReadonlySet<string | undefined> = new Set(['UNAVAILABLE', 'DEADLINE_EXCEEDED']);
/** The broker keeps this many UTF-16 units of a message. One more is sent, so that the broker sees and marks the truncation. */
const TEXT_LENGTH_MAX = 1_000;
/** The plaintext limit of an encrypted message, in bytes, so that its encoded form fits {@link TEXT_LENGTH_MAX}. */
const SEALED_BYTES_MAX = 400;

export type LogLevel = NonNullable<ReportProgressRequest['lines']>[number]['level'];

interface Line {
  readonly level: LogLevel;
  readonly message: string;
  readonly atMs: number;
}

interface ReporterParts {
  readonly jobKey: RawJob['key'];
  readonly gateway: Pick<JobGateway, 'reportProgress'>;
  readonly channel?: Pick<JobStreamChannel, 'reportProgress'> | undefined;
  readonly lease: Pick<Lease, 'token'>;
  readonly timing: Timing;
  readonly log: Logger;
  readonly codec?: JobCodec | undefined;
  /** Cancels the call that is under way. */
  readonly stop: AbortSignal;
}

/** No method throws or rejects. */
export class JobReporter {
  readonly #parts: ReporterParts;
  #progress: ProgressReport | undefined;
  readonly #lines: Line[] = [];
  /** `#first` is the index of the first buffered line. The broker has confirmed `#confirmed` lines; those in between were dropped. */
  #first = 0;
  #confirmed = 0;
  /** The gRPC status of the last call, if it failed. */
  #failure: string | undefined;
  #cancelTimer: Cancel | undefined;
  #sending: Promise<void> | undefined;
  #isUnsupported = false;
  #hasWarned = false;

  constructor(parts: ReporterParts) {
    this.#parts = parts;
  }

  report(progress: ProgressReport): void {
    const { done, of, message } = inWholeNumbers({ ...progress });
    if ([done, of ?? 0].every((count) => Number.isSafeInteger(count) && count >= 0)) {
      this.#progress = { done, of, message: message === undefined ? undefined : this.#sendable(textOf(message)) };
      return this.#plan();
    }
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    const fields = { code: 'worker-report-ignored', jobKey: this.#parts.jobKey, done, of };
    this.#parts.log.warn("progress ignored: 'done' and 'of' must be whole numbers from 0", fields);
  }

  addLine(level: LogLevel, message: string, fields: LogFields | undefined): void {
    const { codec, timing } = this.#parts;
    if (this.#lines.push({ level, message: this.#sendable(lineOf(message, fields, codec)), atMs: timing.now() }) > LINES_MAX.waiting)
      this.#forgetUntil(this.#first + 1);
    this.#plan();
  }

  /** Sends the rest of the buffer. Returns undefined if there is nothing to wait for, else a promise that resolves within 30 s. */
  flush(): Promise<void> | undefined {
    if (!this.#sending && !this.#hasNews()) return undefined;
    return new Promise((resolve) => {
      const late = new AbortController();
      const cancel = this.#parts.timing.after(FLUSH_MS_MAX, () => resolve(late.abort()));
      void this.#sendRest(late.signal).then(cancel).then(resolve);
    });
  }

  async #sendRest(late: AbortSignal): Promise<void> {
    const { timing, stop } = this.#parts;
    await this.#sending;
    await this.#send();
    while (OUTAGES.has(this.#failure) && this.#hasNews() && !late.aborted) {
      await pause(timing, REPEAT_MS, stop);
      await this.#send();
    }
    if (this.#failure === undefined) return;
    this.#progress = undefined;
    this.#forgetUntil(this.#first + this.#lines.length);
  }

  #forgetUntil(count: number): void {
    this.#first += this.#lines.splice(0, count - this.#first).length;
  }

  #sendable(text: string): string {
    const { codec } = this.#parts;
    const rest = withoutCredentials(codec?.redact(text) ?? text).slice(0, TEXT_LENGTH_MAX + 1);
    return codec?.sealText?.(rest, SEALED_BYTES_MAX) ?? rest;
  }

  #hasNews(): boolean {
    return !this.#isUnsupported && !this.#parts.stop.aborted && (this.#progress !== undefined || this.#lines.length > 0);
  }

  /** Schedules the next send. Even the first one is delayed, so a short job makes only one call: the flush before its outcome. */
  #plan(): void {
    if (!this.#sending && this.#hasNews()) this.#cancelTimer ??= this.#parts.timing.after(INTERVAL_MS, () => void this.#send());
  }

  #send(): Promise<void> | undefined {
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    if (this.#sending || !this.#hasNews()) return this.#sending;
    this.#sending = this.#round().then(() => {
      this.#sending = undefined;
      this.#plan();
    });
    return this.#sending;
  }

  async #round(): Promise<void> {
    const end = this.#first + this.#lines.length;
    do await this.#call();
    while (this.#failure === undefined && this.#first < end);
  }

  /** Sends one chunk. Lines stay buffered after a transient failure; the offset lets the broker skip lines that it already has. */
  async #call(): Promise<void> {
    const { jobKey, gateway, channel, lease, log, stop, timing } = this.#parts;
    const [progress, offset, nowMs] = [this.#progress, this.#confirmed, timing.now()];
    const lines = this.#lines.slice(0, LINES_MAX.perCall).map(({ atMs, ...line }) => ({ ...line, ageMs: Math.round(nowMs - atMs) }));
    const request = { jobKey, leaseToken: lease.token ?? '', progress, lines, droppedLines: this.#first - offset, offset };
    const end = this.#first + lines.length;
    try {
      const limits = { deadlineMs: CALL_MS_MAX, signal: stop };
      await (channel?.reportProgress(request, limits) ?? gateway.reportProgress?.(request, limits));
      [this.#confirmed, this.#failure] = [end, undefined];
    } catch (error) {
      this.#failure = statusOf(error) ?? 'UNKNOWN';
      this.#isUnsupported = this.#failure === 'UNIMPLEMENTED';
      log.debug('progress and log lines not sent', { jobKey, error: messageOf(error) });
      if (OUTAGES.has(this.#failure) || this.#failure === 'RESOURCE_EXHAUSTED') return;
    }
    if (this.#progress === progress) this.#progress = undefined;
    this.#forgetUntil(end);
  }
}

/** The broker stores whole numbers, so a fraction of a known total becomes a percentage. */
function inWholeNumbers(progress: ProgressReport): ProgressReport {
  const { done, of = 0 } = progress;
  const isFraction = [done, of].every(Number.isFinite) && ![done, of].every(Number.isInteger) && done >= 0 && of > 0;
  return isFraction ? { ...progress, done: Math.round((100 * done) / of), of: 100 } : progress;
}

/** The same logger, which also gives its lines from `info` on to `onLine`. */
export function withCopies(logger: Logger, onLine: JobReporter['addLine']): Logger {
  const copying =
    (name: keyof Logger, level: LogLevel): Logger['info'] =>
    (message, fields) => {
      logger[name](message, fields);
      onLine(level, message, fields);
    };
  return { ...logger, info: copying('info', 'INFO'), warn: copying('warn', 'WARN'), error: copying('error', 'ERROR') };
}

const fieldsOfSdk = new WeakSet<LogFields>();

/** Marks fields that the SDK has written, which need no redaction by the program's logger. */
export function sdkFields(fields: LogFields): LogFields {
  fieldsOfSdk.add(fields);
  return fields;
}

export function areSdkFields(fields: LogFields | undefined): boolean {
  return fields !== undefined && fieldsOfSdk.has(fields);
}

function lineOf(message: string, fields: LogFields | undefined, codec: JobCodec | undefined): string {
  let line = textOf(message);
  try {
    for (const name in fields)
      if (line.length <= TEXT_LENGTH_MAX && fields[name] !== undefined)
        line += ` ${name}=${codec?.isSealed?.(name) ? '<sealed>' : fieldText(name, fields[name])}`;
  } catch {
    // A getter that throws must not fail the job.
  }
  return line;
}

/** Redacts fields that look like credentials. The rules of the user's logger are unknown here, and the broker stores what it receives. */
function fieldText(name: string, value: unknown): string {
  const text = textOf(value);
  return isCredential(name, value, text) ? REDACTED : text;
}

/** The content of an object is left out: a request or a response, as in the error of an HTTP client, has credentials. */
function textOf(value: unknown): string {
  if (isError(value)) return failureOf(value);
  if (value instanceof Date) return String(value.toJSON());
  return value !== null && (typeof value === 'object' || typeof value === 'function') ? '[object]' : String(value);
}
