/**
 * Declares the records of a move, which takes a running process instance to another partition or cluster, where it gets new keys.
 *
 * The source partition *seals* (freezes) the instance and sends its rows of state with IMPORT. The target writes ARRIVED or DECLINED, and
 * reports that with CONCLUDE. The source then drops the rows (MOVED) or restores them (REFUSED). The move is *settled* when no message
 * subscription points to the source any more. "Moving an instance" in the engine's README has the full protocol.
 */
import { definitionKey, enumValue, type Field, flag, int, key, list, remoteKey, shape, since, text } from '../field.ts';
import { valueType } from '../value-type.ts';
import { instanceRows, keyPair, type NewerRows } from './instance-rows.ts';
import { scopes } from './schedule.ts';

const newerRows: Field<NewerRows> = instanceRows;

/**
 * Why an instance does not move.
 *
 * - BUSY: something is under way, and a later attempt may succeed.
 * - CALLED: it moves only with its root instance.
 * - BANNED: the engine has failed at it.
 * - AWAITED: its creator may wait for its result.
 * - SIGNAL: it waits for a signal, and `allowsSignals` is not set.
 * - HOLDS_ID: its business id, or the correlation key of the message that started it, belongs to a partition other than the target.
 * - TOO_LARGE: it has too many bytes, or too deep a chain of calls.
 * - NO_TARGET: the target does not exist, or takes no instances.
 * - NO_DEFINITION: the target lacks one of its process definitions.
 * - SUSPENDED: its process or one of its job types is suspended, but not at the target.
 * - STANDBY: the promotion of a standby could lose or double it.
 * - CANCELED: the move was called off.
 * - ENDED: it has ended while the move waited.
 */
const OBSTACLES = [
  'NONE',
  'BUSY',
  'CALLED',
  'BANNED',
  'AWAITED',
  'SIGNAL',
  'HOLDS_ID',
  'TOO_LARGE',
  'NO_TARGET',
  'NO_DEFINITION',
  'SUSPENDED',
  'STANDBY',
  'CANCELED',
  'ENDED',
] as const;

/**
 * INSTANCE_MOVE: a root instance goes to another partition with all that it has called. Clients give MOVE, CHECK and CANCEL
 * with the key of the instance, and get MOVED, CHECKED or REFUSED. MOVED ends the instance at the source, and ARRIVED begins it
 * at the target. The other records of the source have the key of the move.
 */
export const instanceMove = valueType({
  number: 245,
  level: 2,
  intents: {
    MOVE: 0,
    CHECK: 1,
    CHECKED: 2,
    CANCEL: 3,
    CANCELING: 4,
    STARTED: 5,
    POSTPONED: 6,
    CONTINUE: 7,
    SEALED: 8,
    REPEATED: 9,
    IMPORT: 10,
    ARRIVED: 11,
    DECLINED: 12,
    CONCLUDE: 13,
    MOVED: 14,
    REFUSED: 15,
    REMIND: 16,
    SETTLED: 17,
    FORGOTTEN: 18,
    JOB_RETURNED: 19,
  },
  fields: {
    processInstanceKey: key(),
    bpmnProcessId: text(),
    tenantId: text('<default>'),
    /** The target's cluster. In a command, -1 means any other active cluster. */
    clusterId: int(-1),
    /** The target's partition, within its cluster. In a command, 0 means any. */
    partitionId: int(),
    /** The instance moves although it may miss a signal that is broadcast meanwhile, or get it twice. */
    allowsSignals: flag(),
    /** How long the move waits for an instance that is busy, in milliseconds. The instance runs meanwhile. */
    timeoutMs: int(5_000),
    obstacle: enumValue(OBSTACLES, 'NONE'),
    reason: text(),
    /** The key of the root on the other partition. Of REMIND: the message that was offered. */
    otherKey: remoteKey(),
    /** The root and the instances that it has called. */
    instanceKeys: list(key()),
    /** The old and new keys of element instances, jobs, user tasks, incidents and message subscriptions. */
    keys: list(keyPair),
    /** How long the instance was frozen, from SEALED to MOVED, in milliseconds. */
    frozenMs: int(),
    rows: instanceRows,
    /** The size of the rows in their binary form. */
    bytes: int(),
    /** Names the move between the two partitions. */
    moveKey: remoteKey(),
    /** The source has settled all its moves to this target whose keys are below this one, so the target can forget them. */
    firstUnsettled: int(),
    /** Of CONTINUE: how often the move had been postponed when the command became due. */
    attempt: int(),
    /** Of CONCLUDE: no subscription has the address of the source any more. */
    isSettled: flag(),
    /** What the target must have in common with the source. */
    needs: shape({
      identity: text(),
      members: text(),
      definitions: list(shape({ key: definitionKey(), checksum: text() })),
      suspensions: list(text()),
    }),
    /** Jobs whose leases were given back at the source after SEALED. CONCLUDE lists those that the target has learned of. */
    returnedJobs: list(shape({ key: key(), deadline: int() })),
    /**
     * An IMPORT to another cluster has its rows in one of these fields instead of `rows`: the one for the feature level that is needed to
     * read them. An older build would misread newer rows in `rows`, but it skips unknown fields at the end of a record. It then finds no
     * rows, and refuses the instance.
     */
    rowsOfLevel3: since(3, newerRows),
    rowsOfLevel4: since(4, newerRows),
    rowsOfLevel5: since(5, newerRows),
    rowsOfLevel6: since(6, newerRows),
  },
});

/**
 * KEY_LOOKUP: asks a partition what has become of the first of `keys`. The response LOCATED is not written to the log, and has the current
 * keys in place of those that belong to the same instance. `place` says whether the instance runs HERE, is FROZEN here, or has LEFT for the
 * partition of the new keys. LIST asks for the instances that are frozen, or have left in the last `withinMs`. Its LOCATED has their former
 * keys.
 */
export const keyLookup = valueType({
  number: 246,
  level: 2,
  intents: { LOCATE: 0, LOCATED: 1, LIST: 2 },
  intentLevels: { LIST: 5 },
  fields: {
    keys: list(remoteKey()),
    place: enumValue(['UNKNOWN', 'HERE', 'FROZEN', 'LEFT'], 'UNKNOWN'),
    withinMs: since(5, int()),
    scopes: since(5, scopes),
  },
});
