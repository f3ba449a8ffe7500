/**
 * Tells whether the calling code runs inside a durable step (`ctx.step`), and in which one. A step's code is skipped once its result is
 * recorded, so it must not make durable operations of its own. The `AsyncLocalStorage` is enabled on first use, so handlers without steps
 * do not pay for it.
 */
import { AsyncLocalStorage } from 'node:async_hooks';

export const NESTED = 'It is inside a step, whose code a replay skips. Move it out, or make the outer step a plain function';

/** One try of a step. All its tries have the same `id`. */
export interface StepTry {
  readonly name: string;
  readonly id: string;
}

const storage = new AsyncLocalStorage<{ run: object | undefined; readonly try: StepTry }>();

/** A method gives the function a name that a minifier leaves alone. Stack traces show it, and programs may group errors by it. */
const named = {
  async 'millrace.step'<A extends Pick<StepTry, 'id'>>(
    this: void,
    run: object,
    name: string,
    code: (argument: A) => unknown,
    argument: A,
  ): Promise<unknown> {
    const step = { run: run as object | undefined, try: { name, id: argument.id } };
    try {
      return await storage.run(step, code, argument);
    } finally {
      // Callbacks of a connection that the step has opened keep this context after the step has ended. They must not count as inside it.
      step.run = undefined;
    }
  },
};

/** Calls the code of a step. `run` identifies the call of the handler that the step belongs to. */
export const runAsStep: (typeof named)['millrace.step'] = named['millrace.step'];

export function isInsideStep(run: object): boolean {
  return storage.getStore()?.run === run;
}

/** The try whose code has caused the present call. It may have ended, or belong to another job. */
export function currentTry(): StepTry | undefined {
  return storage.getStore()?.try;
}
