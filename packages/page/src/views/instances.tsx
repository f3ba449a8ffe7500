/** The list of instances. Its filters are the parameters of the URL. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { go, link, type Query } from '../address.ts';
import { type Item, search, statistics } from '../api.ts';
import { errorText } from '../causes.ts';
import { useElementsOfFilter } from '../elements.ts';
import { listInstances } from '../exact-first.ts';
import { FILTERS, instanceFilter } from '../instances.ts';
import { Command, SameCommand } from '../parts/command.tsx';
import { InstanceTable, withPlaces } from '../parts/instance-table.tsx';
import { STATES, StateWord } from '../parts/state.tsx';
import { TimeFilter } from '../parts/time-filter.tsx';
import { person } from '../person.ts';
import { ofProcess, withTenants } from '../tenants.ts';
import { instancesCommand } from '../terminal.ts';
import { useAnswer } from '../use-answer.ts';
import { minute, t, total } from '../words.ts';
import { ActionsOnAll } from './actions-on-all.tsx';

/** Rows at first, and rows that the button below adds. */
const ROWS = 50;
/** Most process definitions that can be chosen. */
const DEFINITIONS_MAX = 1_000;
/**
 * The value of the extra option in the process list, for a URL that names a process which several tenants have, or which the list lacks.
 */
const AS_NAMED = 'as named';

/** The heading: how many match. */
function headline(page: { readonly totalItems: number; readonly hasMoreTotalItems: boolean }): string {
  return page.hasMoreTotalItems ? t('{found} instances', { found: total(page) }) : t('{n} instances', { n: page.totalItems });
}

/** Counts what matches the other filters, for each state. */
function StateTabs({ query }: { readonly query: Query }): JSX.Element {
  const { state: _, ...others } = query;
  const { value } = useAnswer(JSON.stringify(others), () =>
    Promise.all(
      [undefined, ...STATES].map(async (state) =>
        total(await search('processInstances', { filter: instanceFilter({ ...others, state }), page: { limit: 0 } })),
      ),
    ),
  );
  return (
    <nav class="tabs" aria-label={t('State')}>
      {[undefined, ...STATES].map(
        (state, index) =>
          (state !== 'moved' || query['state'] === state || (value?.[index] ?? '0') !== '0') && (
            <a
              key={state ?? ''}
              href={link('/instances', { ...others, state })}
              aria-current={query['state'] === state ? 'true' : undefined}
            >
              {state === undefined ? t('all') : <StateWord state={state === 'running' ? 'active' : state} />}{' '}
              {state === 'cancelled' && `${t('or failed')} `}
              <span class="dim">{value?.[index] ?? '…'}</span>
            </a>
          ),
      )}
    </nav>
  );
}

interface FiltersProps {
  readonly query: Query;
  readonly definitions: readonly Item<'processDefinitions'>[];
  /** The texts of the errors that there are, by their code in the URL. */
  readonly errors: ReadonlyMap<string, string>;
}

interface ChoiceProps {
  readonly name: 'tenant' | 'version' | 'at' | 'error';
  readonly query: Query;
  /** The labels by their values. */
  readonly options: ReadonlyMap<string, string>;
}

/** A drop-down list for one filter. Bulk actions obey every filter of the URL, so its value is shown even if no option has it. */
function Choice({ name, query, options }: ChoiceProps): JSX.Element {
  const value = query[name] ?? '';
  const all = value === '' || options.has(value) ? options : new Map([...options, [value, value]]);
  return (
    <label>
      {t(NAMES[name])}
      <select
        disabled={name === 'at' && all.size === 0}
        value={value}
        onChange={({ currentTarget }) => go(link('/instances', { ...query, [name]: currentTarget.value }))}
      >
        <option value="">{t('any')}</option>
        {[...all].map(([option, label]) => (
          <option key={option} value={option}>
            {label}
          </option>
        ))}
      </select>
    </label>
  );
}

