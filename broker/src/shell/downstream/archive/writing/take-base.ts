/** Takes a base: a full backup of the state and the history of a partition, which is copied to the archive while the partition goes on. */
import { isProblem } from '../../../../core/protocol/problem.ts';
import { RECORD_FORMAT } from '../../../../core/protocol/record-codec.ts';
import { beginsLog, FIRST_POSITION } from '../../../partition/replica/raft/raft-entries.ts';
import type { Snapshot } from '../../../partition/store/snapshot.ts';
import { sleep } from '../../../platform/timers.ts';
import { HISTORY_BUSY } from '../../read-model/copy/history-snapshot.ts';
import { type Base, type BaseFacts, putBase } from '../format/bases.ts';
import type { PartitionPlace } from '../format/timelines.ts';
import { ArchiveError } from '../stores/archive-store.ts';
import type { ArchiveEnd } from './archive-end.ts';
import { type ArchivedReplica, type ArchiverParts, partitionCountOf } from './archiver-parts.ts';

/** A history that cannot be copied is tried so often, with this pause in milliseconds. Then the base has none. */
const HISTORY_TRIES = 5;
const HISTORY_PAUSE_MS = 1_000;

export interface BaseOrder {
  readonly parts: ArchiverParts;
  readonly replica: ArchivedReplica;
  readonly place: PartitionPlace;
  /** Ends the copy. */
  readonly signal: AbortSignal;
}

/** Writes an empty base. If the log is archived from its first record, a restore can begin with the empty state. */
export function putOrigin(order: BaseOrder, timeMs: number): Promise<Base> {
  const first = Math.max(FIRST_POSITION, order.replica.committedLog.log.firstPosition);
  const positions = { position: 0, firstLogPosition: first, lastLogPosition: first };
  return putBase(order.place, { ...factsOf(order), ...positions, causes: [], timeMs, reason: 'origin' }, {}, order.parts.compress);
}

/** `end` is the end of the archived log. Rejects if the base would need log from before the last gap (`end.runPosition`). */
export async function takeBase(order: BaseOrder, reason: BaseFacts['reason'], end: ArchiveEnd): Promise<Base> {
  const { parts, replica, place, signal } = order;
  const history = await historyFrom(order, end.runPosition);
  let state: Snapshot<Uint8Array> | undefined;
  try {
    signal.throwIfAborted();
    state = await replica.storedState();
    const firstLogPosition = neededFrom(Math.min(state.position, history?.position ?? state.position), end.runPosition);
    if (firstLogPosition < end.runPosition)
      throw new ArchiveError(
        `the stored state of partition ${place.partitionId} is older than the archived log: try again in some seconds`,
      );
    const { committedPosition, term } = replica.partition.status();
    const facts: BaseFacts = {
      ...factsOf(order),
      timeMs: Math.max(parts.platform.clock.nowMs(), end.untilMs),
      reason,
      position: state.position,
      firstLogPosition,
      lastLogPosition: committedPosition,
      historyPosition: history?.position,
    };
    return await putBase(place, facts, { state: chunksOf(state, signal), history: chunksOf(history, signal) }, parts.compress, term);
  } finally {
    await Promise.all([state?.close(), history?.close()]);
  }
}

/** The first position of the log that a copy at `position` needs. */
function neededFrom(position: number, runPosition: number): number {
  return Math.max(beginsLog(runPosition) ? runPosition : 0, FIRST_POSITION, position + 1);
}

function factsOf({
  parts,
  replica,
  place,
}: BaseOrder): Pick<BaseFacts, 'partitionCount' | 'deletion' | 'causes' | 'identity' | 'level' | 'recordFormat' | 'build'> {
  const { partition, timeline, removal } = replica.state();
  return {
    partitionCount: partitionCountOf(parts, replica),
    deletion: removal.deletion,
    causes: timeline.causes,
    identity: place.timeline,
    level: partition.level,
    recordFormat: RECORD_FORMAT,
    build: parts.build,
  };
}

/** A base without the history is better than none: a restore then builds it from the state, without finished instances. */
async function historyFrom({ parts, place, signal }: BaseOrder, runPosition: number): Promise<Snapshot<Uint8Array> | undefined> {
  for (let tries = 1; parts.history !== undefined && !signal.aborted; tries++) {
    const history = await parts.history(place.partitionId);
    if (!isProblem(history) && neededFrom(history.position, runPosition) >= runPosition) return history;
    if (!isProblem(history)) await history.close();
    if (history === HISTORY_BUSY) tries = 0;
    if (tries === HISTORY_TRIES) {
      const cause = isProblem(history) ? history.problem : 'it is behind the archived log';
      parts.log.warn(
        { partition: place.partitionId },
        `this base lacks the history (${cause}): run \`millrace backup\` when it works again`,
      );
      break;
    }
    await sleep(parts.platform.timers, HISTORY_PAUSE_MS);
  }
  return undefined;
}

async function* chunksOf(snapshot: Snapshot<Uint8Array> | undefined, signal: AbortSignal): AsyncIterable<Uint8Array> {
  for await (const chunk of snapshot?.chunks ?? []) {
    yield chunk;
    signal.throwIfAborted();
  }
}
