/**
 * Rewrites search filters for instances that have moved. A move takes a running instance from a source partition or cluster to a target,
 * and gives the instance and its open items (elements, jobs, incidents and so on) new keys. The source's history shows those items as
 * ended. This file finds the keys in a filter that a move can change, replaces them with the later keys, and hides the ended copies.
 */
import type { CollectionName } from '../../../downstream/read-model/collections.ts';
import { isObject, type LooseFilter } from '../../../downstream/read-model/queries/conditions.ts';

/** The field with the own key, for each collection whose items get a new one in a move. */
export const OWN_KEYS = {
  processInstances: 'processInstanceKey',
  elementInstances: 'elementInstanceKey',
  jobs: 'jobKey',
  incidents: 'incidentKey',
  userTasks: 'userTaskKey',
  variables: 'variableKey',
  messageSubscriptions: 'messageSubscriptionKey',
} as const;
export type Movable = keyof typeof OWN_KEYS;

const INSTANCE = ['processInstances'] as const;
const SCOPE = ['processInstances', 'elementInstances'] as const;

/** For each field with a key, the collections whose items that key can identify. */
const OWNERS: ReadonlyMap<string, readonly Movable[]> = new Map<string, readonly Movable[]>([
  ...Object.entries(OWN_KEYS).map(([collection, field]) => [field, [collection as Movable]] as const),
  ['subscriptionKey', ['messageSubscriptions']],
  ...['parentProcessInstanceKey', 'rootProcessInstanceKey', 'ancestorProcessInstanceKey'].map((field) => [field, INSTANCE] as const),
  ...['elementInstanceKey', 'parentElementInstanceKey', 'ancestorElementInstanceKey', 'elementInstanceScopeKey', 'scopeKey'].map(
    (field) => [field, SCOPE] as const,
  ),
]);

/** How the history of the source ends an item that goes on at the target: its state, and the field with the time of the move. */
export const ENDED_BY_MOVE: { readonly [C in CollectionName]?: { readonly state: readonly [string, string]; readonly time: string } } = {
  elementInstances: { state: ['state', 'TERMINATED'], time: 'endDate' },
  jobs: { state: ['state', 'CANCELED'], time: 'endTime' },
  incidents: { state: ['state', 'RESOLVED'], time: 'resolutionTime' },
  userTasks: { state: ['state', 'CANCELED'], time: 'completionDate' },
  messageSubscriptions: { state: ['messageSubscriptionState', 'DELETED'], time: 'lastUpdatedDate' },
};

/** A key in a query. */
export interface NamedKey {
  readonly field: string;
  readonly key: string;
  readonly owners: readonly Movable[];
  /** Whether it is in `$neq` or `$notIn`. */
  readonly isExcluded: boolean;
}

/** The keys that something has had, from the one that was asked for to the present one, and the known times of its moves. */
export interface Trail {
  readonly keys: readonly string[];
  readonly movedAt: readonly string[];
}

export interface Following {
  readonly collection: CollectionName;
  trailOf(key: string): Trail;
  /** Whether the items that a move has ended are selected, too. */
  readonly keepsEnded: boolean;
}

const KEY = /^[1-9]\d{15,18}$/;

/**
 * Returns the keys that a filter compares for equality, or none if it asks about moves itself. The caller has checked the filter's size.
 */
export function keysIn(filter: unknown): readonly NamedKey[] {
  const conditions = conditionsOf(filter);
  if (conditions.some(([field]) => field === 'movedToKey' || field === 'movedFromKey')) return [];
  return conditions.flatMap(([field, condition]) => {
    const owners = OWNERS.get(field);
    if (owners === undefined) return [];
    const { $eq, $in, $neq, $notIn } = operatorsOf(condition);
    const named = (isExcluded: boolean, values: readonly unknown[]): NamedKey[] =>
      values.flatMap((value) => (KEY.test(String(value)) ? [{ field, key: String(value), owners, isExcluded }] : []));
    return [...named(false, [$eq, $in].flat()), ...named(true, [$neq, $notIn].flat())];
  });
}

