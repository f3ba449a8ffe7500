/**
 * Follows jobs through the operators of a pipeline. RxJS tells a source neither whether a value was queued or dropped, nor why it is
 * unsubscribed. So this file observes the calls of the pipeline's own subscribers, and changes none of them.
 *
 * It relies on how RxJS 7 builds operators: each has a subscriber whose `destination` is that of the next one, and one that
 * flattens adds a further, inner subscriber to that destination for each value, in the order of the values. A `Stage` observes one
 * subscriber. A `Trail` records where one job is: "held" by an operator that works on it or queues it, or "resting" in one that has not
 * passed it on.
 */
import { isObservable, Observable, type Operator, type Subscriber, type TeardownLogic } from 'rxjs';
import type { PassiveKind, Place, Trail } from './trail.ts';

type AnySubscriber = Subscriber<unknown>;

interface Delivery {
  readonly stage: Stage;
  readonly value: unknown;
  readonly trails: readonly Trail[];
  /** The operator has passed on a value, or begun to work. */
  isTaken: boolean;
}

interface Queued {
  readonly value: unknown;
  /** Values without jobs share an entry, so the queue is bounded by the jobs. */
  count: number;
  readonly trails: readonly Trail[];
  /** The jobs whose timeout was paused on entering the queue, and must resume when they leave it. */
  readonly paused: readonly Trail[];
}

const stages = new WeakMap<object, Stage>();
const emitted = new WeakMap<object, readonly Trail[]>();
/** The innermost call of `next` on the stack. */
let delivery: Delivery | undefined;
/** The outermost call of `error` on the stack. */
let failing: { isAssigned: boolean } | undefined;

/** Emits a value that stands for these jobs. */
export function emit<T extends object>(subscriber: Subscriber<T>, value: T, trails: readonly Trail[]): void {
  emitted.set(value, trails);
  for (const trail of trails) trail.reset();
  subscriber.next(value);
}

/** In a teardown: whether an error is its cause. */
export function isFailing(): boolean {
  return failing !== undefined;
}

/** An Observable whose subscribers are followed, also those behind `share`, to which no `destination` leads. */
export class Followed<T> extends Observable<T> {
  constructor(subscribe: (subscriber: Subscriber<T>) => TeardownLogic) {
    super((subscriber) => {
      stageOf(subscriber);
      return subscribe(subscriber);
    });
  }

  override lift<R>(operator?: Operator<T, R>): Observable<R> {
    return new Followed<R>((subscriber) => operator?.call(subscriber, this));
  }
}

function stageOf(subscriber: AnySubscriber): Stage {
  return stages.get(subscriber) ?? new Stage(subscriber);
}

function destinationOf(subscriber: unknown): AnySubscriber | undefined {
  const destination = (subscriber as { destination?: Partial<AnySubscriber> } | undefined)?.destination;
  return typeof destination?.add === 'function' ? (destination as AnySubscriber) : undefined;
}

function isGroup(value: unknown): boolean {
  return isObservable(value) && 'key' in value;
}

/** The private members of a subscriber in RxJS 7. An operator that handles the end of its source replaces `_complete`. */
function internalsOf(subscriber: object): { readonly _complete?: unknown; readonly _finalizers?: readonly unknown[] | null } {
  return subscriber;
}

/** One subscriber of a pipeline. */
class Stage implements Place {
  readonly resting = new Map<Trail, unknown>();
  readonly isEnd: boolean;
  readonly #subscriber: AnySubscriber;
  readonly #next: Stage | undefined;
  /** Of an inner subscriber: the jobs that it works on. */
  readonly #work: readonly Trail[] | undefined;
  /** The jobs of the nearest inner subscription that this subscriber is part of. */
  readonly #within: readonly Trail[];
  /** The stage of the operator that feeds this subscriber, once it has got a value. The next fields describe that operator. */
  #previous: Stage | undefined;
  #inners = 0;
  #innersMax = 0;
  readonly #queue: Queued[] = [];
  #hasTeardown = false;
  #hasEnded = false;
  #isClosed = false;
  #isOutlived = false;
  #getsObservables = false;
  #hasTimerOrInput = false;

