/**
 * Implements `pause` and `resume` of a worker. A pause stops a job type's requests, ends its polls and streams, and returns the jobs that
 * wait for a batch to fill. `lanes` holds each job type's share of the worker's capacity.
 */

import type { Task } from '../task.ts';
import type { JobTypeCredits } from './credit-pool.ts';
import { createPauseSwitch, type PauseSwitch } from './pause-switch.ts';

/** The switches of a worker's types. */
export interface Pauses {
  switchOf(type: string): PauseSwitch;
  /** Pauses one type, or all. Throws a RangeError for a type the worker does not work on. */
  pause(type: string | undefined, lanes: ReadonlyMap<string, JobTypeCredits>): void;
  /** Resumes one type, or all. Its batches accept jobs again, unless the worker `isDraining`. Throws like `pause`. */
  resume(type: string | undefined, lanes: ReadonlyMap<string, JobTypeCredits>, isDraining: boolean): void;
  /** Ends the sources of all types. */
  stop(): void;
}

/** All types of these tasks, none of them paused. */
export function createPauses(tasks: readonly Task[]): Pauses {
  const switches = new Map(tasks.map(({ type }) => [type, createPauseSwitch()]));
  const switchOf = (type: string): PauseSwitch => {
    const found = switches.get(type);
    if (found) return found;
    const known = [...switches.keys()].map((name) => `'${name}'`).join(', ');
    throw new RangeError(`Expected a type this worker works on (${known}), but got '${type}'`);
  };
  const chosen = (type: string | undefined): readonly Task[] => {
    if (type === undefined) return tasks;
    switchOf(type);
    return tasks.filter((task) => task.type === type);
  };
  return {
    switchOf,
    pause(type, lanes) {
      for (const task of chosen(type)) {
        lanes.get(task.type)?.pause();
        switchOf(task.type).pause();
        task.waiting.giveBack();
      }
    },
    resume(type, lanes, isDraining) {
      for (const task of chosen(type)) {
        lanes.get(task.type)?.resume();
        if (!isDraining) task.waiting.open();
        switchOf(task.type).resume();
      }
    },
    stop() {
      for (const wanted of switches.values()) wanted.stop();
    },
  };
}
