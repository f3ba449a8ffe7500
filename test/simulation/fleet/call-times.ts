/** When the calls of a seed were made, so that an exemption can name a call and a span of time. */

/** Milliseconds since 1970. */
export interface CallTime {
  /** Of the first attempt. */
  readonly sentMs: number;
  /** Of the first definite answer. */
  answeredMs?: number;
}

export type BreachKind = 'callLost' | 'jobTwice' | 'messageLost' | 'messageTwice' | 'lockTwice' | 'timerTwice';

/**
 * Whether a broken promise is one that the docs give up. `call`: its name in {@link CallTimes}, or what the engine did by itself.
 * `effectMs`: when it had its effect again.
 */
export type Excuses = (kind: BreachKind, call: string, effectMs?: number) => boolean;

export class CallTimes {
  readonly nowMs: () => number;
  readonly #times = new Map<string, CallTime>();

  constructor(nowMs: () => number) {
    this.nowMs = nowMs;
  }

  of(call: string): CallTime | undefined {
    return this.#times.get(call);
  }

  sent(call: string, sentMs = this.nowMs()): void {
    if (!this.#times.has(call)) this.#times.set(call, { sentMs });
  }

  answered(call: string): void {
    const time = this.#times.get(call);
    if (time !== undefined) time.answeredMs ??= this.nowMs();
  }
}
