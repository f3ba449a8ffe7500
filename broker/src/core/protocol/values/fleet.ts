/** Records of a cluster in a fleet: the list of clusters, and the definitions that the home sends. */

import { bytes, definitionKey, enumValue, flag, int, list, shape, since, text } from '../field.ts';
import { valueType } from '../value-type.ts';
import { dividedFlag, limitFields } from './job-limit.ts';
import { suspensionFields } from './suspension.ts';

/** When all clusters have this feature level, the list says which of them have an archive. */
export const ARCHIVE_MARK_LEVEL = 6;

/** See `ClusterEntry` in `fleet.proto`. */
export const clusterEntry = shape({
  id: int(),
  identity: text(),
  timeline: int(),
  addresses: list(text()),
  site: text(),
  weight: int(100),
  state: enumValue(['joining', 'active', 'draining', 'lost'], 'joining'),
  isForeign: flag(),
  partitionCount: int(),
  routedCount: int(),
  joinedAt: int(),
  formerSets: list(int()),
  heldHashes: list(int()),
  /** See `message-places.ts`, as for the next ones. Elements subscribe in the cluster for the keys of which it is a place among these. */
  rivals: since(3, int()),
  /** Rivals that it has lost. Elements may not have subscribed for its new keys yet, so it takes no messages with them. */
  formerRivals: since(3, int()),
  /** Elements also subscribe for the keys with these hashes. */
  strayHashes: since(3, list(int())),
  /** It may have strays that neither the rivals nor the hashes cover. */
  isUnsearched: since(3, flag()),
  /** The version of the list in which it has last got further keys. */
  placedAt: since(3, int()),
  /** The weights that each of the `formerSets` had. Those beyond its end were equal. */
  formerWeights: since(3, list(list(int()))),
  /** Elements also subscribe for the keys of which it is a place by these, until it has looked for its strays. */
  strayWeights: since(3, list(list(int()))),
  /** It has had an archive, from which a standby or a restore can bring its ids back. */
  hasArchive: since(ARCHIVE_MARK_LEVEL, flag()),
});

/** See `ClusterList` in `fleet.proto`. */
export const clusterList = shape({
  fleetId: text(),
  epoch: int(1),
  forcedBy: int(),
  version: int(1),
  homeId: int(),
  keyClusterId: int(),
  era: int(1),
  clusters: list(clusterEntry),
  /** All clusters have the feature level for `message-places.ts`. */
  hasPlaces: since(3, flag()),
  /** The weights by which clusters own routing keys and are places. See `weighted-scores.ts`. Empty without places. */
  ownerWeights: since(3, list(int())),
  /** They become the `ownerWeights` when elements have subscribed by them, too. */
  nextWeights: since(3, list(int())),
});

/**
 * What a home needs from the one before it. `firstKey`: definitions below it are older than the last forced home.
 * `timers`: the open timer start events, while `hasTimers` says that the new home has not taken them yet.
 * `deletedVersions`: processes whose highest version was deleted, so that its number is not used again.
 */
const succession = shape({
  firstKey: int(),
  hasTimers: flag(),
  timers: list(shape({ processDefinitionKey: definitionKey(), targetElementId: text(), dueDate: int(), repetitions: int() })),
  deletedVersions: list(shape({ name: text(), highest: int() })),
});

/** The latest version of a process, with its open timer start events. The others have fired for the last time. */
const scheduledProcess = shape({
  processDefinitionKey: definitionKey(),
  timers: list(shape({ targetElementId: text(), dueDate: int(), repetitions: int() })),
});

/**
 * FLEET: what a partition knows of its fleet. CHANGED has all of it: `list` and `succession`, which the home decides;
 * the `identity` and `timeline` of the own cluster; the `revision` of the home's definitions that the cluster has, and the highest one
 * that it has received (`knownRevision`); and whether it takes no creates until it has that one (`isBehind`).
 *
 * - JOIN makes a cluster a member, if its definitions still have the `digest`. The keys of all its partitions then go on
 *   above `keyFloor`. ADOPT brings it a newer list.
 * - ADD, WEIGH, DRAIN, ACTIVATE, LOSE and REMOVE are what operators ask the home about `cluster`. FORCE goes to the new home.
 * - RELOCATE tells the home of the promoted standby of `cluster`, which has lost nothing since the `timeline`.
 * - UPDATE, PROMOTE, SETTLE, PLACE and HAND_OVER are what the home does by itself when the other clusters are ready for it.
 *   These and REMOVE name the `listVersion` for which that was seen. The `list` of PLACE has `hasPlaces`, the `ownerWeights`
 *   and the entries that change.
 * - RELEASE answers the deployments up to `revision`. DISTRIBUTE brings a change to the other partitions.
 * - SCHEDULE brings another cluster the `schedule` of the home. FORCE has the furthest one that the caller has found.
 * - MOVES_RELEASED names the `releasedMoves` of a partition by their wire keys. REMOVE hands those of its cluster to the home.
 * - KEEP_ZONE sets the `keptZone`, the time zone that the own cluster uses in place of that of its brokers.
 */
export const fleet = valueType({
  number: 221,
  level: 2,
  keyOwner: 'deployment',
  intents: {
    JOIN: 0,
    ADOPT: 1,
    ADD: 2,
    WEIGH: 3,
    DRAIN: 4,
    ACTIVATE: 5,
    LOSE: 6,
    REMOVE: 7,
    FORCE: 8,
    UPDATE: 9,
    PROMOTE: 10,
    SETTLE: 11,
    HAND_OVER: 12,
    RELEASE: 13,
    DISTRIBUTE: 14,
    CHANGED: 15,
    RELOCATE: 16,
    SCHEDULE: 17,
    SCHEDULED: 18,
    MOVES_RELEASED: 19,
    KEEP_ZONE: 20,
    PLACE: 21,
  },
  intentLevels: { SCHEDULE: 3, SCHEDULED: 3, MOVES_RELEASED: 3, KEEP_ZONE: 3, PLACE: 3 },
  fields: {
    list: clusterList,
    succession,
    identity: text(),
    revision: int(),
    knownRevision: int(),
    isBehind: flag(),
    cluster: clusterEntry,
    listVersion: int(),
    digest: text(),
    timeline: int(),
    keyFloor: int(),
    schedule: since(3, list(scheduledProcess)),
    releasedMoves: since(3, list(text())),
    keptZone: since(3, text()),
    /** By cluster id: a pairing that has ended here, although the list of a forced home has it; or 0. */
    endedPairings: since(3, list(int())),
  },
});

/**
 * FLEET_COPY: one step that brings the definitions of a cluster closer to those that the home `homeId` has at `revision`.
 * It stores an encoded `deployment` with the keys of the home, or deletes `deletedKey`, or neither. The last step has the
 * `digest` of all definitions. `isBehind`: the home has answered deployments that the cluster lacks.
 */
export const fleetCopy = valueType({
  number: 222,
  level: 2,
  keyOwner: 'deployment',
  intents: { APPLY: 0 },
  fields: {
    fleetId: text(),
    epoch: int(),
    homeId: int(),
    revision: int(),
    deployment: bytes(),
    deletedKey: definitionKey(),
    digest: text(),
    isBehind: flag(),
    /** Of the last step for a cluster that is behind: the processes and job types that the home has suspended. */
    suspensions: list(shape(suspensionFields)),
    /** The same for the limits of job types. */
    limits: list(shape({ ...limitFields, isDivided: dividedFlag })),
  },
});
