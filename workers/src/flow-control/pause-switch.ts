/** The pause state of one job type. Polls and streams stop while it is paused, and jobs that still arrive are returned to the broker. */

/** The switch of one job type. */
export interface PauseSwitch {
  readonly paused: boolean;
  pause(): void;
  resume(): void;
  /** Returns a signal that aborts at the next pause (at once while paused) or at `stop`, and a function that removes its listener. */
  untilPaused(): { readonly signal: AbortSignal; readonly forget: () => void };
  /** Resolves when jobs are wanted, or at `stop`. */
  resumed(): Promise<void>;
  /** No jobs of this type are wanted any more. */
  stop(): void;
}

export function createPauseSwitch(): PauseSwitch {
  const listeners = new Set<() => void>();
  let paused = false;
  let stopped = false;
  const notify = () => {
    for (const listener of [...listeners]) listener();
  };
  const change = (to: boolean) => {
    if (paused === to) return;
    paused = to;
    notify();
  };
  const listen = (listener: () => void) => {
    listeners.add(listener);
    listener();
    return () => listeners.delete(listener);
  };
  return {
    get paused() {
      return paused;
    },
    pause: () => change(true),
    resume: () => change(false),
    untilPaused() {
      const end = new AbortController();
      const forget = listen(() => {
        if (paused || stopped) end.abort();
      });
      return { signal: end.signal, forget };
    },
    async resumed() {
      let forget: () => unknown = () => {};
      await new Promise<void>((resolve) => {
        forget = listen(() => {
          if (!paused || stopped) resolve();
        });
      });
      forget();
    },
    stop() {
      stopped = true;
      notify();
    },
  };
}
