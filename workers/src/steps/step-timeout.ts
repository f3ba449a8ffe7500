/** Limits one try of a step. */
import type { Timing } from '../time/timing.ts';
import type { RunningStep } from './steps.ts';

export type StepCode = (step: RunningStep) => unknown;

/** After `limitMs`, the signal of the code aborts, and the try fails with a `TimeoutError`, whatever the code still returns. */
export function withTimeout(code: StepCode, limitMs: number, timing: Timing): StepCode {
  return ({ id, signal }) =>
    new Promise((resolve, reject) => {
      const own = new AbortController();
      const cancel = timing.after(limitMs, () => {
        const error = Object.assign(new Error(`The step has not ended within its timeout of ${limitMs} ms`), { name: 'TimeoutError' });
        reject(error);
        own.abort(error);
      });
      const both = AbortSignal.any([signal, own.signal]);
      both.addEventListener('abort', cancel);
      void new Promise((begin) => begin(code({ id, signal: both }))).then(resolve, reject).then(() => {
        cancel();
        both.removeEventListener('abort', cancel);
      });
    });
}
