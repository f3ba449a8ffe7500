/**
 * Shares a queue's limit fairly among the job types in that queue. A limit has a "bucket" of permits, and each activated job takes one.
 *
 * The engine knows whose turn it is, but not which types have a waiting worker, so it offers a free permit to all of them. This class
 * serves the types that are ahead first, and tracks the permits of unanswered activations, so that no two activations ask for the same
 * permit.
 */
import type { ContestedBucket } from '../../../../core/engine/state/job-lanes.ts';
import { TransientMap } from '../../../platform/transient-map.ts';

export class QueueTurns {
  readonly #serve: (type: string) => void;
  /** By bucket, the permits that unanswered activations will take. */
  readonly #claimed = new TransientMap<string, number>();
  /** Job types that got fewer jobs than they could, because an unanswered activation had claimed the permits. */
  readonly #heldBack = new Set<string>();
  #isServingAhead = false;

  /** `serve` activates jobs of a type for its waiting workers. */
  constructor(serve: (type: string) => void) {
    this.#serve = serve;
  }

  /**
   * Serves the types with an earlier turn, and returns how many of the `waiting` jobs are left for this one. `reserved`: the jobs that its
   * own unanswered activations will take, which are already subtracted from `waiting`.
   */
  share(type: string, buckets: readonly ContestedBucket[], waiting: number, reserved: number): number {
    if (this.#left(buckets, waiting, reserved) > 0 && !this.#isServingAhead) {
      this.#isServingAhead = true;
      for (const bucket of buckets) for (const ahead of bucket.typesAhead()) if (this.#isOpen(bucket)) this.#serve(ahead);
      this.#isServingAhead = false;
    }
    const left = this.#left(buckets, waiting, reserved);
    if (left < waiting) this.#heldBack.add(type);
    return left;
  }

  /** Notes an activation of `count` jobs. Call the result when it is answered. */
  claim(buckets: readonly ContestedBucket[], count: number): () => void {
    const change = (sign: number): void => {
      for (const { name, offered } of buckets) {
        const claimed = (this.#claimed.get(name) ?? 0) + sign * Math.min(count, offered);
        if (claimed > 0) this.#claimed.set(name, claimed);
        else this.#claimed.delete(name);
      }
    };
    change(1);
    return () => change(-1);
  }

  /** Serves the types that were held back. Call it after an activation, which may not have used all the permits that it claimed. */
  resume(): void {
    const types = [...this.#heldBack];
    this.#heldBack.clear();
    for (const type of types) this.#serve(type);
  }

  #isOpen({ name, permits }: ContestedBucket): boolean {
    return (this.#claimed.get(name) ?? 0) < permits;
  }

  #left(buckets: readonly ContestedBucket[], waiting: number, reserved: number): number {
    return buckets.reduce((left, { name, permits, offered }) => {
      const ofOthers = Math.max(0, (this.#claimed.get(name) ?? 0) - reserved);
      return left - Math.min(offered, ofOthers, Math.max(0, offered + ofOthers - permits));
    }, waiting);
  }
}
