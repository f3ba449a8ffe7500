/** Groups the alerts that wait for the next post. */
import { commonMessage, errorPattern } from '../../../core/protocol/error-pattern.ts';
import { type Alert, alertText, sourceOf } from './alert-text.ts';

/** Groups that wait. Further ones are only counted. */
const GROUPS_MAX = 200;
/** Leaves room for others beside a process whose errors all differ. */
const GROUPS_OF_SOURCE_MAX = 40;
/** Characters of an error that decide about its group. */
const ERROR_LENGTH_MAX = 1_000;

export class AlertQueue {
  readonly #groups = new Map<string, Alert>();
  #uncounted = 0;

  get isEmpty(): boolean {
    return this.#groups.size === 0 && this.#uncounted === 0;
  }

  /** Adds an alert to its group. Incidents are grouped as on the web page: by process, element, error type and the message's pattern. */
  add(alert: Alert, errorType = ''): void {
    const error = (alert.error ?? '').slice(0, ERROR_LENGTH_MAX);
    const pattern = errorPattern(error);
    const key = sourceOf(alert) + JSON.stringify([alert.elementId, errorType, pattern]);
    const known = this.#groups.get(key);
    if (known === undefined && !this.#hasRoom(alert)) this.#uncounted++;
    else if (known === undefined || alert.kind === 'no-worker') this.#groups.set(key, { ...alert, error });
    else this.#groups.set(key, { ...known, count: known.count + alert.count, error: commonMessage(known.error ?? '', error) });
  }

  #hasRoom(alert: Alert): boolean {
    const source = sourceOf(alert);
    return this.#groups.size < GROUPS_MAX && [...this.#groups.keys()].filter((key) => key.startsWith(source)).length < GROUPS_OF_SOURCE_MAX;
  }

  /** Returns the text of all that waits. `sent` removes it, and leaves what has been added since. */
  peek(): { readonly text: string; sent(): void } {
    const [groups, uncounted] = [[...this.#groups], this.#uncounted];
    return {
      text: alertText([...this.#groups.values()], uncounted),
      sent: () => {
        this.#uncounted -= uncounted;
        for (const [key, { count }] of groups) {
          const present = this.#groups.get(key);
          if (present === undefined || present.kind === 'no-worker' || present.count <= count) this.#groups.delete(key);
          else this.#groups.set(key, { ...present, count: present.count - count });
        }
      },
    };
  }
}
