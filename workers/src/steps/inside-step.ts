/**
 * Tells whether the code that runs belongs to a step. It reads V8's asynchronous stack trace, and only while a step of the same
 * handler runs. An `AsyncLocalStorage` would slow every promise of the process down before Node 24.
 */

/** A minifier leaves the name of this method alone. */
const MARK = 'millrace.step';
/** Frames between a step and a use of the context inside it that are searched, at most. */
const FRAMES_MAX = 100;

const marked = {
  async 'millrace.step'<A>(this: void, code: (argument: A) => unknown, argument: A): Promise<unknown> {
    return await code(argument);
  },
};

/** Calls the code of a step. */
export const runAsStep: <A>(code: (argument: A) => unknown, argument: A) => Promise<unknown> = marked[MARK];

/** False also in a callback that no step awaits, such as that of a timer. */
export function isInsideStep(): boolean {
  const before: Readonly<Record<string, unknown>> = {
    stackTraceLimit: Error.stackTraceLimit,
    prepareStackTrace: Reflect.get(Error, 'prepareStackTrace'),
  };
  Reflect.set(Error, 'stackTraceLimit', FRAMES_MAX);
  Reflect.set(Error, 'prepareStackTrace', hasMark);
  try {
    const holder: { stack?: unknown } = {};
    Error.captureStackTrace(holder);
    return holder.stack === true;
  } finally {
    for (const name in before) Reflect.set(Error, name, before[name]);
  }
}

const hasMark = (_error: Error, frames: readonly NodeJS.CallSite[]): boolean => frames.some((frame) => frame.getFunctionName() === MARK);
