/**
 * Notices that the commands of a cluster hang while its heartbeats work, as they do when a disk stalls. It counts commands by the tick in
 * which they were sent, so a command needs no timer, and a pause of the proxy is not blamed on the cluster.
 */
import { type Status, status } from '../../../core/protocol/status.ts';
import type { CommandRpc } from '../service/context/command-rpc.ts';
import { type Operation, operations } from '../service/operations/operations.ts';
import { PROBE_MS } from './cluster-health.ts';

/** The operations that are watched. Others can take long on purpose, waiting for a listener or for another cluster. */
const PROMPT_OPERATIONS: ReadonlySet<Operation> = new Set([
  operations.createProcessInstance,
  operations.createProcessInstances,
  operations.enqueueJob,
  operations.enqueueJobs,
  operations.publishMessage,
]);

/** Whether a sound cluster answers the command as soon as it is in the log. */
export function isPrompt<Request, Response>(rpc: CommandRpc<Request, Response>, request: Request): boolean {
  return PROMPT_OPERATIONS.has(rpc.operation) && rpc.resultTimeoutOf?.(request) === undefined;
}

/** The commands that were sent between two ticks. */
interface Cohort {
  open: number;
  isOverdue: boolean;
}

/** `recovered`: the overdue commands were only slow. `expired`: some have ended without a result, so the cause may last. */
export type StallChange = 'stalled' | 'recovered' | 'expired';

export class CommandWatch {
  /** Whether a command was overdue at the last tick. */
  isStalled = false;
  readonly #timeoutTicks: number;
  #newest: Cohort = { open: 0, isOverdue: false };
  /** Those before the newest that are not overdue yet, oldest first. */
  readonly #recent: Cohort[] = [];
  #overdue = 0;
  #hasExpired = false;
  #ticksWithoutResult = 0;

  /** `timeoutMs`: a command without an answer for so long is overdue. */
  constructor(timeoutMs: number) {
    this.#timeoutTicks = Math.ceil(timeoutMs / PROBE_MS);
  }

  /**
   * Whether it is stalled and finishes no command at all. A cluster that is overloaded, or has lost only some partitions, still finishes
   * some.
   */
  get isHung(): boolean {
    return this.isStalled && this.#ticksWithoutResult > this.#timeoutTicks;
  }

  /** Counts a command that was sent. Pass the result to {@link answered}. */
  sent(): Cohort {
    this.#newest.open++;
    return this.#newest;
  }

  answered(cohort: Cohort, code: Status): void {
    cohort.open--;
    if (cohort.isOverdue) this.#overdue--;
    if (code === status.OK) this.#ticksWithoutResult = 0;
    else if (cohort.isOverdue) this.#hasExpired ||= code === status.DEADLINE_EXCEEDED || code === status.UNAVAILABLE;
  }

  /** Call it every {@link PROBE_MS}. */
  tick(): StallChange | undefined {
    this.#ticksWithoutResult++;
    this.#recent.push(this.#newest);
    this.#newest = { open: 0, isOverdue: false };
    const due = this.#recent.length > this.#timeoutTicks ? this.#recent.shift() : undefined;
    if (due !== undefined) {
      due.isOverdue = true;
      this.#overdue += due.open;
    }
    if (this.isStalled === this.#overdue > 0) return undefined;
    this.isStalled = !this.isStalled;
    const end = this.#hasExpired ? 'expired' : 'recovered';
    this.#hasExpired = false;
    return this.isStalled ? 'stalled' : end;
  }
}
