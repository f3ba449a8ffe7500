/** The dependencies of a leader's loop, which appends, commits and processes commands. All stages of the loop share this object. */

import type { Engine } from '../../../../core/engine/engine.ts';
import type { FleetState } from '../../../../core/engine/state/fleet.ts';
import type { Pieces } from '../../../platform/event-loop.ts';
import type { Random } from '../../../platform/random.ts';
import type { Timers } from '../../../platform/timers.ts';
import type { DiskMonitor } from '../disk-monitor.ts';
import type { PageStore } from '../state/page-store.ts';
import type { Effects } from './effects.ts';
import type { LogClock } from './log-clock.ts';
import type { Replication } from './replication.ts';
import type { Requests } from './requests.ts';

/** The replica, as its loop sees it. */
export interface LoopOwner {
  /**
   * Every event of every command up to `processedPosition` is committed, so the state may be stored. Returns whether
   * that took some milliseconds, so that other work needs a turn.
   */
  eventsCommitted(processedPosition: number): boolean;
  /** The loop has stopped because of a fault. */
  fail(reason: string): void;
}

export interface PartitionLoopParts {
  readonly owner: LoopOwner;
  readonly engine: Engine;
  readonly pages: PageStore;
  readonly replication: Replication;
  readonly disk: Pick<DiskMonitor, 'refusal' | 'allowanceRefusal'>;
  readonly effects: Pick<Effects, 'execute' | 'expectJobs' | 'isLedHere'>;
  /** Outlives the loop, so that no request number is ever used twice. */
  readonly requests: Requests;
  readonly clock: LogClock;
  monotonicMs(): number;
  readonly random: Random;
  readonly timers: Timers;
  /** Cuts long work into time slices, between which the event loop runs. */
  readonly pieces: Pieces;
  readonly metrics: Record<string, number>;
  /**
   * The build of this broker. Answers leave before their events are committed only if the log names this build. Undefined: they always do.
   */
  readonly build?: string | undefined;
  /** Whether the broker has no other partition and no cluster, so that a sync may block its thread. Default: false. */
  readonly isOnlyPartition?: (() => boolean) | undefined;
  /** Whether the partition has other replicas. Default: false. */
  readonly hasFollowers?: () => boolean;
  /** Whether timers and time-outs must wait, because this broker has just started and has not caught up with its fleet. Default: false. */
  readonly holdsDueWork?: ((known: FleetState) => boolean) | undefined;
}

/** Adds to a counter of the partition. */
export function count(metrics: Record<string, number>, name: string, by: number): void {
  metrics[name] = (metrics[name] ?? 0) + by;
}
