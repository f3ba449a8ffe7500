/**
 * Divides the permits of a queue among its job types. The engine cannot keep their turns, because it does not know which of them have
 * a worker. It offers a free permit to each type, and only one of their activations could get it.
 */
import type { ContestedBucket } from '../../../../core/engine/state/job-lanes.ts';
import { TransientMap } from '../../../platform/transient-map.ts';

export class QueueTurns {
  readonly #serve: (type: string) => void;
  /** By bucket, the permits that unanswered activations will take. */
  readonly #claimed = new TransientMap<string, number>();
  /** Job types that have left permits to such an activation. */
  readonly #heldBack = new Set<string>();
  #isServingAhead = false;

  constructor(serve: (type: string) => void) {
    this.#serve = serve;
  }

  /**
   * Serves the types with an earlier turn, and returns how many of the `waiting` jobs are left for this one.
   * `reserved`: what its own activations will take, which `waiting` already lacks.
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

  /** An activation may have left its permits. */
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
