/** When the calls of a seed were made, so that an exemption can name a call and a span of time. */

/** Milliseconds since 1970 by a right clock. Both ends belong to it. */
export interface Span {
  readonly fromMs: number;
  readonly untilMs: number;
}

export function instant(atMs: number): Span {
  return { fromMs: atMs, untilMs: atMs };
}

export function overlap(one: Span, other: Span): boolean {
  return one.fromMs <= other.untilMs && other.fromMs <= one.untilMs;
}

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
