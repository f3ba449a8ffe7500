/** A value that is read at intervals while there is a subscriber. */
import { Observable } from 'rxjs';
import type { Cancel, Timing } from '../time/timing.ts';

/** Emits what `read` returns, at once and every `everyMs` milliseconds, until the signal aborts. */
export function sample<T>(read: () => T, everyMs: number, timing: Timing, stop: AbortSignal): Observable<T> {
  return new Observable((subscriber) => {
    let cancel: Cancel = () => {};
    const end = () => subscriber.complete();
    const tell = () => {
      subscriber.next(read());
      if (!subscriber.closed) cancel = timing.after(everyMs, tell);
    };
    stop.addEventListener('abort', end);
    tell();
    if (stop.aborted) end();
    return () => {
      cancel();
      stop.removeEventListener('abort', end);
    };
  });
}
