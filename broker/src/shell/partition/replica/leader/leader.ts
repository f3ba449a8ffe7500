/**
 * Assembles the parts that a replica needs while it leads its partition: the loop that appends and processes commands, the executor of
 * their side effects, and the writer of the engine's settings. They are made anew for each term as the leader.
 */
import { Pieces } from '../../../platform/event-loop.ts';
import type { JobDispatch } from '../jobs/job-dispatch.ts';
import type { OpenPartitionOptions } from '../open-options.ts';
import type { Consensus } from '../raft/consensus.ts';
import type { ReplicaParts } from '../state/log-and-state.ts';
import type { ReplicaContents } from '../state/replica-contents.ts';
import { Effects } from './effects.ts';
import type { LeaderTime } from './leader-time.ts';
import { LogSettings } from './log-settings.ts';
import type { LoopOwner } from './loop-parts.ts';
import { PartitionLoop } from './partition-loop.ts';
import type { Requests } from './requests.ts';

/** What a replica has only while it leads. */
export interface Leader {
  readonly loop: PartitionLoop;
  readonly settings: LogSettings;
  readonly effects: Effects;
}

/** The parts of the replica that outlive its terms as the leader. */
interface LeaderParts {
  readonly options: OpenPartitionOptions;
  readonly parts: ReplicaParts;
  readonly contents: ReplicaContents;
  readonly consensus: Consensus;
  readonly dispatch: JobDispatch;
  readonly requests: Requests;
  readonly time: LeaderTime;
  readonly owner: LoopOwner;
}

/** Returns a leader that goes on where the log ends. Its loop processes nothing until it is resumed. */
export function createLeader(
  { options, parts, contents, consensus, dispatch, requests, time, owner }: LeaderParts,
  { processedPosition, lastTimestampMs }: { readonly processedPosition: number; readonly lastTimestampMs: number },
): Leader {
  const { platform, metrics, isOnlyPartition } = options;
  const { machine } = contents;
  const effects = new Effects(options, dispatch, contents.health);
  const loop = new PartitionLoop(
    {
      owner,
      engine: machine.engine,
      pages: machine.pages,
      replication: parts.replicate(consensus),
      disk: contents.health.disk,
      effects,
      requests,
      clock: time.begin(lastTimestampMs),
      monotonicMs: () => platform.clock.monotonicMs(),
      random: platform.random,
      timers: platform.timers,
      pieces: new Pieces(platform.clock),
      metrics,
      build: parts.group.builds?.own,
      isOnlyPartition,
      hasFollowers: () => !consensus.isAlone,
      holdsDueWork: options.fleetLink?.holdsDueWork,
    },
    contents.log.lastPosition,
    processedPosition,
  );
  const settings = new LogSettings(options, loop, machine.engine, time);
  return { loop, settings, effects };
}
