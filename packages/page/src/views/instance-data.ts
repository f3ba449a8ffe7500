/**
 * Loads the data for the view of one process instance. Of a very large instance it loads only the first and the last items, and the
 * elements that are active or have an incident.
 */
import { type CollectionName, type Filter, type Item, type Statistics, search, statistics } from '../api.ts';
import { titleOfElement } from '../elements.ts';
import { runsAmong } from '../runs/queries.ts';

/** Items that are read from each end of a collection: at first, and after each request for more. A page has at most 10,000. */
export const READ_LIMITS = [500, 1_500, 5_000] as const;
/** Active elements, and elements with an incident, that are read from between the ends. */
const BETWEEN_MAX = 100;
/** Levels of scopes around those that are read, too. */
const SCOPE_DEPTH_MAX = 8;
const VARIABLES_MAX = 1_000;
/** If there are more variables than `VARIABLES_MAX`, only so many local ones are shown. The timeline has those of each element. */
const LOCAL_VARIABLES_MAX = 20;
const PAGE_MAX = 10_000;

export interface ElementInstance extends Item<'elementInstances'> {
  /** The name in the diagram, or the id. `elementName` also says the type of an element without a name. */
  readonly plainName: string;
}

export interface Details {
  readonly instance: Item<'processInstances'>;
  /** If the instance is an enqueued job (a run): its details as a run. `calledRuns` has those of the jobs that it has called. */
  readonly run: Item<'runs'> | undefined;
  readonly calledRuns: readonly Item<'runs'>[];
  readonly elements: readonly ElementInstance[];
  /** Sequence flows that were taken. */
  readonly flows: readonly Item<'sequenceFlows'>[];
  readonly variables: readonly Item<'variables'>[];
  readonly jobs: readonly Item<'jobs'>[];
  readonly phases: readonly Item<'jobPhases'>[];
  readonly entries: readonly Item<'journalEntries'>[];
  readonly progress: readonly Item<'jobProgress'>[];
  readonly timers: readonly Item<'timers'>[];
  /** Open incidents. Those of instances that it called are not here. */
  readonly incidents: readonly Item<'incidents'>[];
  /** Resolved incidents. */
  readonly repaired: readonly Item<'incidents'>[];
  /** Instances that it called. */
  readonly called: readonly Item<'processInstances'>[];
  /** The instance that called it, and so on; the one that nobody called comes first. */
  readonly callers: readonly Statistics['callHierarchy']['item'][];
  /** The loop counter of each iteration of a multi-instance activity, by the key of its element instance. */
  readonly passes: ReadonlyMap<string, string>;
  /** The counts of all elements, if `elements` lacks some. */
  readonly counts: readonly Statistics['elements']['item'][] | undefined;
  /** Which collections were too large to be loaded completely. */
  readonly isCut: Readonly<Record<'elements' | 'entries' | 'phases' | 'variables', boolean>>;
}

interface Part<T> {
  readonly items: readonly T[];
  readonly isCut: boolean;
}

const KEYS = {
  elementInstances: 'elementInstanceKey',
  journalEntries: 'entryKey',
  jobPhases: 'phaseKey',
  incidents: 'incidentKey',
  processInstances: 'processInstanceKey',
} as const satisfies { readonly [C in CollectionName]?: keyof Item<C> };

/** Each item once, in the order of the keys. */
function merged<T>(items: readonly T[], field: keyof T): T[] {
  return [...new Map(items.map((item) => [String(item[field]), item]))]
    .sort(([left], [right]) => left.length - right.length || (left < right ? -1 : 1))
    .map(([, item]) => item);
}

async function bothEnds<C extends keyof typeof KEYS>(collection: C, filter: Filter<C>, limit: number): Promise<Part<Item<C>>> {
  const field = KEYS[collection] as never;
  const first = await search(collection, { filter, page: { limit } });
  if (first.totalItems <= first.items.length) return { items: first.items, isCut: false };
  const last = await search(collection, { filter, sort: [{ field, order: 'DESC' }], page: { limit } });
  const items = merged([...first.items, ...last.items], field);
  return { items, isCut: last.hasMoreTotalItems || items.length < last.totalItems };
}

/** Adds the elements that are active or have an incident, and the scopes around all. */
async function completed(
  known: readonly Item<'elementInstances'>[],
  incidents: readonly Item<'incidents'>[],
  processInstanceKey: string,
): Promise<readonly Item<'elementInstances'>[]> {
  const active = await search('elementInstances', { filter: { processInstanceKey, state: 'ACTIVE' }, page: { limit: BETWEEN_MAX } });
  let all = [...known, ...active.items];
  const stopped = incidents.slice(0, BETWEEN_MAX).map(({ elementInstanceKey }) => elementInstanceKey);
  const asked = new Set([processInstanceKey]);
  for (let depth = 0; depth < SCOPE_DEPTH_MAX; depth++) {
    for (const { elementInstanceKey } of all) asked.add(elementInstanceKey);
    const missing = [...new Set([...stopped, ...all.map((one) => one.elementInstanceScopeKey)])].filter((key) => !asked.has(key));
    if (missing.length === 0) break;
    for (const key of missing) asked.add(key);
    all = [...all, ...(await among('elementInstances', { processInstanceKey }, 'elementInstanceKey', missing))];
  }
  return merged(all, 'elementInstanceKey');
}

