/**
 * Posts the queued alerts to a chat's webhook, at a limited rate. The URL is a secret, so log messages contain neither the URL nor the
 * server's response body.
 */
import type { Platform } from '../../platform/platform.ts';
import { causesOf } from '../exporters/error-text.ts';
import type { ExporterLog } from '../exporters/exporter.ts';
import type { AlertQueue } from './alert-queue.ts';

/** The first alert waits so long for others of the same cause, in milliseconds. */
const GATHER_MS = 5_000;
const POST_MS_MAX = 10_000;
/** Longest `Retry-After` that is obeyed, in milliseconds. */
const RETRY_AFTER_MS_MAX = 3_600_000;
/** A webhook of Teams posts only the cards among the attachments. */
const TEAMS_PATH = /\/triggers\/manual\/paths\/invoke\/?$/;
/** Discord reads `content`, and refuses a post without it. Google Chat refuses members that it does not know. */
const DISCORD_PATH = /^\/api(\/v\d+)?\/webhooks\/\d+\/[\w-]+\/?$/;

export interface PosterOptions {
  readonly url: string;
  /** Least time between two posts. */
  readonly everyMs: number;
  readonly queue: AlertQueue;
  readonly log: ExporterLog;
  readonly platform: Pick<Platform, 'clock' | 'timers'>;
}

export class AlertPoster {
  readonly #options: PosterOptions;
  /** On the monotonic clock. */
  #notBeforeMs = Number.NEGATIVE_INFINITY;
  /** Cancels the timer of the next post. It is set from the moment when a post is scheduled until that post has ended. */
  #cancel: (() => void) | undefined;
  #posting: Promise<void> = Promise.resolve();
  #problem: string | undefined;
  #isClosed = false;

  constructor(options: PosterOptions) {
    this.#options = options;
  }

  /** Plans a post if alerts wait. */
  wake(): void {
    const { queue, platform, everyMs } = this.#options;
    if (this.#isClosed || this.#cancel !== undefined || queue.isEmpty) return;
    const waitMs = Math.max(Math.min(GATHER_MS, everyMs), this.#notBeforeMs - platform.clock.monotonicMs());
    this.#cancel = platform.timers.schedule(waitMs, () => {
      this.#posting = this.#post().then(() => {
        this.#cancel = undefined;
        this.wake();
      });
    });
  }

  /** Posts what waits, unless the URL is failing. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#cancel?.();
    if (this.#problem !== undefined) return;
    await this.#posting;
    if (!this.#options.queue.isEmpty) await this.#post();
  }

  async #post(): Promise<void> {
    const { queue, log, platform, everyMs } = this.#options;
    const { text, sent } = queue.peek();
    const { problem, retryAfterMs = 0 } = await this.#send(text);
    this.#notBeforeMs = platform.clock.monotonicMs() + Math.max(everyMs, Math.min(retryAfterMs, RETRY_AFTER_MS_MAX));
    if (problem === undefined) sent();
    if (problem !== undefined) log.warn(`alerts cannot be posted, and wait for the next try: ${problem}. Check the option url`);
    else if (this.#problem !== undefined) log.info('alerts are posted again');
    this.#problem = problem;
  }

  async #send(text: string): Promise<{ readonly problem?: string; readonly retryAfterMs?: number }> {
    try {
      const response = await fetch(this.#options.url, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify(bodyOf(text, new URL(this.#options.url).pathname)),
        redirect: 'manual',
        signal: AbortSignal.timeout(POST_MS_MAX),
      });
      await response.body?.cancel().catch(() => undefined);
      if (response.ok) return {};
      return { problem: `the server answers ${response.status}`, retryAfterMs: Number(response.headers.get('retry-after')) * 1_000 || 0 };
    } catch (error) {
      const codes = causesOf(error).map((cause) => ('code' in cause ? cause.code : undefined));
      return { problem: codes.find((code): code is string => typeof code === 'string') ?? 'there is no answer' };
    }
  }
}

function bodyOf(text: string, path: string): object {
  if (DISCORD_PATH.test(path)) return { text, content: text };
  if (!TEAMS_PATH.test(path)) return { text };
  // A `TextRun` is not parsed as Markdown, so names and errors appear literally.
  const body = text.split('\n').map((line) => ({ type: 'RichTextBlock', inlines: [{ type: 'TextRun', text: line }] }));
  const content = { type: 'AdaptiveCard', version: '1.2', body };
  return { text, type: 'message', attachments: [{ contentType: 'application/vnd.microsoft.card.adaptive', content }] };
}
