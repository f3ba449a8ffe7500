/**
 * Applies the payload codec to `client.runs`: the calls that return the input or result of a run (an enqueued job) decrypt and load it. A
 * retry needs no encoding here, because the broker copies the run's encoded input.
 */
import type { Runs } from '@millrace/client';
import { MEMBER } from './envelope.ts';
import type { Session } from './session.ts';

/** Decodes an input or a result. A result may also be absent, or be a single value, which is decoded as a variable named `value`. */
export async function opened(given: unknown, session: Session): Promise<unknown> {
  if (typeof given !== 'object' || given === null) return given;
  if (!Array.isArray(given) && !(MEMBER in given)) return session.open(given);
  return ((await session.open({ value: given })) as { readonly value: unknown }).value;
}

async function openedEach(outputs: unknown, session: Session): Promise<unknown> {
  const entries = Object.entries(outputs as Readonly<Record<string, object>>);
  return Object.fromEntries(await Promise.all(entries.map(async ([name, data]) => [name, await session.open(data)])));
}

export function runsOf(runs: Runs, open: () => Session): Runs {
  /** If a run's encryption key was deleted, the run can still be canceled: only reading its data throws. */
  const decoded = async <R extends { readonly input?: unknown; readonly result?: unknown; readonly outputs?: unknown } | undefined>(
    run: R,
  ): Promise<R> => {
    if (run === undefined) return run;
    const copy = { ...run };
    for (const name of ['input', 'result', 'outputs'] as const) {
      try {
        if (run[name] !== undefined) Object.assign(copy, { [name]: await (name === 'outputs' ? openedEach : opened)(run[name], open()) });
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
    async *events(ref, options) {
      for await (const event of runs.events(ref, options)) yield { ...event, data: await open().open(event.data) };
    },
    cancel: async (ref, options) => decoded(await runs.cancel(ref, options)),
    retry: async (ref, options) => decoded(await runs.retry(ref, options)),
  };
}
