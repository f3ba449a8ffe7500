/** The work that the benchmark `end-to-end` gives to each engine. */
import { readFileSync } from 'node:fs';
import { straightProcess } from '../load/straight-process.ts';

/** The defaults of the flags, which are the same for both sides of a pair. */
export const END_TO_END_DEFAULTS = { 'in-flight': '256', 'warm-up': '10', seconds: '10' };

/** The names of the first four of five steps. */
export const FIRST_STEPS = ['check', 'reserve', 'charge', 'pack'];

/** A process whose last job has the type `work`. Its id is the name of the shape. Without resources, that job is enqueued. */
export interface Shape {
  readonly resources: readonly { readonly name: string; readonly content: Buffer }[];
  /** `id` is different for each instance. */
  variablesOf(id: number): Record<string, unknown>;
}

/** 460 bytes of JSON: what a single job gets, and what the last job of each shape returns. */
export function orderOf(id: number): { readonly id: number } & Record<string, unknown> {
  return { id, customer: { name: 'Test Customer', number: 12_345, tags: ['a', 'b'] }, total: 6.5, note: 'n'.repeat(350) };
}

/** 4 KB of JSON, most of it in one variable that only a script task reads. */
function faultReportOf(id: number): Record<string, unknown> {
  const log = Array.from({ length: 40 }, (_, line) => ({
    line,
    level: line % 9 === 0 ? 'error' : 'info',
    text: `kernel: block device sd${line} reports sector ${id + line} as pending, retry`,
  }));
  return { id, server: { name: `db-${id}`, rack: 'r12', model: id % 4 === 0 ? 'x1' : 'm5' }, disks: ['a', 'b', 'c'], log };
}

export const shapes: Readonly<Record<string, Shape>> = {
  job: { resources: [{ name: 'job.bpmn', content: straightProcess('job', [{ task: 'work' }]) }], variablesOf: orderOf },
  enqueue: { resources: [], variablesOf: orderOf },
  tasks: {
    resources: [
      { name: 'tasks.bpmn', content: straightProcess('tasks', [...FIRST_STEPS.map(() => ({ task: 'step' })), { task: 'work' }]) },
    ],
    variablesOf: orderOf,
  },
  // The handler has five durable steps.
  steps: { resources: [], variablesOf: orderOf },
  // 8 jobs, a script, a loop over three disks, a called process, a timer and a message.
  repair: {
    resources: [
      { name: 'fix.bpmn', content: straightProcess('fix', [{ task: 'step' }, { task: 'step' }]) },
      { name: 'repair.bpmn', content: readFileSync(new URL('repair.bpmn', import.meta.url)) },
    ],
    variablesOf: faultReportOf,
  },
};
