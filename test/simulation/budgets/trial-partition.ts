/** A partition with a small memory or a small disk, on which the store takes space too. */
import { jobResource } from '../../../broker/src/core/protocol/job-definition.ts';
import type { AnyCommand, AnyRecord } from '../../../broker/src/core/protocol/record.ts';
import { type Value, type ValueTypeName, valueTypes } from '../../../broker/src/core/protocol/value-types.ts';
import { DiskClaims } from '../../../broker/src/shell/partition/replica/budgets/disk-claims.ts';
import { MemoryBudget } from '../../../broker/src/shell/partition/replica/budgets/memory-budget.ts';
import type { SubmitOptions } from '../../../broker/src/shell/partition/replica/partition.ts';
import type { StateStore } from '../../../broker/src/shell/partition/store/state-store.ts';
import { createSimDisk } from '../../../broker/src/shell/platform/simulated/sim-disk.ts';
import { newRemains, type Remains, SimulatedPartition } from '../../faults/durability/simulated-partition.ts';
import { StoreSpace } from '../world/store-space.ts';

export const MIB = 1024 * 1024;
export const EXEMPT: SubmitOptions = { exempt: true };
const LEASE_MS = 3_600_000;

export interface Limits {
  readonly memoryBytes: number;
  readonly diskBytes: number;
}

/** A job in the hands of a worker. */
export interface Held {
  readonly key: number;
  readonly job: Value<'JOB'>;
  readonly leaseToken: string;
}

export function commandOf<T extends ValueTypeName>(valueType: T, intent: string, members: Partial<Value<T>> = {}, key = -1): AnyCommand {
  return { valueType, intent, key, value: { ...valueTypes[valueType].codec.initial, ...members } } as AnyCommand;
}

export const enqueue = (type: string, variables = '{}'): AnyCommand =>
  commandOf('PROCESS_INSTANCE_CREATION', 'ENQUEUE', { bpmnProcessId: `job.${type}`, variables });

export class TrialPartition {
  readonly metrics: Record<string, number> = {};
  /** The extremes after any command. */
  readonly worst = { memoryBytes: 0, freeBytes: Number.POSITIVE_INFINITY };
  readonly #limits: Limits;
  readonly #space = new StoreSpace();
  #remains: Remains;
  #partition!: SimulatedPartition;

  private constructor(limits: Limits) {
    this.#limits = limits;
    this.#remains = { ...newRemains(), disk: createSimDisk({ capacityBytes: limits.diskBytes, otherBytes: () => this.#space.bytes }) };
  }

  /** `types`: the jobs that can be enqueued. */
  static async open(limits: Limits, types: readonly string[]): Promise<TrialPartition> {
    const trial = new TrialPartition(limits);
    await trial.#start();
    await trial.insist(commandOf('DEPLOYMENT', 'CREATE', { resources: types.map(jobResource) }));
    return trial;
  }

  get simulated(): SimulatedPartition {
    return this.#partition;
  }

  get freeBytes(): number {
    return this.#remains.disk.space('/').freeBytes;
  }

  /** Resolves with the event or the rejection; with the reason if the budgets refuse the command. */
  async give(command: AnyCommand, options?: SubmitOptions): Promise<AnyRecord | string> {
    const answer = await this.#partition.submit(command, options);
    this.worst.memoryBytes = Math.max(this.worst.memoryBytes, this.metrics['memoryBytes'] ?? 0);
    this.worst.freeBytes = Math.min(this.worst.freeBytes, this.freeBytes);
    if (answer.kind === 'record') return answer.record;
    if (answer.kind === 'exhausted') return answer.reason;
    throw new Error(`Expected an answer to ${command.valueType} ${command.intent}, but ${answer.reason}`);
  }

  /** Rejects unless the command takes effect. */
  async insist(command: AnyCommand, options?: SubmitOptions): Promise<AnyRecord> {
    const answer = await this.give(command, options);
    if (typeof answer !== 'string' && answer.recordType === 'EVENT') return answer;
    const reason = typeof answer === 'string' ? answer : answer.rejectionReason;
    throw new Error(`Expected ${command.valueType} ${command.intent} to take effect, but: ${reason}`);
  }

  /** None if the budget holds them back. */
  async activate(type: string, maxJobsToActivate: number): Promise<Held[]> {
    const request = { type, maxJobsToActivate, timeout: LEASE_MS, worker: 'w', tenantIds: ['<default>'], lostLeasesMax: 5 };
    const answer = await this.give(commandOf('JOB_BATCH', 'ACTIVATE', request), EXEMPT);
    if (typeof answer === 'string' || answer.valueType !== 'JOB_BATCH') return [];
    const { jobs, jobKeys, leasePrefix } = answer.value;
    return jobs.map((job, index) => ({ key: jobKeys[index] as number, job, leaseToken: leasePrefix }));
  }

  complete({ key, leaseToken }: Held, variables = '{}'): Promise<AnyRecord> {
    return this.insist(commandOf('JOB', 'COMPLETE', { leaseToken, variables }, key), EXEMPT);
  }

  pass(spanMs: number): Promise<void> {
    return this.#partition.pass(spanMs);
  }

  /** Kills the process, and starts it with what was flushed. */
  async restart(): Promise<void> {
    const { store, elapsedMs } = this.#partition;
    this.#partition.kill();
    this.#space.crash();
    this.#remains = { disk: this.#remains.disk, store: store.crash(0), elapsedMs };
    await this.#start();
  }

  async #start(): Promise<void> {
    const memory = new MemoryBudget(this.#limits.memoryBytes, { info: () => {}, warn: () => {}, error: () => {} });
    const settings = { segmentBytes: MIB, waitingInMemoryMax: 10_000, budgets: { memory, disk: new DiskClaims(1) }, metrics: this.metrics };
    const store = (sound: StateStore): StateStore => {
      this.#space.bind(sound, 'state', () => this.freeBytes);
      return sound;
    };
    this.#partition = await SimulatedPartition.open(this.#remains, { store }, undefined, settings);
  }
}
