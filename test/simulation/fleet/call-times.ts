/** When the calls of a seed were made, so that an exemption can name a call and a span of time. */
import type { Span } from '../world/world.ts';

/** Its times are milliseconds since 1970 by a right clock, as those of all periods of a fleet. */
export class CallTimes {
  readonly nowMs: () => number;
  readonly #times = new Map<string, { readonly sentMs: number; answeredMs?: number }>();

  constructor(nowMs: () => number) {
    this.nowMs = nowMs;
  }

  /** From the first attempt to the first definite answer. Without such an answer, only the first attempt. */
  of(call: string): readonly Span[] {
    const time = this.#times.get(call);
    return time === undefined ? [] : [{ fromMs: time.sentMs, untilMs: time.answeredMs ?? time.sentMs }];
  }

  sent(call: string, sentMs = this.nowMs()): void {
    if (!this.#times.has(call)) this.#times.set(call, { sentMs });
  }

  answered(call: string): void {
    const time = this.#times.get(call);
    if (time !== undefined) time.answeredMs ??= this.nowMs();
  }
}