function Filters({ query, definitions, errors }: FiltersProps): JSX.Element {
  const { process, tenant, version } = query;
  const matching = definitions.filter((one) => one.processDefinitionId === process && one.tenantId === (tenant ?? one.tenantId));
  const [chosen] = matching;
  const elements = [...(useElementsOfFilter(query)?.values() ?? [])];
  const set = (changed: Query): void => go(link('/instances', { ...query, ...changed }));
  const choose = (key: string): void => {
    const one = definitions.find(({ processDefinitionKey }) => processDefinitionKey === key);
    const of = one === undefined ? { process: undefined, tenant: undefined } : ofProcess(one.processDefinitionId, one.tenantId);
    set({ ...of, version: undefined, at: undefined });
  };
  const tenants = new Map([...person.value.tenantIds, ...definitions.map(({ tenantId }) => tenantId)].map((id) => [id, id]));
  const isUnlisted = process !== undefined && matching.length !== 1;
  return (
    <div class="filters">
      <label>
        {t('Process')}
        <select
          value={isUnlisted ? AS_NAMED : (chosen?.processDefinitionKey ?? '')}
          onChange={({ currentTarget }) => choose(currentTarget.value)}
        >
          <option value="">{t('any')}</option>
          {isUnlisted && <option value={AS_NAMED}>{withTenants(chosen?.name ?? process, ...matching.map((one) => one.tenantId))}</option>}
          {definitions.map(({ processDefinitionKey, processDefinitionId, name, tenantId }) => (
            <option key={processDefinitionKey} value={processDefinitionKey}>
              {withTenants(name ?? processDefinitionId, tenantId)}
            </option>
          ))}
        </select>
      </label>
      {(tenants.size > 1 || tenant !== undefined) && <Choice name="tenant" query={query} options={tenants} />}
      {version !== undefined && <Choice name="version" query={query} options={new Map()} />}
      <Choice name="at" query={query} options={new Map(elements.map(({ id, name }) => [id, name]))} />
      <Choice name="error" query={query} options={errors} />
      <label>
        {t('Business id, key or variable=value')}
        <input type="search" value={query['find'] ?? ''} onChange={({ currentTarget }) => set({ find: currentTarget.value.trim() })} />
      </label>
      <TimeFilter label={t('Started')} query={query} set={set} />
      {FILTERS.some((name) => query[name] !== undefined) && <a href="/instances">{t('Clear')}</a>}
    </div>
  );
}

const NAMES = {
  process: 'Process',
  tenant: 'Tenant',
  version: 'Version',
  at: 'At element',
  error: 'Error',
  state: 'State',
  find: 'Search',
  from: 'From',
  to: 'Until',
} as const;

function filterText(name: (typeof FILTERS)[number], value = ''): string {
  return `${t(NAMES[name])} ${name === 'from' || name === 'to' ? minute(value) : value}`;
}

/** Says which filter to drop when nothing matches. */
function NothingMatches({ query }: { readonly query: Query }): JSX.Element {
  const given = FILTERS.filter((name) => query[name] !== undefined);
  const { value } = useAnswer(JSON.stringify(query), () =>
    Promise.all(
      given.map(async (name) =>
        total(await search('processInstances', { filter: instanceFilter({ ...query, [name]: undefined }), page: { limit: 0 } })),
      ),
    ),
  );
  if (given.length === 0)
    return (
      <section class="empty">
        <b>{t('No instance has been started yet.')}</b>
        <p>{t('Open a process and click “Start an instance…”, or run:')}</p>
        <Command text="millrace create PROCESS_ID" />
      </section>
    );
  return (
    <section class="empty">
      <p>
        <b>{t('No instance matches these filters.')}</b>{' '}
        {query['find'] !== undefined &&
          t('A search finds keys, tags, the beginning of an id, and name=value of a whole variable. It finds no field inside a variable.')}
      </p>
      {given.map((name, index) => (
        <p key={name}>
          <a href={link('/instances', { ...query, [name]: undefined })}>
            {t('Without “{filter}”: {found}', { filter: filterText(name, query[name]), found: value?.[index] ?? '…' })}
          </a>
        </p>
      ))}
    </section>
  );
}

export function Instances({ query }: { readonly query: Query }): JSX.Element {
  const [limit, setLimit] = useState(ROWS);
  const { value: page, problem } = useAnswer(JSON.stringify([query, limit]), async () => {
    const found = await listInstances(query, limit);
    return { ...found, items: await withPlaces(found.items) };
  });
  const definitions = useAnswer('definitions', () =>
    search('processDefinitions', { filter: { isLatestVersion: true }, page: { limit: DEFINITIONS_MAX } }),
  );
  const of = { processDefinitionId: query['process'], tenantId: query['tenant'] };
  const groups = useAnswer(JSON.stringify(of), () => statistics('errors', { filter: of }));
  const errors = new Map((groups.value ?? []).map((group) => [String(group.errorHashCode), errorText(group)]));
  const command = instancesCommand(query, errors.get(query['error'] ?? ''));
  return (
    <>
      <div class="lead">
        <h1>{page === undefined ? t('Instances') : headline(page)}</h1>
        {query['state'] === 'incident' && <a href="/incidents">{t('Grouped by error')}</a>}
        {page !== undefined && page.totalItems > 0 && <ActionsOnAll key={JSON.stringify(query)} query={query} />}
      </div>
      <Filters query={query} definitions={definitions.value?.items ?? []} errors={errors} />
      <StateTabs query={query} />
      {problem !== undefined && <p class="bad">{problem}</p>}
      {page !== undefined &&
        (page.items.length === 0 ? <NothingMatches query={query} /> : <InstanceTable key={JSON.stringify(query)} instances={page.items} />)}
      {page !== undefined && page.totalItems > limit && (
        <p>
          <button type="button" onClick={() => setLimit(limit + ROWS)}>
            {t('{n} more', { n: Math.min(ROWS, page.totalItems - limit) })}
          </button>
        </p>
      )}
      {command !== undefined && <SameCommand text={command} />}
    </>
  );
}
