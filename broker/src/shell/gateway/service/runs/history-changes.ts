/** Tells the watches of a gateway when a run has changed that may concern them. They share the questions, so an idle watch asks none. */
import { wireKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import type { Filter, Statistics } from '../../../downstream/read-model/questions.ts';
import { sleep } from '../../../platform/timers.ts';
import type { ServiceContext } from '../gateway-context.ts';
import { operations } from '../operations.ts';
import { positionOf } from '../queries.ts';
import type { Refusal } from '../refusal.ts';
import type { Requester } from '../submit.ts';
import { RunHistory } from './run-history.ts';

/** Only a history on this broker says when it has changed. The others are asked after this time, ms. */
const UNTOLD_MS = 500;
/** Least time between two questions, ms. */
const PAUSE_MS = 25;
/** A history that is cut off from its cluster looks quiet. So after this many looks without a change, a leader must answer. */
const QUIET_LOOKS_MAX = 30;
/** Changed runs of a partition that are read to spare the watches their own questions. Of more, those questions cost less. */
const SHARED_RUNS = { perWatch: 10, max: 5_000 };
/** The fields by which a filter is ruled out. */
const FIELDS = ['tenantId', 'processDefinitionId', 'state', 'queue', 'tags'] as const;

/** By partition. */
export type LastChanges = ReadonlyMap<number, Statistics['lastRunChange']['item']>;

export interface News {
  readonly last: LastChanges;
  /** Between the previous news and this point, no run of the filter has changed. */
  readonly quiet: LastChanges | undefined;
}

interface Listener {
  /** A run of its filter has one trait of each list. */
  readonly traits: readonly (readonly string[])[];
  isDue: boolean;
  quiet?: LastChanges;
  wake?: () => void;
}

interface Probe {
  /** The last answer that the listeners were told of. */
  found: LastChanges | Refusal;
  /** That of the newest watch. */
  history: RunHistory;
  readonly listeners: Set<Listener>;
}

/** By caller, because a proxy must ask in somebody's name, and callers see different runs. */
const probes = new WeakMap<ServiceContext, Map<string, Probe>>();

/** Yields `first`, and then whenever a run of the filter may have changed. It ends when the signal aborts. */
export async function* historyChanges(
  { first, filter }: { readonly first: LastChanges; readonly filter: Filter<'runs'> },
  context: ServiceContext,
  requester: Requester,
  signal: AbortSignal,
): AsyncGenerator<News | Refusal> {
  const [byCaller, { caller }] = [probes.get(context) ?? new Map<string, Probe>(), requester];
  const [name, history] = [
    JSON.stringify([caller?.name, caller?.groups, caller?.proof]),
    new RunHistory(context, operations.watchRuns, requester),
  ];
  const probe = byCaller.get(name) ?? { found: first, history, listeners: new Set() };
  const listener: Listener = { traits: traitsOfFilter(filter), isDue: isProblem<Refusal>(probe.found) || isBeyond(probe.found, first) };
  probe.history = history;
  probe.listeners.add(listener);
  if (!byCaller.has(name)) {
    probes.set(context, byCaller.set(name, probe));
    void keepAsking(probe, first, context, () => byCaller.delete(name));
  }
  const wake = (): void => listener.wake?.();
  signal.addEventListener('abort', wake);
  try {
    yield { last: first, quiet: undefined };
    while (!signal.aborted) {
      if (listener.isDue) {
        listener.isDue = false;
        yield isProblem<Refusal>(probe.found) ? probe.found : { last: probe.found, quiet: listener.quiet };
      } else await new Promise<void>((resolve) => Object.assign(listener, { wake: resolve }));
    }
  } finally {
    signal.removeEventListener('abort', wake);
    probe.listeners.delete(listener);
  }
}

/** Ends with the last listener, or with a refusal. */
async function keepAsking(probe: Probe, first: LastChanges, context: ServiceContext, onEnd: () => void): Promise<void> {
  for (let before = first, looks = 1; probe.listeners.size > 0; looks++) {
    const notice = nextNotice(context);
    await sleep(context.timers, PAUSE_MS);
    const silence = looks % QUIET_LOOKS_MAX === 0 ? await silenceOfLeaders(context) : undefined;
    const found = silence ?? (await probe.history.lastChanges(false));
    if (isProblem<Refusal>(found)) {
      tell(probe, found, undefined);
      break;
    }
    if (isBeyond(found, before)) {
      tell(probe, found, await changedTraits(probe, before, found));
      [before, looks] = [found, 0];
    } else await notice;
  }
  onEnd();
}

/** Undefined as soon as one answers: the outage of some partitions must not hide the changes of the others. */
async function silenceOfLeaders(context: ServiceContext): Promise<Refusal | undefined> {
  let silence: Refusal | undefined;
  for (const number of context.repairs.partitionNumbers()) {
    const position = await positionOf(wireKey(number, 0), context);
    if (!isProblem<Refusal>(position)) return undefined;
    silence = position;
  }
  return silence;
}

/** `changed`: undefined if any run may have changed. */
function tell(probe: Probe, found: LastChanges | Refusal, changed: ReadonlySet<string> | undefined): void {
  probe.found = found;
  for (const listener of probe.listeners) {
    listener.isDue ||= changed === undefined || listener.traits.every((some) => some.some((trait) => changed.has(trait)));
    if (listener.isDue) listener.wake?.();
    else if (!isProblem<Refusal>(found)) listener.quiet = found;
  }
}

/** The traits of all runs that have changed since `before`. Undefined if they are not worth reading, or cannot be read. */
async function changedTraits({ history, listeners }: Probe, before: LastChanges, found: LastChanges): Promise<Set<string> | undefined> {
  const spared = [...listeners].filter(({ isDue }) => !isDue).length;
  if (spared < 2) return undefined;
  const [traits, limit] = [new Set<string>(), Math.min(SHARED_RUNS.max, spared * SHARED_RUNS.perWatch)];
  for (const { partition, position } of found.values()) {
    const known = before.get(partition);
    if (known === undefined) return undefined;
    if (position <= known.position) continue;
    const filter = { changeDate: { $gte: new Date(known.timeMs).toISOString() } };
    const page = await history.searchIn(partition, { filter, page: { limit }, skipsTotal: true });
    if (isProblem<Refusal>(page) || page.isShortened || page.items.length === limit) return undefined;
    for (const run of page.items) for (const field of FIELDS) for (const value of [run[field]].flat()) traits.add(`${field} ${value}`);
  }
  return traits;
}

/** Other conditions than a value, `$in` and tags rule nothing out. */
function traitsOfFilter(filter: Filter<'runs'>): Listener['traits'] {
  return FIELDS.flatMap((field) => {
    const condition: unknown = filter[field];
    const lists = [condition ?? []].flat().map((one) => (typeof one === 'string' ? [one] : ((one as { $in?: string[] }).$in ?? [])));
    return lists.filter((some) => some.length > 0).map((some) => some.map((value) => `${field} ${value}`));
  });
}

function isBeyond(found: LastChanges, known: LastChanges): boolean {
  return [...found.values()].some(({ partition, position }) => position > (known.get(partition)?.position ?? -1));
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
