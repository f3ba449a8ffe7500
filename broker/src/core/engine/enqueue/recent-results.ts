/** The results of runs that have just completed. Only the leader has them; whatever it has forgotten is in the history. */
import { isJobDefinition } from '../../protocol/job-definition.ts';
import type { AnyRecord } from '../../protocol/record.ts';
import type { Value } from '../../protocol/value-types.ts';
import type { State } from '../state/state.ts';

/** A generation takes results for so long, and is forgotten after twice that. Milliseconds. */
export const GENERATION_MS = 1_000;
const GENERATION_RESULTS_MAX = 2_000;
/** Of all its results together, in UTF-16 units. */
export const GENERATION_LENGTH_MAX = 1024 * 1024;

type Job = Value<'JOB'>;
type Result = Pick<Job, 'tenantId' | 'bpmnProcessId' | 'variables'>;

class Generation {
  /** By the key of the instance. */
  readonly results = new Map<number, Result>();
  readonly sinceMs: number;
  length = 0;

  constructor(sinceMs: number) {
    this.sinceMs = sinceMs;
  }
}

/** Forgets a whole generation at a time, so a result costs one insertion and no deletion. */
export class RecentResults {
  #young: Generation | undefined;
  #old: Generation | undefined;

  get(processInstanceKey: number, nowMs: number): Result | undefined {
    this.#expire(nowMs);
    return this.#young?.results.get(processInstanceKey) ?? this.#old?.results.get(processInstanceKey);
  }

  /** Must be called with the records of each step, once that cannot be undone. */
  note(records: readonly AnyRecord[], { definitions }: State, nowMs: number): void {
    this.#expire(nowMs);
    let job: Job | undefined;
    for (const record of records) {
      if (record.intent === 'COMPLETED') {
        if (record.valueType === 'PLAIN_RUN') this.#add(record.value.job, nowMs);
        else if (record.valueType === 'JOB') job = record.value;
      } else if (record.key === job?.processInstanceKey && record.intent === 'ELEMENT_COMPLETED') {
        const definition = definitions.get(job.processDefinitionKey);
        if (definition !== undefined && isJobDefinition(definition.value)) this.#add(job, nowMs);
      } else if (record.valueType === 'HISTORY_DELETION') {
        // The record does not name the runs that the deleted instance has called.
        this.#young = this.#old = undefined;
      }
    }
  }

  #add({ processInstanceKey, tenantId, bpmnProcessId, variables }: Job, nowMs: number): void {
    if (variables.length > GENERATION_LENGTH_MAX) return;
    let young = this.#young;
    if (
      young === undefined ||
      nowMs - young.sinceMs >= GENERATION_MS ||
      young.results.size === GENERATION_RESULTS_MAX ||
      young.length + variables.length > GENERATION_LENGTH_MAX
    ) {
      this.#old = young;
      this.#young = young = new Generation(nowMs);
    }
    young.results.set(processInstanceKey, { tenantId, bpmnProcessId, variables });
    young.length += variables.length;
  }

  #expire(nowMs: number): void {
    if (this.#old !== undefined && nowMs - this.#old.sinceMs >= 2 * GENERATION_MS) this.#old = undefined;
    if (this.#young !== undefined && nowMs - this.#young.sinceMs >= 2 * GENERATION_MS) this.#young = undefined;
  }
}
