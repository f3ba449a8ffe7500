/** Wraps the calls of `client.runs` that return an input or a result. A retry copies the envelopes inside the broker. */
import type { Runs } from '@millrace/client';
import type { Session } from './session.ts';

export function runsOf(runs: Runs, open: () => Session): Runs {
  /** A run of a deleted subject can still be canceled: only reading its data throws. */
  const decoded = async <R extends { readonly input?: unknown; readonly result?: unknown } | undefined>(run: R): Promise<R> => {
    if (run === undefined) return run;
    const copy = { ...run };
    for (const name of ['input', 'result'] as const) {
      try {
        if (run[name] !== undefined) Object.assign(copy, { [name]: await open().open(run[name] as object) });
      } catch (error) {
        Object.defineProperty(copy, name, {
          get(): never {
            throw error;
          },
        });
      }
    }
    return copy;
  };
  return {
    ...runs,
    get: async (ref, options) => decoded(await runs.get(ref, options)),
    async *list(filter, options) {
      for await (const run of runs.list(filter, options)) yield await decoded(run);
    },
    cancel: async (ref, options) => decoded(await runs.cancel(ref, options)),
    retry: async (ref, options) => decoded(await runs.retry(ref, options)),
  };
}
