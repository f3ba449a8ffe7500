/**
 * Delays the answer to a command until the message subscriptions that it opened have reached the partitions that receive those messages.
 * Otherwise a message that the caller publishes next could overtake its subscription, and find no receiver.
 *
 * A partition that does not confirm in time counts as lagging. In a fleet, the proxies are told to send its cluster no messages, and the
 * answer leaves as soon as they know.
 */

import type { Step } from '../../../../core/engine/processing/step.ts';
import { unconfirmedPartitions } from '../../../../core/engine/routing/subscription-copies.ts';
import type { Cancel } from '../../../platform/timers.ts';
import { LaggingPartitions, NOTICE_MS } from './lagging-partitions.ts';
import { count, type PartitionLoopParts } from './loop-parts.ts';

/** A partition lags if it confirms nothing for so long, or takes so long for one subscription. Milliseconds. */
const SILENT_MS = 500;
const SLOW_MS = 2_000;
/** Longest wait, in milliseconds. */
const SUBSCRIPTION_WAIT_MS_MAX = SLOW_MS + NOTICE_MS;
const TICK_MS = 100;

type Parts = Pick<PartitionLoopParts, 'engine' | 'timers' | 'effects' | 'metrics' | 'monotonicMs'>;

interface Waiter {
  /**
   * The keys of the subscriptions that are not confirmed yet. A subscription that is copied to other clusters counts once, by its original.
   */
  readonly keys: Set<number>;
  readonly sinceMs: number;
  readonly answer: () => void;
}

const NONE: readonly number[] = [];

export class SubscriptionWait {
  readonly #parts: Parts;
  /** By subscription key, the oldest first. No entry outlasts {@link SUBSCRIPTION_WAIT_MS_MAX}, which bounds the size. */
  readonly #waiters = new Map<number, Waiter>();
  /** When each partition has last confirmed something, by its id. */
  readonly #confirmedMs = new Map<number, number>();
  readonly #lagging: LaggingPartitions;
  /** A clock that advances only with the ticks. While this process is stalled it receives no confirmations, so that time must not count. */
  #nowMs = 0;
  #cancelTick: Cancel | undefined;

  constructor(parts: Parts) {
    this.#parts = parts;
    parts.engine.state.processMessageSubscriptions.pinned = this.#waiters;
    this.#lagging = new LaggingPartitions(parts, () => this.#nowMs);
  }

  /** Ids of the other clusters that must get no messages, because answers may leave without their subscriptions. */
  laggingClusters(): readonly number[] {
    return this.#lagging.clusters();
  }

  /** Must be called with every step. Returns the keys of the subscriptions that its answers must wait for. */
  processed({ records, answers, effects }: Step): readonly number[] {
    // Opening a subscription normally has a `send` effect. A copy for another cluster that is deferred has none.
    const mayWait = answers.length > 0 && (effects.length > 0 || this.#parts.engine.state.linkedClusters.all.length > 0);
    if (!mayWait && this.#waiters.size === 0 && this.#lagging.isEmpty) return NONE;
    let opened: number[] | undefined;
    for (const { recordType, valueType, intent, key, value } of records) {
      if (valueType === 'LINKED_CLUSTER' && recordType === 'EVENT') this.#lagging.copied(value.clusterId);
      if (valueType !== 'PROCESS_MESSAGE_SUBSCRIPTION' || recordType !== 'EVENT' || intent === 'MIGRATED') continue;
      const originalKey = value.originalKey < 0 ? key : value.originalKey;
      if (intent !== 'CREATING' && intent !== 'DELETING') this.#confirmed(value.subscriptionPartitionId);
      if (intent !== 'CREATING') this.#settleIfDue(originalKey);
      else if (mayWait && opened?.at(-1) !== originalKey) (opened ??= []).push(originalKey);
    }
    return opened ?? NONE;
  }

  /** Calls `answer` once: when no message through a proxy can overtake these subscriptions. */
  hold(subscriptionKeys: readonly number[], answer: () => void): void {
    const keys = new Set(subscriptionKeys.filter((key) => this.#mustWait(key)));
    if (keys.size === 0) return answer();
    const waiter: Waiter = { keys, sinceMs: this.#nowMs, answer };
    for (const key of keys) {
      // A migration may request a subscription again that is still unconfirmed. Its caller then takes the place of the earlier one.
      this.#settle(key);
      this.#waiters.set(key, waiter);
    }
    this.#scheduleTick();
  }

  /** The leader ends. The commands have taken effect, so their callers get their answers. */
  close(): void {
    this.#cancelTick?.();
    for (const key of this.#waiters.keys()) this.#settle(key);
  }

  /**
   * The partitions that have not confirmed a subscription. One that this broker leads does not count: it has the request in its inbox
   * before the caller can send a message.
   */
  #lacking(key: number): readonly number[] {
    return unconfirmedPartitions(this.#parts.engine, key, true).filter((id) => !this.#parts.effects.isLedHere(id));
  }

  /**
   * Whether an answer must wait for this subscription. It need not if only silent partitions lack it, and the proxies know of them. A
   * partition that responds again is waited for, or it would never catch up while instances are created.
   */
  #mustWait(key: number): boolean {
    const ids = this.#lacking(key);
    if (!ids.every((id) => this.#lagging.isSilent(id) && this.#lagging.isKnown(id))) return true;
    for (const id of ids) this.#lagging.add(id, true);
    return false;
  }

  #confirmed(partitionId: number): void {
    this.#confirmedMs.set(partitionId, this.#nowMs);
    this.#lagging.confirmed(partitionId);
  }

  #settleIfDue(key: number): void {
    if (this.#waiters.has(key) && !this.#mustWait(key)) this.#settle(key);
  }

  #settle(key: number): void {
    const waiter = this.#waiters.get(key);
    if (waiter === undefined) return;
    this.#waiters.delete(key);
    waiter.keys.delete(key);
    if (waiter.keys.size === 0) waiter.answer();
  }

  #scheduleTick(): void {
    this.#cancelTick ??= this.#parts.timers.schedule(TICK_MS, () => {
      this.#cancelTick = undefined;
      this.#tick();
      if (this.#waiters.size > 0) this.#scheduleTick();
    });
  }

  #tick(): void {
    this.#nowMs += TICK_MS;
    this.#lagging.forgetCaughtUp();
    for (const [key, { keys, sinceMs }] of this.#waiters) {
      const waitedMs = this.#nowMs - sinceMs;
      if (waitedMs < SILENT_MS && this.#lagging.isEmpty) break;
      const ids = this.#lacking(key);
      const awaited = ids.filter((id) => !this.#giveUp(id, waitedMs));
      if (awaited.length > 0 && waitedMs < SUBSCRIPTION_WAIT_MS_MAX) continue;
      if (ids.length > 0 && keys.size === 1) count(this.#parts.metrics, 'subscriptionWaitsExpired', 1);
      this.#settle(key);
    }
  }

  /** Notes a partition that lags. Returns whether the wait for it is over. */
  #giveUp(id: number, waitedMs: number): boolean {
    const silentMs = Math.min(waitedMs, this.#nowMs - (this.#confirmedMs.get(id) ?? 0));
    const isSilent = silentMs >= SILENT_MS || this.#lagging.isSilent(id);
    if (!isSilent && waitedMs < SLOW_MS) return false;
    this.#lagging.add(id, isSilent);
    return this.#lagging.isKnown(id);
  }
}
