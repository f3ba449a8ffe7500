/** A table of process instances: where each is, and why it waits there. */
import type { JSX } from 'preact';
import { link } from '../address.ts';
import { type Item, search } from '../api.ts';
import { titleOfElement } from '../elements.ts';
import { titleOf } from '../instances.ts';
import { runsAmong } from '../runs/queries.ts';
import { STATE_WORDS } from '../runs/selection.ts';
import { withTenants } from '../tenants.ts';
import { useHeldRows } from '../use-chosen.ts';
import { clock, t } from '../words.ts';
import { AROUND_OTHERS, type ShownState, StateWord, stateOf } from './state.tsx';
import { Row } from './table.tsx';

type Instance = Item<'processInstances'>;

/** An element where an instance is now. */
interface Place {
  readonly elementName: string;
  readonly errorMessage: string | undefined;
}

export interface ListedInstance extends Instance {
  readonly places: readonly Place[];
  readonly shownState: ShownState;
}

/** Most active elements that are read for a page of instances. */
const PLACES_MAX = 1_000;

/** The instance of an enqueued job (a run) is shown with the run's state, unless it is in one of these states, which say more. */
const BEYOND_RUNS: ReadonlySet<ShownState> = new Set(['moved', 'suspended', 'incident']);

/** Adds to each instance the state to show and, if it is running, its *places*: the elements at which it is now. */
export async function withPlaces(instances: readonly Instance[]): Promise<readonly ListedInstance[]> {
  const [listed, runs] = await Promise.all([placed(instances), runsAmong(instances)]);
  const states = new Map(runs.map(({ processInstanceKey, state }) => [processInstanceKey, STATE_WORDS[state]]));
  return listed.map((one) =>
    BEYOND_RUNS.has(one.shownState) ? one : { ...one, shownState: states.get(one.processInstanceKey) ?? one.shownState },
  );
}

async function placed(instances: readonly Instance[]): Promise<readonly ListedInstance[]> {
  const keys = instances
    .filter(({ state }) => state === 'ACTIVE' || state === 'SUSPENDED')
    .map(({ processInstanceKey }) => processInstanceKey);
  const nothing = { elements: [], jobs: [], timers: [] };
  if (keys.length === 0) return instances.map((instance) => ({ ...instance, places: [], shownState: stateOf(instance, nothing) }));
  const filter = { processInstanceKey: { $in: keys }, state: 'ACTIVE' as const };
  const open = { processInstanceKey: { $in: keys }, endTime: { $exists: false } };
  const [elements, incidents, jobs, timers] = await Promise.all([
    search('elementInstances', { filter, page: { limit: PLACES_MAX } }),
    search('incidents', { filter, page: { limit: PLACES_MAX } }),
    search('jobs', { filter: open, page: { limit: PLACES_MAX } }),
    search('timers', { filter: { processInstanceKey: { $in: keys } }, page: { limit: PLACES_MAX } }),
  ]);
  const failed = jobs.items.filter(({ hasFailedWithRetriesLeft, phase }) => hasFailedWithRetriesLeft && phase !== 'SLEEPING');
  const messages = new Map(
    [...failed, ...incidents.items].map(({ elementInstanceKey, errorMessage }) => [elementInstanceKey, errorMessage ?? undefined]),
  );
  const sleeping = jobs.items.filter(({ isParked }) => isParked).map(({ jobKey }) => jobKey);
  const awaited = { filter: { jobKey: { $in: sleeping }, state: 'OPEN' as const }, page: { limit: PLACES_MAX } };
  const entries = sleeping.length === 0 ? [] : (await search('journalEntries', awaited)).items;
  const steps = new Map(entries.map(({ elementInstanceKey, name }) => [elementInstanceKey, name]));
  const jobsOf = Map.groupBy(jobs.items, ({ processInstanceKey }) => processInstanceKey);
  const places = Map.groupBy(elements.items, ({ processInstanceKey }) => processInstanceKey);
  return instances.map((instance) => ({
    ...instance,
    shownState: stateOf(instance, {
      elements: places.get(instance.processInstanceKey) ?? [],
      jobs: jobsOf.get(instance.processInstanceKey) ?? [],
      timers: timers.items,
    }),
    places: (places.get(instance.processInstanceKey) ?? [])
      .filter(({ type, elementInstanceKey }) => !AROUND_OTHERS.has(type) || messages.has(elementInstanceKey))
      .map((element) => ({
        elementName: [titleOfElement(element), steps.get(element.elementInstanceKey)].filter(Boolean).join(' › '),
        errorMessage: messages.get(element.elementInstanceKey),
      })),
  }));
}

/** Places that are named in one line. */
const SHOWN_MAX = 3;

function Places({ places }: { readonly places: readonly Place[] }): JSX.Element {
  // Those with an incident come first, because they say why.
  const sorted = places.toSorted((left, right) => Number(right.errorMessage !== undefined) - Number(left.errorMessage !== undefined));
  const text = sorted
    .slice(0, SHOWN_MAX)
    .map(({ elementName, errorMessage }) => `${elementName}${errorMessage === undefined ? '' : `: ${errorMessage}`}`);
  if (sorted.length > SHOWN_MAX) text.push(t('{n} more', { n: sorted.length - SHOWN_MAX }));
  return <td title={text.join('\n')}>{text.join(', ')}</td>;
}

interface InstanceTableProps {
  readonly instances: readonly ListedInstance[];
}

export function InstanceTable({ instances }: InstanceTableProps): JSX.Element {
  const { rows, hold, release } = useHeldRows(instances, ({ processInstanceKey }) => processInstanceKey);
  return (
    <table class="fixed" onMouseEnter={hold} onMouseLeave={release}>
      <thead>
        <tr>
          <th style="width:min(170px,32vw)">{t('Instance')}</th>
          <th style="width:116px">{t('State')}</th>
          <th class="wide" style="width:170px">
            {t('Process')}
          </th>
          <th style="white-space:normal">{t('Where it is, and why')}</th>
          <th class="wide time">{t('Started')}</th>
          <th class="wide time">{t('Ended')}</th>
        </tr>
      </thead>
      <tbody>
        {rows.map((instance) => {
          const to = link(`/instances/${instance.processInstanceKey}`);
          return (
            <Row key={instance.processInstanceKey} to={to}>
              <td title={titleOf(instance)}>
                <a tabIndex={-1} href={to}>
                  {titleOf(instance)}
                </a>
              </td>
              <td>
                <StateWord state={instance.shownState} />
              </td>
              <td class="wide" title={instance.processDefinitionId}>
                {withTenants(instance.processDefinitionName ?? instance.processDefinitionId, instance.tenantId)}{' '}
                <span class="dim">v{instance.processDefinitionVersion}</span>
              </td>
              <Places places={instance.places} />
              <td class="wide">{clock(instance.startDate)}</td>
              <td class="wide">{instance.endDate === null ? '' : clock(instance.endDate)}</td>
            </Row>
          );
        })}
      </tbody>
    </table>
  );
}
