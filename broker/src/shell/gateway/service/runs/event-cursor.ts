/**
 * The cursor of a reader that follows one run (an enqueued job). The reader gets events for the run's numbered output items, its progress
 * and its state. The cursor has the number of the last output and *stamps* of the state and progress last sent, so a page from the
 * partition can be turned into just the new events, also after a reconnection.
 */
import { type RunEvent, RunEventKind } from '@millrace/proto/v1/runs';
import { status } from '../../../../core/protocol/status.ts';
import { isDiscard, stampOf } from '../../../../core/protocol/values/run-output.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';
import type { KeyedPage } from './run-output.ts';

const FORM = /^(\d{1,18})\.(\d{1,15})\.(\d[oe]|)\.([0-9a-z]{1,7})$/;
/** In place of a cursor: the reader accepts that early output is gone, and begins with what is still kept. */
const TAIL = 'tail';
/** The progress stamp of a run that has reported none. */
const NO_PROGRESS = '0';

const TOO_OLD = refuse(
  status.OUT_OF_RANGE,
  "Expected the output behind the cursor, but it is not kept any more, or is of an earlier run: read again without 'after'",
);
const CUT = refuse(
  status.OUT_OF_RANGE,
  `Expected all output of the run, but it has expired, or its beginning is not kept any more: read what is left with '${TAIL}' as 'after'`,
);

export class EventCursor {
  /** The key of the run at its first output, or before that any of its keys. 0: the reader has nothing. */
  key = 0n;
  /** The number of the last output. */
  after = 0;
  #state = '';
  #progress = NO_PROGRESS;
  #wantsTail = false;

  static parse(text: string): EventCursor | Refusal {
    const cursor = new EventCursor();
    cursor.#wantsTail = text === TAIL;
    if (text === '' || cursor.#wantsTail) return cursor;
    const [, key, after, state = '', progress = ''] = FORM.exec(text) ?? [];
    if (key === undefined) return refuse(status.INVALID_ARGUMENT, "Expected the cursor of an event in 'after', but got another text");
    [cursor.key, cursor.after, cursor.#state, cursor.#progress] = [BigInt(key), Number(after), state, progress];
    return cursor;
  }

  get text(): string {
    if (this.key === 0n) return this.#wantsTail ? TAIL : '';
    return `${this.key}.${this.after}.${this.#state}.${this.#progress}`;
  }

  /** The reader has the last event of its run. */
  get isAtEnd(): boolean {
    return this.#state.endsWith('e');
  }

  /** Returns the events that the page has beyond the cursor, and moves the cursor past them. */
  advance(page: KeyedPage): RunEvent[] | Refusal {
    const isOther = this.after > 0 && (page.origin !== this.key || page.last < this.after);
    // A reader that has begun before the first output must not miss any either.
    if (isOther || (this.key !== 0n && page.first > this.after + 1)) return TOO_OLD;
    if (this.key === 0n && page.first > 1 && !this.#wantsTail) return CUT;
    [this.key, this.after] = [page.origin || page.key, page.items.length === 0 ? this.after : page.first - 1];
    const [state = '', progress = ''] = stampOf(page).split('.');
    const events: RunEvent[] = [];
    const add = (event: Omit<RunEvent, 'cursor'>): void => void events.push({ ...event, cursor: this.text });
    const addState = (): void => {
      if (state === this.#state) return;
      this.#state = state;
      add({ kind: RunEventKind.RUN_EVENT_KIND_STATE, name: page.state.toLowerCase(), data: `{"hasEnded":${page.hasEnded}}` });
    };
    // A run emits output while it is running, so that state is sent before the output, and all other states after it.
    if (page.state === 'RUNNING') addState();
    for (const item of page.items) {
      const { name, data, step, execution, part } = item;
      this.after++;
      if (isDiscard(item)) add({ kind: RunEventKind.RUN_EVENT_KIND_DISCARD, name: 'discard', data: '{}', part });
      else add({ kind: RunEventKind.RUN_EVENT_KIND_OUTPUT, name, data, step: step || undefined, execution, part: part || undefined });
    }
    if (this.after < page.last) return events;
    if (progress !== this.#progress && progress !== NO_PROGRESS) {
      const { done, total, message } = page.progress;
      const data = JSON.stringify({ done, of: total || undefined, message: message || undefined });
      this.#progress = progress;
      add({ kind: RunEventKind.RUN_EVENT_KIND_PROGRESS, name: 'progress', data });
    }
    addState();
    return events;
  }
}
