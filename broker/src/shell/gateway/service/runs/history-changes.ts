/**
 * Wakes the watches of a gateway (streams of the runs that match a filter) when a matching run may have changed. One shared *probe* polls
 * the history for the last change of each partition, reads the changed runs, and wakes the watches whose filter fits their *traits* (tags,
 * type, queue, state, tenant). So an idle watch makes no queries.
 */
import { wireKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import type { Filter, Statistics } from '../../../downstream/read-model/queries.ts';
import { sleep } from '../../../platform/timers.ts';
import type { ServiceContext } from '../context/gateway-context.ts';
import type { Requester } from '../context/submit.ts';
import { positionOf, scopeOf } from '../dispatch/queries.ts';
import { operations } from '../operations/operations.ts';
import type { Refusal } from '../requests/refusal.ts';
import { RunHistory } from './run-history.ts';
import { cursorBehind } from './run-pages.ts';
import { type Demands, demandsOf, traitsOf, WatchIndex } from './watch-index.ts';

/** Only a history on this broker announces its changes. Others are polled after this time, ms. */
const UNTOLD_MS = 500;
/** Least time between two looks, ms. It is longer after changes that concerned no watch, because more of those are likely. */
const PAUSE_MS = { usual: 25, unconcerned: 250 };
/** A history that is cut off from its cluster looks quiet. So after this many looks without a change, a leader must answer. */
const QUIET_POLLS_MAX = 30;
/** How many changed runs of a partition the probe reads. With more changes, it costs less to wake all watches and let them query. */
const SHARED_RUNS = { perWatch: 100, perPage: 2_000, max: 50_000 };

/** By partition. */
export type LastChanges = ReadonlyMap<number, Statistics['lastRunChange']['item']>;

export interface News {
  /** The watches that get news at the same time get the same object. */
  readonly last: LastChanges;
  /** By partition: since the previous news, no run of the filter has changed before this time, ms. Absent: none at all has. */
  readonly sinceMs: ReadonlyMap<number, number>;
}

interface Listener {
  readonly demands: Demands;
  /** Its pending news: by partition, the time of the earliest change that may concern it. Empty while there is none. */
  sinceMs: Map<number, number>;
  wake?: () => void;
}

/** Without traits, any run may have changed. */
interface Change {
  readonly partition: number;
  readonly atMs: number;
  readonly traits?: readonly string[];
}

interface Probe {
  /** The last answer that the listeners were told of. */
  found: LastChanges | Refusal;
  /** The history as the newest watch's caller reads it. */
  history: RunHistory;
  readonly listeners: WatchIndex<Listener>;
  /**
   * By partition: the runs that changed in the last millisecond read. That millisecond may get more changes, so it is read again, and these
   * runs are skipped.
   */
  readonly told: Map<number, ReadonlySet<string>>;
}

/** The probes of each gateway, by the caller that they ask as ({@link askerOf}). */
const probes = new WeakMap<ServiceContext, Map<string, Probe>>();

/** A proxy must ask in its caller's name, because each cluster applies its own rules. A broker needs no name. */
export function askerOf(context: ServiceContext, { caller }: Requester): string {
  return 'router' in context ? '' : JSON.stringify([caller?.name, caller?.groups, caller?.proof]);
}

/** Yields `first`, and then whenever a run of the filter may have changed. It ends when the signal aborts. */
export async function* historyChanges(
  { first, filter }: { readonly first: LastChanges; readonly filter: Filter<'runs'> },
  context: ServiceContext,
  requester: Requester,
  signal: AbortSignal,
): AsyncGenerator<News | Refusal> {
  const [byAsker, asker] = [probes.get(context) ?? new Map<string, Probe>(), askerOf(context, requester)];
  // What a probe reads only wakes watches. Each reads its runs with its caller's rights.
  const history = new RunHistory(context, operations.watchRuns, asker === '' ? {} : requester);
  const probe = byAsker.get(asker) ?? { found: first, history, listeners: new WatchIndex(), told: new Map() };
  const listener: Listener = {
    demands: demandsOf(filter, scopeOf(operations.watchRuns, requester.caller).visible),
    sinceMs: !isProblem<Refusal>(probe.found) && isBeyond(probe.found, first) ? sinceEver(probe.found) : new Map(),
  };
  probe.history = history;
  probe.listeners.add(listener);
  if (!byAsker.has(asker)) {
    probes.set(context, byAsker.set(asker, probe));
    void keepAsking(probe, first, context, () => byAsker.delete(asker));
  }
  const wake = (): void => listener.wake?.();
  signal.addEventListener('abort', wake);
  try {
    yield { last: first, sinceMs: sinceEver(first) };
    while (!signal.aborted) {
      const [{ found }, { sinceMs }] = [probe, listener];
      if (isProblem<Refusal>(found)) return yield found;
      if (sinceMs.size > 0) {
        listener.sinceMs = new Map();
        yield { last: found, sinceMs };
      } else await new Promise<void>((resolve) => Object.assign(listener, { wake: resolve }));
    }
  } finally {
    signal.removeEventListener('abort', wake);
    probe.listeners.delete(listener);
  }
}

function sinceEver(last: LastChanges): Map<number, number> {
  return new Map(Array.from(last.keys(), (partition) => [partition, 0]));
}

/** Ends with the last listener, or with a refusal. */
async function keepAsking(probe: Probe, first: LastChanges, context: ServiceContext, onEnd: () => void): Promise<void> {
  // Fills `told` first. Otherwise the next change of any run would wake the watches of the runs that changed last, however long ago.
  for (const { partition, timeMs } of first.values())
    notify(probe, new Map(first), await changesIn(probe, partition, timeMs, timeMs, SHARED_RUNS.perPage));
  for (let before = first, looks = 1, pauseMs = PAUSE_MS.usual; probe.listeners.all.size > 0; looks++) {
    const notice = nextNotice(context);
    await sleep(context.timers, pauseMs);
    const silence = looks % QUIET_POLLS_MAX === 0 ? await silenceOfLeaders(context) : undefined;
    const found = silence ?? (await probe.history.lastChanges(false));
    if (isProblem<Refusal>(found)) {
      probe.found = found;
      for (const listener of probe.listeners.all) listener.wake?.();
      break;
    }
    if (isBeyond(found, before)) {
      const isConcerned = notify(probe, found, await changesBetween(probe, before, found));
      [before, looks, pauseMs] = [found, 0, isConcerned ? PAUSE_MS.usual : PAUSE_MS.unconcerned];
    } else {
      pauseMs = PAUSE_MS.usual;
      await notice;
    }
  }
  onEnd();
}

/** Refuses if no leader answers. One answer is enough: the outage of some partitions must not hide the changes of the others. */
async function silenceOfLeaders(context: ServiceContext): Promise<Refusal | undefined> {
  let silence: Refusal | undefined;
  for (const number of context.repairs.partitionNumbers()) {
    const position = await positionOf(wireKey(number, 0), context);
    if (!isProblem<Refusal>(position)) return undefined;
    silence = position;
  }
  return silence;
}

/**
 * Wakes the concerned listeners, and returns whether there were any. `found` must be a new object, because watches share queries by its
 * identity.
 */
function notify(probe: Probe, found: LastChanges, changes: readonly Change[]): boolean {
  const { listeners } = probe;
  probe.found = found;
  let isTold = false;
  for (const { partition, atMs, traits } of changes)
    for (const { sinceMs, wake } of traits === undefined ? listeners.all : listeners.concernedBy(traits)) {
      sinceMs.set(partition, Math.min(atMs, sinceMs.get(partition) ?? atMs));
      wake?.();
      isTold = true;
    }
  return isTold;
}

async function changesBetween(probe: Probe, before: LastChanges, found: LastChanges): Promise<readonly Change[]> {
  const runsMax = Math.min(SHARED_RUNS.max, probe.listeners.all.size * SHARED_RUNS.perWatch);
  const changes: (readonly Change[])[] = [];
  for (const { partition, position, timeMs, removedAt = 0 } of found.values()) {
    const known = before.get(partition);
    if (removedAt > (known?.removedAt ?? 0)) changes.push([{ partition, atMs: timeMs }]);
    if (known === undefined) changes.push([{ partition, atMs: 0 }]);
    // The time goes back if the last run that has changed is deleted.
    else if (position > known.position) changes.push(await changesIn(probe, partition, Math.min(known.timeMs, timeMs), timeMs, runsMax));
  }
  return changes.flat();
}

/** One change without traits if the runs are too many, or cannot be read. */
async function changesIn({ history, told }: Probe, partition: number, fromMs: number, untilMs: number, runsMax: number): Promise<Change[]> {
  const filter = { changeDate: { $gte: new Date(fromMs).toISOString(), $lte: new Date(untilMs).toISOString() } };
  const [changes, last, limit] = [[] as Change[], new Set<string>(), Math.min(runsMax, SHARED_RUNS.perPage)];
  for (let after: string | undefined, count = 0; after !== '';) {
    const page = count < runsMax ? await history.searchIn(partition, { filter, page: { limit, after }, skipsTotal: true }) : undefined;
    if (page === undefined || isProblem<Refusal>(page)) return [{ partition, atMs: fromMs }];
    for (const run of page.items) {
      const atMs = Date.parse(run.changeDate);
      const version = [run.processInstanceKey, atMs, run.state, run.attempt, run.done, run.of, run.progressMessage].join(' ');
      if (atMs === untilMs) last.add(version);
      if (!told.get(partition)?.has(version)) changes.push({ partition, atMs, traits: traitsOf(run) });
    }
    [after, count] = [cursorBehind(page, limit), count + page.items.length];
  }
  told.set(partition, last);
  return changes;
}

function isBeyond(found: LastChanges, known: LastChanges): boolean {
  return [...found.values()].some(({ partition, position, removedAt = 0 }) => {
    const before = known.get(partition);
    return before === undefined || position > before.position || removedAt > (before.removedAt ?? 0);
  });
}

function nextNotice({ readModel, timers }: ServiceContext): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      cancel();
      stopListening?.();
      resolve();
    };
    const [cancel, stopListening] = [timers.schedule(UNTOLD_MS, end), readModel?.()?.onChange(end)];
  });
}
