/**
 * Carries out the side effects that the engine returns besides records and answers: it wakes waiting workers, sends commands to other
 * partitions, and updates metrics and warnings. The engine itself is pure.
 */
import type { Effect } from '../../../../core/engine/processing/step.ts';
import { PARTITIONS_PER_CLUSTER } from '../../../../core/protocol/key.ts';
import type { JobDispatch } from '../jobs/job-dispatch.ts';
import type { OpenPartitionOptions } from '../open-options.ts';
import type { ReplicaHealth } from '../replica-health.ts';
import { ForwardedCommands } from './forwarded-commands.ts';

/** The effects of one leader. */
export class Effects {
  /**
   * Commands that were passed on to a third partition, kept for resending. They end with this leader: their senders repeat them to the next
   * one.
   */
  readonly forwarded: ForwardedCommands;
  readonly #options: OpenPartitionOptions;
  readonly #dispatch: JobDispatch;
  readonly #health: ReplicaHealth;

  constructor(options: OpenPartitionOptions, dispatch: JobDispatch, health: ReplicaHealth) {
    this.forwarded = new ForwardedCommands(options.platform.clock, options.send);
    this.#options = options;
    this.#dispatch = dispatch;
    this.#health = health;
  }

  execute(effect: Effect): void {
    if (effect.kind === 'jobsAvailable') this.#dispatch.available(effect.type);
    else if (effect.kind === 'jobCanceled') this.#dispatch.canceled.add(effect);
    else if (effect.kind === 'runFailed') this.#options.runFailed?.(effect.type, effect.tenantId);
    else if (effect.kind === 'noFittingWorker') this.#options.noFittingWorker?.(effect.type, effect.tenantId);
    else if (effect.kind === 'failedRunsPileUp') this.#health.failedRunsPileUp(effect.bytes, effect.bytesMax);
    else if (effect.kind === 'messagesUnread') this.#health.messagesUnread(effect.processInstanceKey, effect.count);
    else if (effect.kind === 'timesMissed') this.#health.timesMissed(effect.scheduleId, effect.tenantId, effect.fromMs, effect.toMs);
    else if (effect.kind === 'resumed') this.#dispatch.resume();
    else if (effect.kind === 'send') this.#send(effect);
    else if (effect.kind === 'partitionsChanged') this.#options.partitionsChanged?.();
    else if (effect.kind === 'fleetChanged') this.#options.fleetLink?.changed(effect.isAwaited);
    else if (effect.kind === 'failed') this.#health.commandFailed(effect.processInstanceKey, effect.reason);
  }

  /** Activates jobs that the commands in the inbox will probably create, if workers wait. */
  expectJobs(type: string, count: number): void {
    this.#dispatch.available(type, count);
  }

  /** Whether this broker also leads that partition, so that a command for it arrives at once. */
  isLedHere(partitionId: number): boolean {
    return this.#options.isLedHere?.(partitionId) === true;
  }

  #send({ partitionId, command, delayMs }: Extract<Effect, { kind: 'send' }>): void {
    const { platform, send, fleetLink, id, number } = this.#options;
    // Partition ids are relative to this cluster, so an id outside of its range belongs to another cluster of the fleet.
    if (partitionId < 1 || partitionId >= PARTITIONS_PER_CLUSTER) return fleetLink?.send(id, number - id + partitionId, command);
    if (delayMs !== undefined) return void platform.timers.schedule(delayMs, () => send(partitionId, command));
    send(partitionId, command);
    this.forwarded.sent(partitionId, command);
  }
}
