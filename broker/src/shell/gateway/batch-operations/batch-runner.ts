/**
 * Works on actions with many items. Only the broker that leads the deployment partition does. What is to be
 * done stands in the state of that partition, so a restart or another leader goes on where the last one was.
 */

import type { BatchItems, BatchOperationRow, BatchOperations } from '../../../core/engine/state/batch-operations.ts';
import { wireKey } from '../../../core/protocol/key.ts';
import type { Cancel } from '../../platform/timers.ts';
import { type Status, status } from '../../wire/status.ts';
import type { GatewayContext } from '../gateway-context.ts';
import type { Refusal } from '../refusal.ts';
import { changeBatchState, writeBatch } from './batch-records.ts';
import { type BatchPlan, itemCommands } from './item-commands.ts';

/** Items that are worked on each second, for all operations together. */
const ITEMS_PER_S = 50;
/** Time between two steps, and between two looks for new operations, in milliseconds. */
const STEP_MS = 500;
const LOOK_MS = 1_000;
/** Operations that are worked on at the same time. Others wait for one of them to end. */
const OPERATIONS_MAX = 10;
/** An operation that has not got all its items after this time is stopped, in milliseconds: its gateway has ended. */
const ADDING_MS_MAX = 600_000;

export interface BatchRunnerParts {
  readonly gateway: GatewayContext;
  /** The running operations; undefined while another broker leads the deployment partition. */
  operations(): BatchOperations | undefined;
}

type Operation = BatchOperationRow['value'];
type BatchItem = BatchItems[number];

export class BatchRunner {
  readonly #parts: BatchRunnerParts;
  /** Operations that this broker has worked on since it leads. */
  #known = new Set<number>();
  #isStopped = false;
  #cancel: Cancel;

  constructor(parts: BatchRunnerParts) {
    this.#parts = parts;
    this.#cancel = parts.gateway.timers.schedule(LOOK_MS, () => void this.#look());
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel();
  }

  async #look(): Promise<void> {
    const { clock, timers, log } = this.#parts.gateway;
    const startedMs = clock.monotonicMs();
    let isWorking = false;
    if (this.#parts.operations() === undefined) this.#known = new Set();
    else
      try {
        isWorking = await this.#step();
      } catch (error) {
        log?.error({ error: String(error) }, 'an action with many items failed by a fault of the broker; it is tried again');
      }
    if (this.#isStopped) return;
    const delayMs = isWorking ? STEP_MS - (clock.monotonicMs() - startedMs) : LOOK_MS;
    this.#cancel = timers.schedule(delayMs, () => void this.#look());
  }

  /** Works on some items of each operation. Returns whether there may be more to do. */
  async #step(): Promise<boolean> {
    const { gateway, operations } = this.#parts;
    const all = [...(operations()?.table.entries() ?? [])];
    const oldestMs = gateway.clock.nowMs() - ADDING_MS_MAX;
    for (const [key, { value, createdMs }] of all)
      if (value.state === 'CREATED' && createdMs < oldestMs) await changeBatchState(gateway, this.#wireKey(key), 'CANCELED');
    const active = all.filter(([, { value }]) => value.state === 'ACTIVE').slice(0, OPERATIONS_MAX);
    const count = Math.max(1, Math.floor((ITEMS_PER_S * STEP_MS) / 1_000 / Math.max(1, active.length)));
    for (const [key, { value }] of active) await this.#advance(key, value, count);
    return active.length > 0;
  }

  /** Works on the next items of an operation. */
  async #advance(operationKey: number, operation: Operation, count: number): Promise<void> {
    const { gateway, operations } = this.#parts;
    const open = operations()?.openItems(operationKey, count);
    if (open === undefined) return;
    const key = this.#wireKey(operationKey);
    if (open.length === 0) return void (await changeBatchState(gateway, key, 'COMPLETED'));
    const outcomes = await Promise.all(open.map((item) => this.#act(operationKey, operation, item)));
    this.#known.add(operationKey);
    const items = outcomes.filter((outcome) => outcome !== undefined);
    if (items.length > 0) await writeBatch(gateway, 'ADVANCE', { items }, { key });
  }

  /**
   * Gives the command for one item, and returns the item with its error; an empty one means that it is done.
   * Undefined: it is tried again, because the broker could not take it.
   */
  async #act(operationKey: number, { operationType, plan, startedBy }: Operation, item: BatchItem): Promise<BatchItem | undefined> {
    const refusal = await itemCommands[operationType](item.itemKey, {
      gateway: this.#parts.gateway,
      plan: JSON.parse(plan) as BatchPlan,
      actor: startedBy === '' ? undefined : startedBy,
      operation: operationKey,
      jobKey: item.jobKey,
    });
    return refusal !== undefined && TEMPORARY.has(refusal.code) ? undefined : { ...item, error: this.#errorOf(refusal, operationKey) };
  }

  /**
   * The first items after a restart may be done already, because the last broker could not note it any
   * more. What is gone then is done.
   */
  #errorOf(refusal: Refusal | undefined, operationKey: number): string {
    if (refusal === undefined) return '';
    if (this.#known.has(operationKey)) return refusal.problem;
    return refusal.code === status.NOT_FOUND ? '' : `it may have been done before the broker was restarted: ${refusal.problem}`;
  }

  #wireKey(key: number): bigint {
    return wireKey(this.#parts.gateway.router.deploymentNumber, key);
  }
}

/** Refusals that say nothing about the item. */
const TEMPORARY: ReadonlySet<Status> = new Set([status.UNAVAILABLE, status.RESOURCE_EXHAUSTED, status.DEADLINE_EXCEEDED]);
