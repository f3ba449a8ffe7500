/** Checks the promises of suspensions on the events of one partition. It knows nothing of the engine's state. */
import type { AnyRecord, RecordOf } from '../../../broker/src/core/protocol/record.ts';

/** Events with which a token moves. */
const MOVES: ReadonlySet<string> = new Set(['ELEMENT_ACTIVATING', 'ELEMENT_COMPLETING', 'SEQUENCE_FLOW_TAKEN']);

interface Instance {
  readonly process: string;
  readonly caller: number;
  /** Variables of the messages and signals that have reached it, and that have not started their handler yet. */
  readonly taken: string[];
}

/** Give it all events of a partition in their order. It throws an `Error` at the first broken promise. */
export class SuspensionChecker {
  /** `PROCESS name` and `JOB_TYPE name`. */
  readonly named = new Set<string>();
  readonly running = new Map<number, Instance>();
  readonly suspended = new Set<number>();
  /** Variables of the messages that instances have taken, and neither handled nor returned. */
  readonly owed = new Set<string>();
  /** For the variables of each message, how often it was returned minus how often it was published again. */
  readonly returns = new Map<string, number>();
  /** Instances that wait for the signal `ping`. */
  readonly #listening = new Set<number>();
  readonly #instanceOfJob = new Map<number, number>();
  /** Jobs whose worker was told that they are completed. */
  readonly #reported = new Set<number>();

  event(record: AnyRecord): void {
    const { key, intent } = record;
    if (record.valueType === 'SUSPENSION') toggle(this.named, `${record.value.kind} ${record.value.name}`, intent === 'SUSPENDED');
    else if (record.valueType === 'INSTANCE_SUSPENSION') toggle(this.suspended, key, intent === 'SUSPENDED');
    else if (record.valueType === 'PROCESS_INSTANCE') this.#element(record);
    else if (record.valueType === 'TIMER' && intent === 'TRIGGERED') this.#mayMove(record.value.processInstanceKey, 'a timer fired');
    else if (record.valueType === 'JOB' && intent === 'CREATED') this.#instanceOfJob.set(key, record.value.processInstanceKey);
    else if (record.valueType === 'JOB_BATCH') for (const job of record.value.jobKeys) this.#activated(job, record.value.type);
    else this.#messageOrSignal(record);
  }

  #messageOrSignal(record: AnyRecord): void {
    const { valueType, intent } = record;
    if (valueType === 'PROCESS_MESSAGE_SUBSCRIPTION' && intent === 'CORRELATED') {
      this.running.get(record.value.processInstanceKey)?.taken.push(record.value.variables);
      this.owed.add(record.value.variables);
    } else if (valueType === 'SIGNAL_SUBSCRIPTION' && record.value.signalName === 'ping') {
      toggle(this.#listening, record.value.catchEventInstanceKey, intent === 'CREATED');
    } else if (valueType === 'SIGNAL' && intent === 'BROADCASTED' && record.value.signalName === 'ping') {
      for (const key of this.#listening) this.running.get(key)?.taken.push(record.value.variables);
    } else if (valueType === 'HELD_COMMAND' && intent === 'RETURNED') {
      if (!this.owed.delete(record.value.variables)) throw new Error(`message ${record.value.variables} was returned without being held`);
      this.#countReturn(record.value.variables, 1);
    } else if (valueType === 'MESSAGE' && intent === 'PUBLISHED' && record.value.onlyProcessId !== '') {
      this.#countReturn(record.value.variables, -1);
    } else if (valueType === 'PROCESS_EVENT' && intent === 'TRIGGERING' && record.value.startsElementId !== '') this.#handled(record);
  }

  #countReturn(variables: string, change: number): void {
    this.returns.set(variables, (this.returns.get(variables) ?? 0) + change);
  }

  /** Give it the answers to callers, too. */
  answer({ valueType, intent, key }: AnyRecord): void {
    if (valueType === 'JOB' && intent === 'COMPLETED') this.#reported.add(key);
  }

  #element({ key, intent, value }: RecordOf<'PROCESS_INSTANCE'>): void {
    if (value.flowScopeKey >= 0) {
      if (MOVES.has(intent)) this.#mayMove(value.processInstanceKey, `${value.elementId} had ${intent}`);
    } else if (intent === 'ELEMENT_ACTIVATING') {
      this.running.set(key, { process: value.bpmnProcessId, caller: value.parentProcessInstanceKey, taken: [] });
    } else if (intent === 'ELEMENT_COMPLETED' || intent === 'ELEMENT_TERMINATED') {
      this.running.delete(key);
      this.suspended.delete(key);
    }
  }

  #handled({ value }: RecordOf<'PROCESS_EVENT'>): void {
    const oldest = this.running.get(value.processInstanceKey)?.taken.shift();
    if (oldest !== value.variables) throw new Error(`instance ${value.processInstanceKey} has handled ${value.variables} before ${oldest}`);
    this.owed.delete(value.variables);
  }

  #activated(job: number, type: string): void {
    if (this.named.has(`JOB_TYPE ${type}`)) throw new Error(`job ${job} was activated while its type was suspended`);
    if (this.#reported.has(job)) throw new Error(`job ${job} was activated after its completion was accepted`);
    this.#mayMove(this.#instanceOfJob.get(job) ?? -1, `job ${job} was activated`);
  }

  #mayMove(instanceKey: number, what: string): void {
    for (let key = instanceKey, found = this.running.get(key); found !== undefined; key = found.caller, found = this.running.get(key))
      if (this.suspended.has(key) || this.named.has(`PROCESS ${found.process}`))
        throw new Error(`${what} while instance ${instanceKey} was suspended`);
  }
}

function toggle<T>(set: Set<T>, member: T, isIn: boolean): void {
  if (isIn) set.add(member);
  else set.delete(member);
}