  constructor(subscriber: AnySubscriber, work?: readonly Trail[]) {
    const destination = destinationOf(subscriber);
    this.#subscriber = subscriber;
    this.#next = destination && stageOf(destination);
    this.isEnd = destination === undefined;
    this.#work = work;
    this.#within = work?.length || !this.#next ? (work ?? []) : this.#next.#within;
    stages.set(subscriber, this);
    subscriber.add(() => this.#close());
    const next = subscriber.next.bind(subscriber);
    const error = subscriber.error.bind(subscriber);
    const complete = subscriber.complete.bind(subscriber);
    const add = subscriber.add.bind(subscriber);
    subscriber.next = (value) => (this.#isClosed ? next(value) : this.#onNext(value, next));
    subscriber.error = (thrown: unknown) => this.#onError(thrown, error);
    subscriber.complete = () => {
      this.#end();
      complete();
    };
    subscriber.add = (teardown) => {
      if (teardown && teardown !== subscriber) this.#onAdd(teardown);
      add(teardown);
    };
  }

  get passiveKind(): PassiveKind | undefined {
    // `groupBy` and `window` lose the values of a group that nobody has subscribed to.
    if (!this.#next || this.#work || this.#hasTimerOrInput || this.#next.#getsObservables) return undefined;
    const own = internalsOf(this.#subscriber);
    return own['_complete'] === internalsOf(Object.getPrototypeOf(own) as object)['_complete'] ? 'filter' : 'buffer';
  }

  #onNext(value: unknown, pass: (value: unknown) => void): void {
    this.#getsObservables ||= isObservable(value);
    const outer = delivery;
    const trails = this.#take(value);
    const own: Delivery = { stage: this, value, trails, isTaken: false };
    const next = this.#work ? undefined : this.#next;
    // A notifier, such as that of `buffer`, has the same destination as its operator.
    if (next && (trails.length > 0 || !next.#previous)) next.#previous = this;
    for (const trail of trails) {
      if (this.#work) trail.recover();
      trail.arrive(this, value);
    }
    delivery = own;
    try {
      pass(value);
    } finally {
      delivery = outer;
    }
    if (!own.isTaken && next) this.#keep(own, next);
    // An inner subscriber never keeps a value. So this is really a further input, as of `zip`, subscribed after the first had emitted.
    if (!own.isTaken && trails.length > 0 && this.#work?.length === 0 && this.#next) this.#next.#previous = this;
  }

  /** The operator has queued, kept or dropped a value. */
  #keep(kept: Delivery, next: Stage): void {
    // An operator adds its timers and its other inputs to its destination.
    const added = internalsOf(next.#subscriber)['_finalizers'];
    this.#hasTimerOrInput ||= !added?.every((one) => one === this.#subscriber || typeof one === 'function');
    if (next.#inners > 0) next.#enqueue(kept);
    else for (const trail of kept.trails) trail.rest();
  }

  /** Takes the jobs that a value stands for from the operator that sends it. */
  #take(value: unknown): readonly Trail[] {
    // The jobs of a group follow one by one.
    if (isGroup(value)) return [];
    const isDirect = delivery !== undefined && delivery.stage.#next === this;
    const cause = isDirect || delivery?.value === value || this.#within.length === 0 ? delivery : undefined;
    const isSame = cause !== undefined && cause.value === value;
    const sender = this.#senderOf(cause, isSame);
    if (!isSame) this.#dissolveQueue();
    const known = emitted.get(value as object);
    const trails = known ?? (isSame ? cause.trails : sender ? sender.#sourcesOf(value) : []);
    if (cause) cause.isTaken = true;
    for (const trail of trails) {
      if (sender) trail.leave(sender);
      // The job enters a group of `groupBy`. Reading it to get its key was not work, so pause its timeout again.
      if (known && cause && !isDirect && !cause.stage.isEnd && !trail.isHeld) trail.job.wait();
    }
    return trails.length > 0 ? trails : (this.#work ?? []);
  }

  /**
   * The stage that sends the current value. If an operator has several inputs, as `withLatestFrom` does, it is the one that carries jobs.
   */
  #senderOf(cause: Delivery | undefined, isSame: boolean): Stage | undefined {
    if (cause && (isSame || (cause.stage.#next === this && cause.trails.length > 0))) return cause.stage;
    return this.#previous ?? cause?.stage;
  }

  /** The resting jobs that an emitted value stands for: those of the same value, or of the array's members, or otherwise all of them. */
  #sourcesOf(value: unknown): readonly Trail[] {
    const all = [...this.resting.keys()];
    const same = all.filter((trail) => this.resting.get(trail) === value);
    if (same.length > 0) return same;
    if (all.length < 2 || !Array.isArray(value)) return all;
    const members = new Set<unknown>(value);
    const listed = all.filter((trail) => members.has(this.resting.get(trail)));
    return listed.length > 0 ? listed : all;
  }

  /**
   * Moves the queued jobs back to resting. The operator has emitted a new value, as `bufferWhen` does, so what looked like work on a queue
   * was only its timers.
   */
  #dissolveQueue(): void {
    for (let first = this.#queue[0]; first && this.#previous; first = this.#queue[0])
      for (const trail of this.#dequeue()) trail.arrive(this.#previous, first.value);
  }

  #enqueue({ stage, value, trails }: Delivery): void {
    const last = this.#queue.at(-1);
    if (last && [...trails, ...last.trails].every(({ hasEnded }) => hasEnded)) return void (last.count += 1);
    const paused = trails.filter(({ job, hasEnded }) => !job.isWaiting && !hasEnded);
    this.#queue.push({ value, count: 1, trails, paused });
    for (const { job } of paused) job.wait();
    for (const trail of trails) {
      trail.leave(stage);
      trail.hold();
    }
  }

  #dequeue(): readonly Trail[] {
    const [first] = this.#queue;
    if (!first || --first.count > 0) return [];
    this.#queue.shift();
    const { trails, paused } = first;
    for (const { job } of paused) job.begin();
    for (const trail of trails) trail.release();
    return trails;
  }

  #onAdd(teardown: object): void {
    this.#hasTeardown = true;
    if (destinationOf(teardown) !== this.#subscriber || stages.has(teardown)) return;
    if (!this.#previous) return void stageOf(teardown as AnySubscriber);
    const cause = delivery?.stage === this.#previous ? delivery : undefined;
    if (cause) cause.isTaken = true;
    else for (const { trails } of this.#queue) for (const { job } of trails) job.advance();
    const work = cause?.trails ?? this.#dequeue();
    for (const trail of work) {
      trail.leave(this.#previous);
      trail.hold();
    }
    this.#inners += 1;
    this.#innersMax = Math.max(this.#innersMax, this.#inners);
    void new Stage(teardown as AnySubscriber, work);
  }

  #onError(error: unknown, pass: (error: unknown) => void): void {
    const outer = failing;
    const trails = outer?.isAssigned ? [] : this.#causeOfError();
    const failure = { error, trails };
    for (const trail of trails) trail.fail(failure);
    if (trails.length === 0 && !outer?.isAssigned && !this.#isClosed) for (const trail of this.#within) trail.innerError = failure;
    this.#end();
    // What `retry` or `catchError` subscribes to next is no work on a value.
    if (this.#next && this.#next.#previous === this) this.#next.#previous = undefined;
    failing = outer ?? { isAssigned: false };
    failing.isAssigned ||= trails.length > 0;
    try {
      pass(error);
    } finally {
      failing = outer;
    }
  }

  #causeOfError(): readonly Trail[] {
    if (delivery && delivery.stage.#next === this && delivery.trails.length > 0) return delivery.trails;
    // No subscriber has passed this error on, so the operator's function has thrown it for the first value of the queue.
    if (!failing && this.#queue.length > 0) return this.#dequeue();
    if (this.#isOutlived) return this.#within;
    return this.#isClosed ? [] : (this.#work ?? []);
  }

  /** The producer has completed or failed. */
  #end(): void {
    this.#hasEnded = true;
    if (this.#isOutlived) for (const trail of this.#within) trail.release();
    this.#isOutlived = false;
  }

  #close(): void {
    this.#isClosed = true;
    for (const { trails } of this.#queue.splice(0))
      for (const trail of trails) {
        trail.release();
        trail.discard();
      }
    if (failing) {
      // Work that has caught its own error and ended, as with `catchError(() => EMPTY)`, was not interrupted.
      const interrupted = this.#work?.filter(({ innerError }) => !(this.#hasEnded && innerError)) ?? [];
      for (const trail of [...this.resting.keys(), ...interrupted]) trail.discard();
      if (!this.#hasEnded && !this.#hasTeardown && this.#within.length > 0) this.#awaitProducer();
    }
    if (!this.isEnd) for (const trail of this.resting.keys()) trail.leave(this);
    if (!this.#work || !this.#next) return;
    for (const trail of this.#work) trail.release();
    this.#next.#innerClosed();
  }

  /**
   * Keeps holding the jobs of a producer that cannot be unsubscribed, such as a promise. Its end is detected by a getter, because RxJS
   * reads `closed` when the promise has a value.
   */
  #awaitProducer(): void {
    this.#isOutlived = true;
    for (const trail of this.#within) trail.hold();
    for (const { job } of this.#within) job.escapeLimit(this.#safeConcurrency());
    const get = (): boolean => {
      if (!failing) this.#end();
      return true;
    };
    Object.defineProperty(this.#subscriber, 'closed', { get });
  }

  /** A lower bound of the operators' concurrency limits, which RxJS does not expose: the most values that each has worked on at once. */
  #safeConcurrency(): number {
    const next = this.#next;
    if (!next) return Number.POSITIVE_INFINITY;
    return Math.min(this.#work ? next.#innersMax : Number.POSITIVE_INFINITY, next.#safeConcurrency());
  }

  /** An operator with a queue takes the next value at once. One that stays idle, such as `exhaustMap`, has dropped its values. */
  #innerClosed(): void {
    this.#inners -= 1;
    if (this.#queue.length === 0) return;
    void Promise.resolve().then(() => {
      while (this.#inners === 0 && this.#queue.length > 0) this.#dequeue();
    });
  }
}
