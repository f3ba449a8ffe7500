/**
 * Follows the instances of a running cluster, and says what was lost and what happened twice. Each
 * instance has a label in its variables, and one job. `Promises` compares one moment instead: the
 * open jobs after a restart.
 */
import type { Outcome } from './durability/promises.ts';

/** A job as a worker gets it. */
export interface LabelledJob {
  readonly key: string;
  readonly instanceKey: string;
  readonly label: number;
  /** Content of the message that the instance had to wait for. */
  readonly paid: number | undefined;
}

interface Instance {
  readonly needsMessage: boolean;
  created: Outcome;
  readonly instanceKeys: Set<string>;
  /** When the first answer came that said that the job is complete. Monotonic, in milliseconds. */
  completedAtMs: number | undefined;
  /** The answer to a completion was lost. */
  isPerhapsComplete: boolean;
}

export class Ledger {
  /** Acknowledged commands that have no effect, as sentences. */
  readonly lost: string[] = [];
  /** What there is more than once, or was never asked for, as sentences. */
  readonly doubled: string[] = [];
  readonly #instances: Instance[] = [];
  readonly #isFormerKey: (instanceKey: string) => boolean;

  /** `isFormerKey`: whether an instance with this key may move, and so get a second one. */
  constructor(isFormerKey: (instanceKey: string) => boolean = () => false) {
    this.#isFormerKey = isFormerKey;
  }

  /** Begins an instance, and returns its label. */
  creating(needsMessage: boolean): number {
    const unknown = { created: 'unknown', completedAtMs: undefined, isPerhapsComplete: false } as const;
    return this.#instances.push({ ...unknown, needsMessage, instanceKeys: new Set() }) - 1;
  }

  created(label: number, outcome: Outcome, instanceKey?: string): void {
    const instance = this.#of(label);
    instance.created = outcome;
    if (instanceKey !== undefined) this.#meet(label, instanceKey);
    if (outcome === 'refused' && instance.instanceKeys.size > 0) this.doubled.push(`instance ${label} was refused and is there`);
  }

  /** A worker has got a job by a poll that began at `polledAtMs`. */
  received({ key, instanceKey, label, paid }: LabelledJob, polledAtMs: number): void {
    const { created, completedAtMs, needsMessage } = this.#of(label);
    this.#meet(label, instanceKey);
    if (created === 'refused') this.doubled.push(`instance ${label} was refused and is there`);
    if (paid !== (needsMessage ? label : undefined)) this.lost.push(`instance ${label} has the message ${paid}`);
    if (completedAtMs !== undefined && completedAtMs < polledAtMs)
      this.lost.push(`job ${key} of instance ${label} was completed and is open`);
  }

  completed({ key, label }: LabelledJob, outcome: Outcome): void {
    const instance = this.#of(label);
    // After its lease a job goes to another worker. If the first one was in time and did not get its
    // answer, the second one is refused.
    if (outcome === 'unknown') instance.isPerhapsComplete = true;
    if (outcome !== 'acknowledged') return;
    if (instance.completedAtMs !== undefined) this.doubled.push(`job ${key} of instance ${label} was completed twice`);
    instance.completedAtMs = performance.now();
  }

  /** Instances that somebody asked for. */
  get asked(): number {
    return this.#instances.length;
  }

  /** Creates that were acknowledged. */
  get acknowledged(): number {
    return this.#instances.filter(({ created }) => created === 'acknowledged').length;
  }

  /** Keys of all instances that a client or a worker has met. */
  get instanceKeys(): readonly string[] {
    return this.#instances.flatMap(({ instanceKeys }) => [...instanceKeys]);
  }

  /** Instances that exist for certain, and whose job is not complete. */
  get open(): readonly number[] {
    return this.#instances.flatMap(({ created, instanceKeys, completedAtMs, isPerhapsComplete }, label) => {
      const exists = created === 'acknowledged' || instanceKeys.size > 0;
      return exists && completedAtMs === undefined && !isPerhapsComplete ? [label] : [];
    });
  }

  #meet(label: number, instanceKey: string): void {
    const { instanceKeys } = this.#of(label);
    if (instanceKeys.has(instanceKey)) return;
    instanceKeys.add(instanceKey);
    const hasMoved = instanceKeys.size === 2 && [...instanceKeys].filter(this.#isFormerKey).length === 1;
    if (instanceKeys.size > 1 && !hasMoved)
      this.doubled.push(`instance ${label} is there ${instanceKeys.size} times: ${[...instanceKeys].join(', ')}`);
  }

  #of(label: number): Instance {
    const instance = this.#instances[label];
    if (instance === undefined) throw new Error(`Expected instance ${label} to be known, but nobody asked for it`);
    return instance;
  }
}
