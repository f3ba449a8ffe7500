/**
 * Follows the server-sent events of the run (an enqueued job) that the page shows: its state, progress and output. Without that stream, the
 * page has only the history, the database that answers queries with some delay.
 */
import { signal } from '@preact/signals';
import { useEffect, useMemo } from 'preact/hooks';
import { changes, followsRun, isAtRest, REFRESH_MS } from '../connection.ts';
import { jsonWithAllDigits, longNumbersIn, parseWithAllDigits } from '../long-numbers.ts';
import type { Reported } from '../views/instance-row-details.tsx';
import { NO_OUTPUT, type Piece, withPieces } from './latest-output.ts';
import type { Run, RunState } from './selection.ts';

/** Output that arrives within this time is drawn together, ms. */
const DRAW_MS = 40;

type RunEvent = { readonly name: string } & (
  | { readonly kind: 'state'; readonly data: { readonly hasEnded: boolean } }
  | { readonly kind: 'progress'; readonly data: Partial<Reported> }
  | { readonly kind: 'discard'; readonly part: number }
  | ({ readonly kind: 'output'; readonly data: Readonly<Record<string, unknown>> } & Pick<Piece, 'step' | 'execution' | 'part'>)
);

export class LiveRun {
  readonly output = signal(NO_OUTPUT);
  readonly progress = signal<Reported | undefined>(undefined);
  readonly #state = signal<RunState | undefined>(undefined);
  readonly #hasEnded = signal(false);
  readonly #isConnected = signal(false);
  readonly #key: string;
  #source: EventSource | undefined;
  #cursor = '';
  #arrived: Piece[] = [];

  constructor(key: string) {
    this.#key = key;
  }

  /** The state from the event stream; undefined while the stream is disconnected, because it may be out of date. */
  get state(): RunState | undefined {
    return this.#isConnected.value || this.#hasEnded.value ? this.#state.value : undefined;
  }

  /** Starts to follow the run. Returns a function that stops it. */
  start(): () => void {
    // A hidden tab closes its connection, and later resumes after the last event that it has received.
    const adjust = (): void => (document.hidden ? this.#close() : this.#open());
    const timer = setInterval(adjust, REFRESH_MS);
    document.addEventListener('visibilitychange', adjust);
    adjust();
    return () => {
      clearInterval(timer);
      document.removeEventListener('visibilitychange', adjust);
      this.#close();
    };
  }

  #open(): void {
    if (this.#source !== undefined || this.#hasEnded.peek()) return;
    const source = new EventSource(`/millrace/v1/runs/events?${new URLSearchParams({ key: this.#key, after: this.#cursor || 'tail' })}`);
    this.#source = source;
    source.onopen = () => {
      this.#isConnected.value = followsRun.value = true;
    };
    source.onmessage = (message: MessageEvent<string>) => this.#take(message);
    source.onerror = () => {
      this.#isConnected.value = false;
      if (source.readyState !== EventSource.CLOSED) return;
      // A browser does not tell why it was refused, and the reason may be the cursor.
      this.#cursor = '';
      this.#close();
    };
  }

  #close(): void {
    this.#source?.close();
    this.#source = undefined;
    this.#isConnected.value = followsRun.value = false;
  }

  #take({ data: json, lastEventId }: MessageEvent<string>): void {
    if (this.#cursor === '') [this.#arrived, this.output.value] = [[], NO_OUTPUT];
    this.#cursor = lastEventId;
    const event = parseWithAllDigits(json) as RunEvent;
    if (event.kind === 'progress') this.progress.value = { done: null, of: null, message: null, ...event.data };
    else if (event.kind === 'state') {
      this.#state.value = event.name.toUpperCase() as RunState;
      this.#hasEnded.value = event.data.hasEnded;
      if (event.data.hasEnded) this.#close();
      changes.value++;
    } else if (event.kind === 'discard') this.#draw([event.part]);
    else if (event.kind === 'output') {
      const { name, data, step, execution, part } = event;
      const isText = typeof data['text'] === 'string' && Object.keys(data).length === 1;
      const text = isText ? String(data['text']) : jsonWithAllDigits(data, longNumbersIn(json));
      if (this.#arrived.push({ name, step, execution, part, text, isText }) === 1) setTimeout(() => this.#draw(), DRAW_MS);
    }
  }

  #draw(discarded?: readonly number[]): void {
    this.output.value = withPieces(this.output.peek(), this.#arrived.splice(0), discarded);
  }
}

/** `run` is from the history. */
export function useLiveRun(run: Run): LiveRun {
  const live = useMemo(() => new LiveRun(run.processInstanceKey), [run.processInstanceKey]);
  useEffect(() => live.start(), [live]);
  // The view may stop polling if the history has caught up with the stream. Not while the handler runs: its steps and log lines cause no
  // events.
  const isQuiet = live.state === run.state && run.state !== 'RUNNING';
  useEffect(() => {
    isAtRest.value = isQuiet;
    return () => {
      isAtRest.value = false;
    };
  }, [isQuiet]);
  return live;
}
