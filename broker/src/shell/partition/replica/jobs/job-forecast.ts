/**
 * Foresees which jobs the waiting commands will create. Their activation is appended in the same
 * batch, so a worker that waits gets them one commit earlier. A wrong guess costs an activation that
 * finds no job.
 */

import type { Effect } from '../../../../core/engine/processing/step.ts';
import type { JobRow } from '../../../../core/engine/state/jobs.ts';
import type { Table } from '../../../../core/engine/state/table.ts';
import type { AnyCommand } from '../../../../core/protocol/record.ts';

/** After so many new entries, the forecast forgets everything and learns anew, which bounds its memory. */
const ENTRIES_MAX = 10_000;
/**
 * A job type stays expected until this many commands in a row have created none. At a parallel join, only the last branch creates the job.
 */
export const MISSES_MAX = 8;
/**
 * A long batch gets an activation after each so many expected jobs of a type. Workers then begin while the rest is processed. With one
 * activation at the end, broker and workers would wait for each other in turn.
 */
export const JOBS_PER_SLICE = 64;

/** What the jobs of a command depend on: a new instance of a process, or an element whose job is done or whose message has come. */
export interface JobOrigin {
  /** Id of the process, or the key of its definition. */
  readonly process: string | number;
  /** Empty for a new instance. */
  readonly elementId: string;
}

/** The jobs of one type that commands of one origin create. */
interface Made {
  readonly type: string;
  /** As many as the last command that has created any. */
  jobs: number;
  misses: number;
}

/** The forecast of one partition. It expects of a command what the last ones of its kind have done. */
export class JobForecast {
  readonly #jobs: Table<number, JobRow>;
  readonly #expect: (type: string, jobs: number) => void;
  /** By process and element. */
  readonly #made = new Map<JobOrigin['process'], Map<string, Made[]>>();
  /** Entries that were added to {@link #made} since it was empty. */
  #entries = 0;
  /** Number of jobs that the waiting commands will probably create, by type. */
  #expected = new Map<string, number>();

  /**
   * `expect` gets the number of jobs of a type that the batch so far will probably create. Completing a paged-out job yields no forecast.
   */
  constructor(jobs: Table<number, JobRow>, expect: (type: string, jobs: number) => void) {
    this.#jobs = jobs;
    this.#expect = expect;
  }

  /** Must be called with each command that waits for the next batch. */
  waiting(command: AnyCommand): void {
    const origin = this.originOf(command);
    const made = origin && this.#made.get(origin.process)?.get(origin.elementId);
    if (made === undefined) return;
    for (const { type, jobs } of made) {
      const before = this.#expected.get(type) ?? 0;
      this.#expected.set(type, before + jobs);
      if ((before % JOBS_PER_SLICE) + jobs >= JOBS_PER_SLICE) this.#expect(type, before + jobs);
    }
  }

  /** Must be called before the waiting commands are appended. Tells of all expected jobs, and forgets them. */
  endBatch(): void {
    const expected = this.#expected;
    if (expected.size === 0) return;
    this.#expected = new Map();
    for (const [type, jobs] of expected) this.#expect(type, jobs);
  }

  /**
   * To be read before the command is processed. Undefined: the command creates no job, or concerns a job in a named queue. The job types in
   * a queue share its limit, and an early activation would jump their order.
   */
  originOf({ valueType, key, value, intent }: AnyCommand): JobOrigin | undefined {
    if (valueType === 'PROCESS_INSTANCE_CREATION' && value.enqueued.queue === '')
      return { process: value.bpmnProcessId === '' ? value.processDefinitionKey : value.bpmnProcessId, elementId: '' };
    // The command of another partition names the message, but not always the element.
    if (valueType === 'PROCESS_MESSAGE_SUBSCRIPTION' && intent === 'CORRELATE')
      return { process: value.bpmnProcessId, elementId: value.messageName };
    const job = valueType === 'JOB' && intent === 'COMPLETE' ? this.#jobs.get(key)?.value : undefined;
    return job?.run.queue === '' ? { process: job.processDefinitionKey, elementId: job.elementId } : undefined;
  }

  /** Learns from a command that was processed. */
  processed(origin: JobOrigin | undefined, effects: readonly Effect[]): void {
    if (origin === undefined) return;
    if (this.#entries >= ENTRIES_MAX) {
      this.#made.clear();
      this.#entries = 0;
    }
    let made = this.#made.get(origin.process)?.get(origin.elementId);
    if (made !== undefined) for (const entry of made) entry.misses++;
    for (const effect of effects) {
      if (effect.kind !== 'jobsAvailable') continue;
      made ??= this.#open(origin);
      const entry = made.find(({ type }) => type === effect.type) ?? this.#add(made, effect.type);
      entry.jobs = entry.misses === 0 ? entry.jobs + 1 : 1;
      entry.misses = 0;
    }
    for (let at = (made?.length ?? 0) - 1; at >= 0; at--) if ((made?.[at]?.misses ?? 0) >= MISSES_MAX) made?.splice(at, 1);
  }

  #open({ process, elementId }: JobOrigin): Made[] {
    const made: Made[] = [];
    this.#made.set(process, (this.#made.get(process) ?? new Map<string, Made[]>()).set(elementId, made));
    return made;
  }

  #add(made: Made[], type: string): Made {
    const entry = { type, jobs: 0, misses: 0 };
    made.push(entry);
    this.#entries++;
    return entry;
  }
}
