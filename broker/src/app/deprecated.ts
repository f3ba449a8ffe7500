/** Deprecated names and shapes of @millrace/broker, as thin forms of what replaces them. */
import { join } from 'node:path';
import type { OpenedPartition, OpenPartition, OpenPartitionOptions } from '../shell/partition/replica/open-options.ts';
import type { JobDemand, JobSubscription, Partition } from '../shell/partition/replica/partition.ts';
import type { Disk } from '../shell/platform/disk.ts';
import { type Platform, systemPlatform } from '../shell/platform/platform.ts';

type Optional<T, Names extends keyof T> = Omit<T, Names> & Partial<Pick<T, Names>>;
type OnlyRequired<T, Names extends keyof T> = Pick<T, Names> & Partial<Omit<T, Names>>;

/** A platform of the caller's own. What it leaves out is derived from the rest, or is the machine's. */
export interface OwnPlatform extends OnlyRequired<Omit<Platform, 'random' | 'disk'>, 'clock' | 'timers'> {
  /** The source of all random numbers. */
  readonly random: Optional<Platform['random'], 'bytes'>;
  /** Where the log is written. */
  readonly disk: Optional<Disk, 'removeInBackground' | 'removeDirectory'>;
}

/** Fields that records have got after 4f4a237c. */
type LaterField =
  | 'isInherited'
  | 'onlyChanged'
  | 'enqueued'
  | 'entryKey'
  | 'journalCalls'
  | 'journalEntries'
  | 'parkDelayMs'
  | 'openedAfter'
  | 'form'
  | 'messageNames'
  | 'isOverdue'
  | 'takenKey'
  | 'keptValue'
  | 'fanOutNumber'
  | 'fanOut'
  | 'stayMs'
  | 'keepsRate'
  | 'backoffFromMs'
  | 'backoffToMs'
  | 'lostLeases'
  | 'lostLeasesMax'
  | 'rowsOfLevel3'
  | 'rowsOfLevel4'
  | 'rowsOfLevel5'
  | 'outputs'
  | 'enqueuedAt'
  | 'run'
  | 'journal'
  | 'checkpoint'
  | 'jobId'
  | 'isStopped'
  | 'schedule'
  | 'schedules'
  | 'releasedMoves'
  | 'keptZone'
  | 'erasedMessages'
  | 'erasedRefusals'
  | 'erasedItems'
  | 'erasedEvaluations'
  | 'rewritesHistory'
  | 'lostUntil'
  | 'cutKey'
  | 'isShared'
  | 'endedPairings'
  | 'hasHeldOffer'
  | 'keepsReceived'
  | 'pairedAtMs'
  | 'hasPlaces'
  | 'rivals'
  | 'formerRivals'
  | 'strayHashes'
  | 'isUnsearched'
  | 'placedAt'
  | 'placing'
  | 'widenedKey'
  | 'isWidening'
  | 'weighing'
  | 'ownerWeights'
  | 'nextWeights'
  | 'formerWeights'
  | 'strayWeights'
  | 'isFree'
  | 'backlog'
  | 'debounceMaxMs'
  | 'deferred'
  | 'endAtMs'
  | 'failedAttempts'
  | 'failsWhenExhausted'
  | 'ifExists'
  | 'isFromDate'
  | 'isToDate'
  | 'keepCompletedMs'
  | 'keepFailedMs'
  | 'lagMs'
  | 'pausedByKey'
  | 'pausesOnFailure'
  | 'queue'
  | 'startAtMs'
  | 'isAsking'
  | 'lastingDigest'
  | 'waitsWhenSuspended'
  | 'latestWins'
  | 'sharedHold'
  | 'holds'
  | 'edition'
  | 'retryOf'
  | 'keptUntilMs'
  | 'inSequence'
  | 'handBacks'
  | 'wasCutOff'
  | 'inStep'
  | 'stepDueAt'
  | 'journalEdition'
  | 'leavesUnfit'
  | 'unfitCount'
  | 'lacksWorker'
  | 'races'
  | 'decidesRace'
  | 'beganAfter'
  | 'startedSteps'
  | 'failedSteps'
  | 'abortedSteps'
  | 'handBack';

/** Other values had these names before jobs, their options and the entries of journals got them. */
type LaterFieldOf<T> =
  | LaterField
  | (T extends { readonly retries: number } ? 'attempt' : never)
  | (T extends { readonly outcome: unknown; readonly scopes: unknown } ? keyof T : never)
  | (T extends { readonly ifExists: unknown } ? 'atMs' : never)
  | (T extends { readonly lastingDigest: unknown } ? 'output' : never)
  | (T extends { readonly pausesOnFailure: unknown } ? 'tags' : never)
  | (T extends { readonly messageNames: unknown } ? 'tags' | 'timeoutMs' | 'offset' | 'inputs' : never);