function conditionsOf(filter: unknown): (readonly [string, unknown])[] {
  if (Array.isArray(filter)) return filter.flatMap(conditionsOf);
  return Object.entries(isObject(filter) ? filter : {}).flatMap((entry) => (isJoin(entry[0]) ? conditionsOf(entry[1]) : [entry]));
}

function isJoin(name: string): boolean {
  return name === '$or' || name === '$and';
}

function operatorsOf(condition: unknown): LooseFilter {
  return isObject(condition) ? condition : { $eq: condition };
}

/** Rewrites a valid filter with the later keys. It selects items that ended before a move at the source, and all others at the target. */
export function withLaterKeys(filter: LooseFilter, following: Following): LooseFilter {
  const result: Record<string, unknown> = {};
  const further: LooseFilter[] = [];
  for (const [field, condition] of Object.entries(filter)) {
    result[field] = isJoin(field) && Array.isArray(condition) ? condition.map((one) => withLaterKeys(one, following)) : condition;
    if (!keysIn({ [field]: condition }).some(({ key }) => following.trailOf(key).keys.length > 1) || isJoin(field)) continue;
    const { $eq, $in, $neq, $notIn, ...others } = operatorsOf(condition);
    const [first, ...more] = [$eq, $in].map(valuesOf).filter((values) => values.length > 0);
    const excluded = [$neq, $notIn].flatMap(valuesOf).flatMap((value) => trailOfValue(value, following).keys);
    const select = (values: readonly unknown[]): LooseFilter => {
      const { keys, unended } = selection(field, values, filter, following);
      if (unended !== undefined) further.push(unended);
      return { $in: keys };
    };
    // The keys stay in the field itself, where a proxy looks for the cluster to ask.
    result[field] = { ...others, ...(first && select(first)), ...(excluded.length > 0 && { $notIn: excluded }) };
    for (const values of more) further.push({ [field]: select(values) });
  }
  return further.length === 0 ? result : { ...result, $and: [...valuesOf(result['$and']), ...further] };
}

function valuesOf(operand: unknown): readonly unknown[] {
  return operand === undefined ? [] : [operand].flat();
}

function trailOfValue(value: unknown, following: Following): { readonly keys: readonly unknown[]; readonly movedAt: readonly string[] } {
  return typeof value === 'string' || typeof value === 'number' ? following.trailOf(String(value)) : { keys: [value], movedAt: [] };
}

/** The keys to select by, and a condition that leaves out the items that a move has ended. */
function selection(field: string, values: readonly unknown[], filter: LooseFilter, following: Following) {
  const { collection, keepsEnded } = following;
  const trails = values.map((value) => trailOfValue(value, following));
  const [all, present] = [trails.flatMap(({ keys }) => keys), trails.map(({ keys }) => keys.at(-1))];
  if (keepsEnded) return { keys: all };
  // A variable shows no end, so only its scope tells whether it has moved. Unless the filter names one, only present keys are searched.
  const hasScope = field !== 'scopeKey' && (filter['scopeKey'] !== undefined || filter['variableKey'] !== undefined);
  if (OWN_KEYS[collection as Movable] === field || (collection === 'variables' && !hasScope)) return { keys: present };
  if (collection === 'processInstances') return { keys: all, unended: { movedToKey: { $exists: false } } };
  const [ended, movedAt] = [ENDED_BY_MOVE[collection], [...new Set(trails.flatMap((trail) => trail.movedAt))]];
  if (ended === undefined || movedAt.length === 0) return { keys: all };
  const [state, enumValue] = ended.state;
  return {
    keys: all,
    unended: { $or: [{ [field]: { $in: present } }, { [state]: { $neq: enumValue } }, { [ended.time]: { $notIn: movedAt } }] },
  };
}
