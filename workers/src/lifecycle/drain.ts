/**
 * How a worker stops: it requests no more jobs, lets handlers end, and aborts them at the deadline.
 * Every step has a limit.
 */

import { STOP_MS_MAX } from '../execution/attempt.ts';
import type { HeldJob } from '../execution/held-job.ts';
import type { Runner } from '../execution/runner.ts';
import type { Logger } from '../telemetry/log.ts';
import type { Duration } from '../time/duration.ts';
import { pause, type Timing, within } from '../time/timing.ts';

/** How to stop a worker. */
export interface DrainOptions {
  /** Time that running handlers get; default: the `drainDeadline` of the worker. */
  readonly deadline?: Duration;
}

/** What was left when the worker closed. */
export interface DrainReport {
  /** True when every handler ended before the deadline and the broker took every outcome. */
  readonly clean: boolean;
  /**
   * Jobs whose outcome the broker has not confirmed. Others can have them when their leases end.
   */
  readonly left: readonly { readonly type: string; readonly key: string; readonly cluster: string }[];
  /** How long it took, in milliseconds. */
  readonly tookMs: number;
}

/** What is to be stopped. */
export interface DrainContext {
  readonly timing: Timing;
  readonly log: Logger;
  readonly runner: Pick<Runner, 'held' | 'givingBack' | 'runningHooks'>;
  /** Jobs whose outcome the broker has not confirmed since the drain began. */
  readonly unconfirmed: DrainReport['left'];
  /** Stops requesting jobs, and returns those not yet begun to the broker. Resolves when all polls and streams have ended. */
  stopDemand(): Promise<unknown>;
  /** Whether a broker has yet to confirm that it sends no more jobs. */
  expectsJobs(): boolean;
  /** Aborts the commands that are under way, and repeats none. */
  abortCommands(): void;
  /** Closes the connections. */
  close(): Promise<unknown>;
}

/** Longest that the broker may take to confirm that the jobs of abandoned handlers are back, in milliseconds. */
const GIVE_BACK_MS_MAX = 300;
/** Longest that a drain takes beyond its deadline, in milliseconds. */
const OVERTIME_MS_MAX = 1_400;
/** Longest that aborted commands may take to end, in milliseconds. */
const ABORTED_COMMANDS_MS_MAX = 100;
/** Longest the connections may take to close, in milliseconds. */
const CLOSE_MS_MAX = 500;
/** Longest wait for polls and streams to end before the drain starts waiting for the held jobs, in milliseconds. */
const SOURCES_MS_MAX = 500;
/** How often it is checked whether the last job is settled, in milliseconds. */
const CHECK_MS = 20;
/** Jobs that a warning names, at most. */
const NAMED_JOBS_MAX = 20;

/**
 * Stops a worker within `deadlineMs` milliseconds, plus at most 1.4 s for aborted handlers and for
 * closing. Never rejects.
 */
export async function drain(context: DrainContext, deadlineMs: number): Promise<DrainReport> {
  const { timing, runner } = context;
  const { held, givingBack } = runner;
  const beganAtMs = timing.now();
  /** Waits until every job is settled, at most so long. */
  const settled = async (limitMs: number) => {
    const endMs = timing.now() + limitMs;
    while ((held.size + givingBack.size + runner.runningHooks > 0 || context.expectsJobs()) && timing.now() < endMs)
      await pause(timing, Math.min(CHECK_MS, endMs - timing.now()));
  };
  const leftMs = () => Math.max(0, beganAtMs + deadlineMs - timing.now());
  const sources = context.stopDemand();
  // Jobs that still arrive meanwhile are returned to the broker without being begun.
  await within(timing, Math.min(leftMs(), SOURCES_MS_MAX), sources);
  await settled(leftMs());
  const late = held.values();
  warnOfCutOff(context.log, late, deadlineMs);
  for (const { lease } of late) lease.abort('closing', 'The worker stops: its drain deadline has passed');
  // A handler that listens to its signal ends now. Its job is free for others as soon as the broker
  // has the command.
  const endMs = timing.now() + OVERTIME_MS_MAX;
  await settled(STOP_MS_MAX + GIVE_BACK_MS_MAX);
  context.abortCommands();
  await settled(ABORTED_COMMANDS_MS_MAX);
  const running = held.values().map(({ raw, task, cluster }) => ({ type: task.type, key: raw.key, cluster: cluster.id }));
  const left = [...running, ...context.unconfirmed];
  await within(timing, Math.min(CLOSE_MS_MAX, endMs - timing.now()), Promise.all([sources, context.close()]));
  return { clean: late.length + left.length + runner.runningHooks === 0, left, tookMs: timing.now() - beganAtMs };
}

function warnOfCutOff(log: Logger, held: readonly HeldJob[], deadlineMs: number): void {
  const cut = held.filter(({ phase, lease }) => phase === 'working' && !lease.lost);
  if (cut.length === 0) return;
  const jobs = cut.slice(0, NAMED_JOBS_MAX).map(({ task, raw }) => `${task.type} ${raw.key}`);
  const message = 'drain deadline passed: running jobs are aborted, and will run again. Raise the drain deadline if they need longer';
  log.warn(message, { code: 'worker-drain-cut-off', deadlineMs, count: cut.length, jobs: jobs.join(', ') });
}