/** A value as a program of that release writes it. */
type Released<T> = T extends Uint8Array
  ? T
  : T extends readonly (infer Item)[]
    ? readonly Released<Item>[]
    : T extends object
      ? { [Name in keyof T as Exclude<Name, LaterFieldOf<T>>]: Released<T[Name]> }
      : T;

type Levels = NonNullable<OpenPartitionOptions['levels']>;
type Waits = NonNullable<OpenPartitionOptions['jobWaits']>;

interface OwnLevels extends Levels {
  above(level: number, record: Released<Parameters<Levels['above']>[1]>): ReturnType<Levels['above']>;
}

interface OwnWaits extends Waits {
  add(type: string, jobs: Released<Parameters<Waits['add']>[1]>, times: Parameters<Waits['add']>[2]): void;
}

/** What the broker gives to an `openPartition` of the caller's own. */
export interface OwnPartitionOptions extends OpenPartitionOptions {
  readonly levels?: OwnLevels | undefined;
  readonly jobWaits?: OwnWaits;
  /** @deprecated Use `firstPartitionCount`. */
  readonly partitionCount: number;
}

/** The parts of a broker that a caller may give in a deprecated shape. */
export interface OwnParts {
  /** Clock, random numbers, timers, disk and network. Default: the machine's. */
  readonly platform?: OwnPlatform;
  /** Opens each partition, and gets {@link OwnPartitionOptions}. Default: the broker's own log, store and engine. */
  // No other type fits both programs that pass on all options and those that pass the deprecated ones.
  readonly openPartition?: (options: any) => Promise<OpenedPartition>; // oxlint-disable-line typescript/no-explicit-any
}

/** A demand for jobs, with its deprecated members. */
export interface PublicJobDemand extends JobDemand {
  /** @deprecated Use `openCredits`. */
  readonly open: number;
  /** @deprecated Use `firstDelivery`. */
  probed(): Promise<boolean>;
}

/** A partition as programs in the same process see it. */
export interface PublicPartition extends Partition {
  /** Opens a demand for the jobs of one type. It has no credits at first. */
  openJobDemand(subscription: JobSubscription): PublicJobDemand;
}

/** The caller's parts as the broker uses them. */
export function completeParts(parts: OwnParts): { readonly platform?: Platform; readonly openPartition?: OpenPartition } {
  const open = parts.openPartition?.bind(parts);
  return {
    ...(parts.platform && { platform: completePlatform(parts.platform) }),
    ...(open && { openPartition: (options) => open({ ...options, partitionCount: options.firstPartitionCount }) }),
  };
}

function completePlatform(platform: OwnPlatform): Platform {
  const { random, disk } = platform;
  // Such a disk lists and removes files only, so folders stay.
  const removeDirectory = (path: string): void => {
    for (const name of disk.list(path)) disk.remove(join(path, name));
  };
  return {
    ...systemPlatform,
    ...platform,
    random: withDefaults(random, { bytes: (count: number) => Uint8Array.from({ length: count }, () => random.uint32()) }),
    disk: withDefaults(disk, { removeInBackground: async (path: string) => disk.remove(path), removeDirectory }),
  };
}

/** The partition, whose demands for jobs also have their deprecated members. */
export function publicPartition(partition: Partition): PublicPartition {
  const openJobDemand = (subscription: JobSubscription): PublicJobDemand => {
    const demand = partition.openJobDemand(subscription);
    return overlaid(demand, {
      get open() {
        return demand.openCredits;
      },
      probed: () => demand.firstDelivery(),
    });
  };
  return overlaid(partition, { openJobDemand });
}

function withDefaults<T extends object, Defaults extends object>(target: T, defaults: Defaults): T & Defaults {
  const missing = Object.entries(defaults).filter(([name]) => !(name in target));
  return (missing.length === 0 ? target : overlaid(target, Object.fromEntries(missing))) as T & Defaults;
}

/** A view of `target` with further members. Methods are bound, because the target may be a class with private members. */
function overlaid<T extends object, More extends object>(target: T, more: More): More & T {
  return new Proxy(target as More & T, {
    get(_target, name) {
      const owner = Object.hasOwn(more, name) ? more : target;
      const member: unknown = Reflect.get(owner, name);
      return typeof member === 'function' ? member.bind(owner) : member;
    },
  });
}
