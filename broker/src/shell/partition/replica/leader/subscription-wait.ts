/**
 * Holds the answer to a command until the message subscriptions that it has opened are at the partitions of their messages.
 * Otherwise a message that the caller publishes next could overtake them, and end without a receiver.
 */
import type { Step } from '../../../../core/engine/step.ts';
import type { Cancel } from '../../../platform/timers.ts';
import { count, type PartitionLoopParts } from './loop-parts.ts';

/** Longest wait, in milliseconds. After a second, a proxy would take this cluster for one that hangs. */
export const SUBSCRIPTION_WAIT_MS_MAX = 750;

type Parts = Pick<PartitionLoopParts, 'engine' | 'timers' | 'effects' | 'metrics'>;

interface Waiter {
  /** Of the subscriptions without an acknowledgement. */
  readonly keys: Set<number>;
  readonly answer: () => void;
  readonly cancel: Cancel;
}

const NONE: readonly number[] = [];

export class SubscriptionWait {
  readonly #parts: Parts;
  /** By the key of a subscription. Limited by the commands of {@link SUBSCRIPTION_WAIT_MS_MAX}. */
  readonly #waiters = new Map<number, Waiter>();
  /** Ids of the partitions that have not answered since a wait for them has reached its limit. Nobody waits for them. */
  readonly #silent = new Set<number>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Must be called with every step. Returns the keys of the subscriptions that its answers must wait for. */
  processed({ records, answers, effects }: Step): readonly number[] {
    const mayWait = answers.length > 0 && effects.length > 0;
    if (!mayWait && this.#waiters.size === 0 && this.#silent.size === 0) return NONE;
    let opened = NONE;
    for (const { recordType, valueType, intent, key, value } of records) {
      if (valueType !== 'PROCESS_MESSAGE_SUBSCRIPTION' || recordType !== 'EVENT' || intent === 'MIGRATED') continue;
      if (intent !== 'CREATING') this.#settle(key);
      else if (mayWait && this.#awaitedPartition(key) !== undefined) opened = [...opened, key];
      if (intent !== 'CREATING' && intent !== 'DELETING') this.#silent.delete(value.subscriptionPartitionId);
    }
    return opened;
  }

  /** Calls `answer` once: when no subscription of these is under way, or at the limit. */
  hold(subscriptionKeys: readonly number[], answer: () => void): void {
    const keys = new Set(subscriptionKeys.filter((key) => this.#awaitedPartition(key) !== undefined));
    if (keys.size === 0) return answer();
    const waiter: Waiter = { keys, answer, cancel: this.#parts.timers.schedule(SUBSCRIPTION_WAIT_MS_MAX, () => this.#giveUp(waiter)) };
    for (const key of keys) {
      // A migration may ask again for a subscription that is under way. Then only its caller waits for that one.
      this.#settle(key);
      this.#waiters.set(key, waiter);
    }
  }

  /** The leader ends. The commands have taken effect, so their callers get their answers. */
  close(): void {
    for (const key of this.#waiters.keys()) this.#settle(key);
  }

  /** A partition that this broker leads has the request in its inbox before any message of the caller. */
  #awaitedPartition(key: number): number | undefined {
    const row = this.#parts.engine.state.processMessageSubscriptions.get(key);
    if (row?.state !== 'CREATING') return undefined;
    const id = row.value.subscriptionPartitionId;
    return this.#silent.has(id) || this.#parts.effects.isLedHere(id) ? undefined : id;
  }

  #settle(key: number): void {
    const waiter = this.#waiters.get(key);
    if (waiter === undefined) return;
    this.#waiters.delete(key);
    waiter.keys.delete(key);
    if (waiter.keys.size > 0) return;
    waiter.cancel();
    waiter.answer();
  }

  #giveUp({ keys }: Waiter): void {
    count(this.#parts.metrics, 'subscriptionWaitsExpired', 1);
    for (const key of keys) {
      const id = this.#awaitedPartition(key);
      if (id !== undefined) this.#silent.add(id);
      this.#settle(key);
    }
  }
}
