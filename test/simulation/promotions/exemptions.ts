/** What a forced promotion may lose or double. Each exemption is for one call in one span of time, and quotes the guide. */
import type { BreachKind, CallTime } from '../fleet/call-times.ts';

/** Milliseconds since 1970. Both spans begin at the cut. */
export interface Spans {
  readonly cutMs: number;
  /** The end of the lost seconds: the former site is dead, or refused by all. */
  readonly exposedMs: number;
  /** The end of the outage: all have the new list, and the cluster has joined again. */
  readonly rejoinedMs: number;
}

/** What the engine has done by itself has only the time of its effect. */
type Breach = Partial<CallTime> & { readonly effectMs?: number | undefined };

interface Exemption {
  /** From `docs/guide/disaster-recovery.md`. */
  readonly sentence: string;
  covers(breach: Breach, spans: Spans): boolean;
}

/** A new home begins the cycle of `tick` again, which ends within so many milliseconds. */
const CYCLE_MS_MAX = 30_000;

function wasOpenInLostSeconds({ sentMs = Infinity, answeredMs = Infinity }: Breach, { cutMs, exposedMs }: Spans): boolean {
  return sentMs <= exposedMs && answeredMs >= cutMs;
}

export const EXEMPTIONS: Readonly<Record<BreachKind, Exemption>> = {
  callLost: { sentence: 'Instances and messages of those seconds are gone', covers: wasOpenInLostSeconds },
  jobTwice: { sentence: 'Jobs of the lost seconds run again', covers: wasOpenInLostSeconds },
  messageLost: { sentence: 'Those of the lost seconds can be missing', covers: wasOpenInLostSeconds },
  messageTwice: {
    sentence: 'Those that were under way between the cut and the end of the promotion can count twice',
    covers: ({ sentMs = Infinity, effectMs = -Infinity }, { cutMs, rejoinedMs }) => sentMs <= rejoinedMs && effectMs >= cutMs,
  },
  lockTwice: {
    sentence: 'An instance that ended in the lost seconds runs again, beside one that took its business id or start key in those seconds',
    covers: ({ effectMs = Infinity }, { cutMs, exposedMs }) => effectMs >= cutMs && effectMs <= exposedMs,
  },
  timerTwice: {
    sentence: 'a timer start event can fire twice',
    covers: ({ effectMs = Infinity }, { cutMs, rejoinedMs }) => effectMs >= cutMs && effectMs <= rejoinedMs + CYCLE_MS_MAX,
  },
};