/** The items whose `field` is one of the keys. */
async function among<C extends CollectionName>(
  collection: C,
  filter: Filter<C>,
  field: keyof Item<C>,
  keys: readonly string[],
): Promise<readonly Item<C>[]> {
  if (keys.length === 0) return [];
  const some = { ...filter, [field]: { $in: keys.slice(-PAGE_MAX) } };
  return (await search(collection, { filter: some, page: { limit: PAGE_MAX } })).items;
}

async function variablesOf(processInstanceKey: string): Promise<Part<Item<'variables'>>> {
  const query = { sort: [{ field: 'name' }], page: { limit: VARIABLES_MAX } } as const;
  const { items, totalItems } = await search('variables', { filter: { processInstanceKey }, ...query });
  if (totalItems <= items.length) return { items, isCut: false };
  const own = await search('variables', { filter: { processInstanceKey, scopeKey: processInstanceKey }, ...query });
  const local = items.filter(({ scopeKey }) => scopeKey !== processInstanceKey).slice(0, LOCAL_VARIABLES_MAX);
  return { items: [...own.items, ...local], isCut: true };
}

/** What belongs to these elements. */
async function contentsOf(
  elements: readonly Item<'elementInstances'>[],
  processInstanceKey: string,
): Promise<Pick<Details, 'jobs' | 'progress' | 'passes'>> {
  const filter = { processInstanceKey };
  const keysOf = (some: typeof elements): readonly string[] => some.map(({ elementInstanceKey }) => elementInstanceKey);
  const bodies = new Set(keysOf(elements.filter(({ type }) => type === 'MULTI_INSTANCE_BODY')));
  const inBodies = keysOf(elements.filter(({ elementInstanceScopeKey }) => bodies.has(elementInstanceScopeKey)));
  const [jobs, counters] = await Promise.all([
    among('jobs', filter, 'elementInstanceKey', [...keysOf(elements), processInstanceKey]),
    among('variables', { ...filter, name: 'loopCounter' }, 'scopeKey', inBodies),
  ]);
  const jobKeys = jobs.map(({ jobKey }) => jobKey);
  const progress = await among('jobProgress', filter, 'jobKey', jobKeys);
  return { jobs, progress, passes: new Map(counters.map(({ scopeKey, value }) => [scopeKey, value])) };
}

/** Undefined: there is no such instance. `limit` is one of {@link READ_LIMITS}. */
export async function detailsOf(processInstanceKey: string, limit: number): Promise<Details | undefined> {
  const filter = { processInstanceKey };
  const [found, ends, flows, variables, phases, entries, timers, incidents, called] = await Promise.all([
    search('processInstances', { filter }),
    bothEnds('elementInstances', filter, limit),
    search('sequenceFlows', { filter, page: { limit: 2 * limit } }),
    variablesOf(processInstanceKey),
    bothEnds('jobPhases', filter, limit),
    bothEnds('journalEntries', filter, limit),
    search('timers', { filter, page: { limit } }),
    bothEnds('incidents', filter, limit),
    bothEnds('processInstances', { parentProcessInstanceKey: processInstanceKey }, limit),
  ]);
  const instance = found.items[0];
  if (instance === undefined) return undefined;
  const open = incidents.items.filter(({ state }) => state === 'ACTIVE');
  const elements = ends.isCut ? await completed(ends.items, open, processInstanceKey) : ends.items;
  const [contents, callers, counts, [run], calledRuns] = await Promise.all([
    contentsOf(elements, processInstanceKey),
    instance.parentProcessInstanceKey === null ? [] : statistics('callHierarchy', filter),
    ends.isCut ? statistics('elements', filter) : undefined,
    runsAmong(instance.isEndUnknown ? [] : [instance]),
    runsAmong(called.items),
  ]);
  return {
    ...contents,
    instance,
    run,
    calledRuns,
    elements: elements.map((element) => ({ ...element, plainName: element.elementName, elementName: titleOfElement(element) })),
    flows: flows.items,
    variables: variables.items,
    phases: phases.items,
    entries: entries.items,
    timers: timers.items,
    incidents: open,
    repaired: incidents.items.filter(({ state }) => state === 'RESOLVED'),
    called: called.items,
    callers: callers.slice(0, -1),
    counts,
    isCut: { elements: ends.isCut, entries: entries.isCut, phases: phases.isCut, variables: variables.isCut },
  };
}
