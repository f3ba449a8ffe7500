/**
 * Records where one emitted job is among the operators of an RxJS pipeline, so that the worker can tell a queued job from a dropped one. A
 * job is "held" while an operator works on it or queues it, and "rests" in an operator that has not passed it on. `stage.ts` updates the
 * trail, and `emission.ts` (the `Traveller`) acts on it.
 */

/** An error of an operator, with the jobs that its value stood for. */
export interface Failure {
  readonly error: unknown;
  readonly trails: readonly Trail[];
}

/**
 * The kind of an operator that has no timer and no other input, so only a further value or the end of its source can make it emit. A
 * `buffer` emits what it has at the end, as `bufferCount` does. A `filter` does not.
 */
export type PassiveKind = 'filter' | 'buffer';

/** An operator that can keep or drop a value. */
export interface Place {
  /** The jobs that it has not passed on, with the values that stand for them. */
  readonly resting: Map<Trail, unknown>;
  /** This is the final subscriber. User code gets the values, so what becomes of them cannot be seen. */
  readonly isEnd: boolean;
  readonly passiveKind: PassiveKind | undefined;
}

export interface Traveller {
  /** Whether the job's timeout is paused. */
  readonly isWaiting: boolean;
  /** Code has taken up the job since it last waited. */
  readonly isRead: boolean;
  wait(): void;
  begin(): void;
  /** The job leaves an operator. */
  move(): void;
  /** The queue in which the job waits has moved. */
  advance(): void;
  /** An error has ended the subscription, but a promise goes on with the job, and no longer counts toward its operator's limit. */
  escapeLimit(safeConcurrency: number): void;
  /** Called in a microtask after the trail has changed, when the operators' synchronous calls have returned. */
  review(): void;
}

export class Trail {
  readonly job: Traveller;
  /** The last error inside the job's inner Observable, which an operator there may have caught. */
  innerError: { readonly error: unknown } | undefined;
  readonly #places = new Set<Place>();
  #holds = 0;
  #isReviewDue = false;
  #hasEnded = false;
  #failure: Failure | undefined;
  #isDiscarded = false;
  #wasReadOnArrival = false;

  constructor(job: Traveller) {
    this.job = job;
  }

  /** An operator works on the job, or has it in its queue. */
  get isHeld(): boolean {
    return this.#holds > 0;
  }

  get isInOwnCode(): boolean {
    return [...this.#places].some(({ isEnd }) => isEnd);
  }

  /** Undefined unless only passive operators have the job. */
  get restsIn(): PassiveKind | undefined {
    if (this.isHeld) return undefined;
    const kinds = [...this.#places].map(({ passiveKind }) => passiveKind);
    return kinds.includes(undefined) ? undefined : kinds.includes('buffer') ? 'buffer' : kinds[0];
  }

  /** The job rests, and no earlier operator such as `tap` can have begun to work on it. */
  get isIdle(): boolean {
    return !this.#wasReadOnArrival && this.restsIn !== undefined;
  }

  /** Every operator that had the job was unsubscribed. */
  get isDiscarded(): boolean {
    return this.#isDiscarded && this.#places.size === 0;
  }

  get failure(): Failure | undefined {
    return this.#failure;
  }

  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  arrive(place: Place, value: unknown): void {
    if (this.#hasEnded) return;
    this.#wasReadOnArrival = this.job.isRead;
    this.#places.add(place);
    place.resting.set(this, value);
  }

  leave(place: Place): void {
    this.#places.delete(place);
    place.resting.delete(this);
    this.job.move();
  }

  /** An operator has neither passed the job on, nor begun to work on it. */
  rest(): void {
    this.#changed();
  }

  hold(): void {
    this.#holds += 1;
    this.#changed();
  }

  release(): void {
    this.#holds -= 1;
    this.#changed();
  }

  fail(failure: Failure): void {
    this.#failure = failure;
    this.#changed();
  }

  discard(): void {
    this.#isDiscarded = true;
    this.#changed();
  }

  /** The work on the job goes on, as after an inner `retry` or `catchError`. */
  recover(): void {
    this.#failure = undefined;
    this.#isDiscarded = false;
  }

  /** The job is about to be emitted. */
  reset(): void {
    this.recover();
    this.innerError = undefined;
    for (const place of this.#places) this.leave(place);
  }

  /** The job is settled, or with an operator that will settle it whatever happens. */
  end(): void {
    this.#hasEnded = true;
    this.reset();
  }

  #changed(): void {
    if (this.#isReviewDue || this.#hasEnded) return;
    this.#isReviewDue = true;
    void Promise.resolve().then(() => {
      this.#isReviewDue = false;
      if (!this.#hasEnded) this.job.review();
    });
  }
}
