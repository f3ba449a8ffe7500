/** Turns the filters in the URL's query string into a search filter for process instances. */

import { namesOfRun } from '../../../broker/src/core/protocol/job-definition.ts';
import type { Query } from './address.ts';
import type { Filter, Item } from './api.ts';
import type { State } from './parts/state.tsx';
import { timeCondition } from './time-window.ts';
import { variableTexts } from './variable-texts.ts';
import { t } from './words.ts';

type InstanceFilter = Filter<'processInstances'>;

const OF_STATE: Readonly<Record<State, InstanceFilter>> = {
  running: { state: 'ACTIVE', hasIncident: false },
  retrying: { state: 'ACTIVE', hasIncident: false, hasRetriesLeft: true },
  incident: { state: 'ACTIVE', hasIncident: true },
  suspended: { state: 'SUSPENDED' },
  completed: { state: 'COMPLETED' },
  cancelled: { state: 'TERMINATED', movedToKey: { $exists: false } },
  moved: { state: 'TERMINATED', movedToKey: { $exists: true } },
};

const KEY = /^\d{10,19}$/;
/** Filters for a variable that has this value, one for each JSON form: `12` may be a number or a string. */
function variableFilters(name: string, value: string): readonly InstanceFilter[] {
  return variableTexts(value).map((text) => ({ variables: [{ name, value: text }] }));
}

/** `order-17`: a business id or its beginning. `2251799813685301`: a key. `total=12`: a variable, or a whole business id. */
function findFilter(text: string): InstanceFilter {
  const equals = text.indexOf('=');
  if (equals > 0) return { $or: [...variableFilters(text.slice(0, equals).trim(), text.slice(equals + 1).trim()), { businessId: text }] };
  if (KEY.test(text)) return { $or: [{ processInstanceKey: text }, { businessId: text }] };
  return { businessId: { $like: `${text.replace(/[\\*?]/g, '\\$&')}*` } };
}

/** The filters of the URL, in the order in which the view names them. */
export const FILTERS = ['process', 'tenant', 'version', 'at', 'error', 'state', 'find', 'from', 'to'] as const;

export function isState(word: string | undefined): word is State {
  return word !== undefined && Object.hasOwn(OF_STATE, word);
}

export function instanceFilter({ process, tenant, version, at, error, state, find, ...time }: Query): InstanceFilter {
  const startDate = timeCondition(time);
  return {
    ...(startDate && { startDate }),
    ...(process === undefined ? {} : { processDefinitionId: process }),
    ...(tenant === undefined ? {} : { tenantId: tenant }),
    ...(version === undefined ? {} : { processDefinitionVersion: Number(version) }),
    ...(at === undefined ? {} : { elementId: at, elementInstanceState: 'ACTIVE' as const }),
    ...(error === undefined ? {} : { incidentErrorHashCode: Number(error) }),
    ...(isState(state) ? OF_STATE[state] : {}),
    ...(find === undefined ? {} : findFilter(find.trim())),
  };
}

/** The business id, or the key if there is none. */
export function titleOf({ businessId, processInstanceKey }: Pick<Item<'processInstances'>, 'businessId' | 'processInstanceKey'>): string {
  const { sequence } = namesOfRun(businessId ?? '');
  return sequence === '' ? (businessId ?? processInstanceKey) : t('Sequence {name}', { name: sequence });
}
