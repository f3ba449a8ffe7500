/**
 * Plain runs: the compact form of enqueued jobs. The job's row holds the input, and also stands for the rows of the process instance, its
 * task and its variables. As soon as any code asks for one of those, the run is expanded to ordinary rows. That changes no result and has
 * no event, so replicas may keep one run in different forms.
 */
import { elementsOfRun, variablesOfRun } from '../../protocol/expand-record.ts';
import { type ElementInstances, newElementRow } from './element-instances.ts';
import type { JobRow, Jobs } from './jobs.ts';
import { PagedMap } from './paged-map.ts';
import type { Table, TableRow } from './table.ts';
import { TABLES } from './tables.ts';
import type { UndoLog } from './undo-log.ts';

/** The ordinary rows that a row stands for. All but that of a plain run stand for themselves. */
export function expandRow<R extends TableRow>(stored: R): readonly (R | (TableRow & { readonly key: number }))[] {
  if (stored.table !== TABLES.jobs || (stored.row as JobRow).input === undefined) return [stored];
  const { input = '', ...job } = stored.row as JobRow;
  const { processInstanceKey, elementInstanceKey } = job.value;
  const { process, task } = elementsOfRun(job.value);
  const elements = [newElementRow(processInstanceKey, process, 'ACTIVATED'), newElementRow(elementInstanceKey, task, 'ACTIVATED')] as const;
  elements[1].jobKey = stored.key as number;
  return [
    { ...stored, row: job },
    ...elements.map((row) => ({ table: TABLES['element-instances'], key: row.key, row })),
    ...variablesOfRun(job.value, input).map((row) => ({ table: TABLES.variables, key: row.key, row })),
  ];
}

/** The plain runs in memory. */
export class PlainRuns {
  readonly #undoLog: UndoLog;
  readonly #jobs: Table<number, JobRow>;
  readonly #jobByInstance = new PagedMap<number, number>();

  constructor(undoLog: UndoLog, elements: ElementInstances, jobs: Jobs) {
    this.#undoLog = undoLog;
    this.#jobs = jobs.table;
    jobs.table.watch((key, before, after) => {
      const isPlain = after?.input !== undefined;
      if (isPlain === (before?.input !== undefined)) return;
      const { processInstanceKey, processDefinitionKey } = ((after ?? before) as JobRow).value;
      if (isPlain) this.#jobByInstance.set(processInstanceKey, key);
      else this.#jobByInstance.delete(processInstanceKey);
      elements.countPagedOut(processDefinitionKey, isPlain ? 1 : -1);
    });
    elements.expandWith(this);
    jobs.expandWith(this);
  }

  get size(): number {
    return this.#jobByInstance.size;
  }

  /** The key of the job of a plain run, by that of its instance or its task; -1 if it is no such key. */
  jobKeyOf(key: number): number {
    if (this.#jobByInstance.size === 0 || key < 0) return -1;
    // A job is created right after its task.
    return this.#jobByInstance.get(key) ?? (this.#jobs.get(key + 1)?.input === undefined ? -1 : key + 1);
  }

  /** The row of a plain run, by the key of its instance. */
  get(processInstanceKey: number): JobRow | undefined {
    const jobKey = this.#jobByInstance.get(processInstanceKey);
    return jobKey === undefined ? undefined : this.#jobs.get(jobKey);
  }

  /** Turns the plain run of an instance or a task into ordinary rows. Returns false if there is none. */
  expand(elementKey: number): boolean {
    const jobKey = this.jobKeyOf(elementKey);
    if (jobKey < 0) return false;
    for (const { table, key, row } of expandRow({ table: TABLES.jobs, key: jobKey, row: this.#jobs.get(jobKey) as object }))
      (this.#undoLog.tables.get(table) as Table<number, object>).put(key, row);
    return true;
  }
}
