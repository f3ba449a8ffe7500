/** Tracks why an exporter, which sends the log's records to a target such as a database, is failing: for each partition, and since when. */
import type { Clock } from '../../platform/clock.ts';

/**
 * What has failed: opening the target (`open`), sending it a batch (`export`), or getting ahead (`progress`), which succeeds only when the
 * exported position advances or has caught up with the log.
 *
 * Success at one stage ends the trouble of that stage and of those before it, not of later ones: a target that opens and then refuses every
 * batch is failing all the time.
 */
const STAGES = ['open', 'export', 'progress'] as const;
export type Stage = (typeof STAGES)[number];

export interface Trouble {
  readonly stage: Stage;
  readonly reason: string;
  /**
   * The target must not answer queries for this partition, although it may be reachable. For example, it has the records of another
   * cluster, could not be filled from the state, or is a database with an unfit encoding.
   */
  readonly isRefusal?: boolean;
}

/** What operators see of the troubles. */
export interface Failure {
  /** Why it is failing; empty when it is not. */
  readonly reason: string;
  /** When it began to fail, in milliseconds since 1970. Undefined: it works. */
  readonly failingSinceMs: number | undefined;
  /** For how long it has failed, in milliseconds; 0 when it works. */
  readonly failingMs: number;
}

/** In the place of a partition, for trouble of the whole exporter. */
export const NO_PARTITION = 0;

export class ExportTroubles {
  readonly #clock: Clock;
  readonly #log: (level: 'info' | 'warn', message: string) => void;
  readonly #troubles = new Map<number, Trouble>();
  #since: { readonly nowMs: number; readonly monotonicMs: number } | undefined;

  constructor(clock: Clock, log: (level: 'info' | 'warn', message: string) => void) {
    this.#clock = clock;
    this.#log = log;
  }

  get failure(): Failure {
    const [first] = this.#troubles.values();
    const failingMs = this.#since === undefined ? 0 : Math.round(this.#clock.monotonicMs() - this.#since.monotonicMs);
    return { reason: first?.reason ?? '', failingSinceMs: this.#since?.nowMs, failingMs };
  }

  of(partitionId: number): Trouble | undefined {
    return this.#troubles.get(partitionId);
  }

  failed(partitionId: number, trouble: Trouble): void {
    const isKnown = [...this.#troubles.values()].some(({ reason }) => reason === trouble.reason);
    if (!isKnown) this.#log('warn', `the exporter cannot export at present: ${trouble.reason}`);
    const before = this.#troubles.get(partitionId)?.stage ?? trouble.stage;
    this.#troubles.set(partitionId, { ...trouble, stage: isAfter(before, trouble.stage) ? before : trouble.stage });
    this.#since ??= { nowMs: this.#clock.nowMs(), monotonicMs: this.#clock.monotonicMs() };
  }

  succeeded(partitionId: number, stage: Stage): void {
    const trouble = this.#troubles.get(partitionId);
    if (trouble === undefined || isAfter(trouble.stage, stage)) return;
    this.forget(partitionId);
    if (this.#troubles.size === 0) this.#log('info', 'the exporter works again');
  }

  /** This broker does not export a partition any more. */
  forget(partitionId: number): void {
    this.#troubles.delete(partitionId);
    if (this.#troubles.size === 0) this.#since = undefined;
  }
}

function isAfter(stage: Stage, other: Stage): boolean {
  return STAGES.indexOf(stage) > STAGES.indexOf(other);
}
