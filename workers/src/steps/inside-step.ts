/** Tells whether the code that runs belongs to a step. A process whose handlers have no steps never turns the storage on. */
import { AsyncLocalStorage } from 'node:async_hooks';

export const NESTED = 'It is inside a step, whose code a replay skips. Move it out, or make the outer step a plain function';

const storage = new AsyncLocalStorage<{ run: object | undefined }>();

/** Stack traces show the name of this method, and programs may group errors by it. A minifier leaves it alone. */
const named = {
  async 'millrace.step'<A>(this: void, run: object, code: (argument: A) => unknown, argument: A): Promise<unknown> {
    const step: { run: object | undefined } = { run };
    try {
      return await storage.run(step, code, argument);
    } finally {
      // A connection that the step has opened keeps its context.
      step.run = undefined;
    }
  },
};

/** Calls the code of a step of this run of a handler. */
export const runAsStep: <A>(run: object, code: (argument: A) => unknown, argument: A) => Promise<unknown> = named['millrace.step'];

export function isInsideStep(run: object): boolean {
  return storage.getStore()?.run === run;
}
