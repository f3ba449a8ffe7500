/** Open incidents, grouped by their cause, with the repair of a whole group. */
import type { JSX } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { NEW_TRIES } from '../actions.ts';
import { go, link, type Query } from '../address.ts';
import { search } from '../api.ts';
import { begin, ITEMS_PER_S } from '../batches.ts';
import {
  type Cause,
  causeAddress,
  causesOf,
  errorGroups,
  errorText,
  type Grouping,
  incidentFilter,
  incidentsOf,
  wantedCause,
} from '../causes.ts';
import { type Elements, nameOf, useElements } from '../elements.ts';
import { ActionButton } from '../parts/action-button.tsx';
import { SameCommand } from '../parts/command.tsx';
import { Explanation } from '../parts/explanation.tsx';
import { IncidentTable, latestIncidents } from '../parts/in-time.tsx';
import { Pending } from '../parts/pending.tsx';
import { Mark } from '../parts/state.tsx';
import { Row } from '../parts/table.tsx';
import { TimeFilter } from '../parts/time-filter.tsx';
import { may } from '../permissions.ts';
import { ofProcess, withTenants } from '../tenants.ts';
import { terminalCommand } from '../terminal.ts';
import { hasWindow } from '../time-window.ts';
import { headOf } from '../trace-in-message.ts';
import { useAnswer } from '../use-answer.ts';
import { useKept } from '../use-chosen.ts';
import { clock, count, t, total } from '../words.ts';

/** A large group offers to retry only so many instances first, as a test. */
const FIRST = 10;
/** Errors of one element that are listed in its row. */
const TEXTS_MAX = 5;
/** How many resolved incidents are listed at first, and how many each click on "more" adds. */
const ROWS = 50;

/** A cause, and the filters that its incidents were counted with. */
interface CauseProps {
  readonly cause: Cause;
  readonly query: Query;
}

/**
 * Says whether another instance has passed the element since its last incident. That suggests that a retry may help, but does not mean
 * that these instances are repaired.
 */
export function WorksNow({ lastCompletionTime, lastCreationTime }: Pick<Cause, 'lastCompletionTime' | 'lastCreationTime'>): JSX.Element {
  if (lastCompletionTime !== null && lastCompletionTime > lastCreationTime)
    return <span class="dim">{t('another passed {time}', { time: clock(lastCompletionTime) })}</span>;
  return <span class="dim">{t('last failed {time}', { time: clock(lastCreationTime) })}</span>;
}

function Offer({ cause, query, element }: CauseProps & { readonly element: string }): JSX.Element {
  const [problem, setProblem] = useState<string>();
  const isSending = useRef(false);
  const { incidentCount: n } = cause;
  const isAllowed = may('operate', cause);
  const run = (limit: number): void => {
    if (isSending.current) return;
    isSending.current = true;
    setProblem(undefined);
    begin({ type: 'RESOLVE_INCIDENT', incidents: incidentsOf(cause, query), limit, plan: { retries: NEW_TRIES, label: element } })
      .catch((error: unknown) => setProblem(String((error as Error).message)))
      .finally(() => (isSending.current = false));
  };
  return (
    <>
      <p class="row">
        {n > FIRST && (
          <ActionButton allowed={isAllowed} class="main" onClick={() => run(FIRST)}>
            {t('Try {n} first', { n: FIRST })}
          </ActionButton>
        )}
        <ActionButton allowed={isAllowed} class={n > FIRST ? '' : 'main'} onClick={() => run(n)}>
          {t('Retry all {n}', { n })}
        </ActionButton>
      </p>
      {problem !== undefined && <p class="bad">{problem}</p>}
    </>
  );
}

/** Shows the stack trace or the gateway conditions of the latest incident, as an example for the whole group. */
function Latest({ cause, query }: CauseProps): JSX.Element | null {
  const filter = incidentsOf(cause, query);
  const incident = useAnswer(JSON.stringify(filter), () =>
    search('incidents', { filter, sort: [{ field: 'creationTime', order: 'DESC' }], page: { limit: 1 } }),
  ).value?.items[0];
  if (incident === undefined) return null;
  return (
    <section>
      <h2>
        <a href={link(`/instances/${incident.processInstanceKey}`)}>{t('Latest instance')}</a>
      </h2>
      <Explanation incident={incident} />
    </section>
  );
}

function CausePanel({ cause, query, elements }: CauseProps & { readonly elements: ReadonlyMap<string, Elements> }): JSX.Element {
  const { processDefinitionId: process, elementId: at, errors, processInstanceCount: n } = cause;
  const element = nameOf(elements, cause.processDefinitionKey, at);
  const [first, ...others] = errors;
  const only = others.length === 0 ? first : undefined;
  const chosen = only === undefined ? { state: 'incident' } : { error: String(only.errorHashCode) };
  const isJob = errors.every(({ errorType }) => errorType === 'JOB_NO_RETRIES');
  return (
    <aside class="panel" aria-label={element}>
      <h2>
        {element}, {withTenants(process, cause.tenantId)}
      </h2>
      <pre class="message">{errors.map(errorText).join('\n')}</pre>
      {only !== undefined && only.errorMessage !== only.lastErrorMessage && (
        <p class="dim">{t('For example: {error}', { error: headOf(only.errorMessage) })}</p>
      )}
      <dl>
        <dt>{t('Type')}</dt>
        <dd>
          <code>{[...new Set(errors.map(({ errorType }) => errorType))].join(', ')}</code>
        </dd>
        <dt>{t('Now')}</dt>
        <dd>
          <WorksNow {...cause} />
        </dd>
        <dt>{t('Instances')}</dt>
        <dd>
          <a href={link('/instances', { ...ofProcess(process, cause.tenantId), at, ...chosen })}>
            {hasWindow(query) ? t('at any time') : t('all {n}', { n })}
          </a>
        </dd>
      </dl>
      <section>
        <h2>{t('Retry {n} instances', { n })}</h2>
        <p>
          {isJob
            ? t(
                'Each gets {tries} retries at {element}; nothing else about it changes. Later incidents are not included. Up to {rate} per second.',
                {
                  tries: NEW_TRIES,
                  element,
                  rate: ITEMS_PER_S,
                },
              )
            : t('{element} is retried with the current variables. Correct them first if they are the cause.', { element })}
        </p>
        <Offer cause={cause} query={query} element={element} />
      </section>
      <Latest cause={cause} query={query} />
      {!hasWindow(query) && ofProcess(process, cause.tenantId).tenant === undefined && (
        <SameCommand text={terminalCommand(['retry'], { process, at, 'error-hash': only && String(only.errorHashCode) })} />
      )}
    </aside>
  );
}

/** Stands in the place of the panel of a cause whose incidents are all resolved. */
function NothingLeft({
  cause,
  elements,
}: {
  readonly cause: Cause | undefined;
  readonly elements: ReadonlyMap<string, Elements>;
}): JSX.Element {
  const element = cause && nameOf(elements, cause.processDefinitionKey, cause.elementId);
  return (
    <aside class="panel" aria-label={element ?? t('Error')}>
      {cause !== undefined && (
        <>
          <h2>
            {element}, {withTenants(cause.processDefinitionId, cause.tenantId)}
          </h2>
          <pre class="message">{cause.errors.map(errorText).join('\n')}</pre>
        </>
      )}
      <p role="status">{t('No incidents with this error are left.')}</p>
    </aside>
  );
}

const GROUPINGS = [
  ['error', 'Error'],
  ['element', 'Element'],
] as const;

function ChooseGrouping({ by, query }: { readonly by: Grouping; readonly query: Query }): JSX.Element {
  return (
    <span class="right">
      <span class="dim">{t('Group by')}</span>
      <nav class="segments" aria-label={t('Group by')}>
        {GROUPINGS.map(([name, word]) => (
          <a
            key={name}
            href={link('/incidents', { by: name === 'error' ? undefined : name, ...filtersOf(query) })}
            aria-current={name === by ? 'true' : undefined}
          >
            {t(word)}
          </a>
        ))}
      </nav>
    </span>
  );
}

/** The filters of a URL, without what is chosen in the list. */
function filtersOf({ process, tenant, from, to }: Query): Query {
  return { process, tenant, from, to };
}

function withFilters(address: string, query: Query): string {
  return link('/incidents', { ...Object.fromEntries(new URLSearchParams(address.split('?')[1])), ...filtersOf(query) });
}

interface CauseTableProps {
  readonly causes: readonly Cause[];
  readonly chosen: Cause | undefined;
  readonly elements: ReadonlyMap<string, Elements>;
  readonly query: Query;
}

function CauseTable({ causes, chosen, elements, query }: CauseTableProps): JSX.Element {
  return (
    <table class="fixed">
      <thead>
        <tr>
          <th>{t('Error')}</th>
          <th style="width:22%">{t('Where')}</th>
          <th class="number" style="width:76px">
            {t('Instances')}
          </th>
          <th class="wide time">{t('First')}</th>
          <th class="wider time">{t('Last')}</th>
        </tr>
      </thead>
      <tbody>
        {causes.map((cause) => (
          <Row key={cause.address} to={withFilters(cause.address, query)} isSelected={cause === chosen}>
            <td title={cause.errors.map(errorText).join('\n')}>
              {cause.errors.slice(0, TEXTS_MAX).map((group) => (
                <div key={causeAddress(group)} class="lines">
                  <span class="state incident">
                    <Mark state="incident" />
                  </span>
                  {errorText(group)}
                </div>
              ))}
              {cause.errors.length > TEXTS_MAX && <div class="dim">{t('{n} more', { n: cause.errors.length - TEXTS_MAX })}</div>}
              <WorksNow {...cause} />
            </td>
            <td>
              {nameOf(elements, cause.processDefinitionKey, cause.elementId)}
              <div class="dim">{withTenants(cause.processDefinitionId, cause.tenantId)}</div>
            </td>
            <td class="number">{count(cause.processInstanceCount)}</td>
            <td class="wide">{clock(cause.firstCreationTime)}</td>
            <td class="wider">{clock(cause.lastCreationTime)}</td>
          </Row>
        ))}
      </tbody>
    </table>
  );
}

function Filters({ query }: { readonly query: Query }): JSX.Element {
  const { by, process, tenant } = query;
  return (
    <div class="filters">
      {process !== undefined && (
        <label>
          {t('Process')}
          <input value={tenant === undefined ? process : withTenants(process, tenant)} readOnly />
        </label>
      )}
      <TimeFilter label={t('Raised')} query={query} set={(time) => go(link('/incidents', { by, ...filtersOf(query), ...time }))} />
      {(process !== undefined || hasWindow(query)) && <a href={link('/incidents', { by })}>{t('Clear')}</a>}
    </div>
  );
}

/** Lists the incidents that were raised in the URL's time window and are resolved. `isAlone`: no open incidents are listed above. */
function Resolved({ query, isAlone }: { readonly query: Query; readonly isAlone: boolean }): JSX.Element | null {
  const [limit, setLimit] = useState(ROWS);
  const filter = { ...incidentFilter(query), state: 'RESOLVED' } as const;
  const { value } = useAnswer(JSON.stringify([filter, limit]), () => latestIncidents(filter, limit));
  if (value === undefined) return null;
  if (value.totalItems === 0) return isAlone ? <p class="empty">{t('Choose a longer time, or clear the filters.')}</p> : null;
  return (
    <section>
      <h2>{t('Raised in this time and resolved since: {found}', { found: total(value) })}</h2>
      <IncidentTable incidents={value.items} />
      {value.totalItems > limit && (
        <p class="row">
          <button type="button" onClick={() => setLimit(limit + ROWS)}>
            {t('{n} more', { n: Math.min(ROWS, value.totalItems - limit) })}
          </button>
        </p>
      )}
    </section>
  );
}

export function Incidents({ query }: { readonly query: Query }): JSX.Element {
  const list = JSON.stringify(filtersOf(query));
  // After a change of the filters, the old answer stays for a moment. Its buttons must act on what it has counted.
  const { value, problem } = useAnswer(list, async () => ({
    list,
    query,
    groups: await errorGroups(incidentFilter(query)),
  }));
  const by: Grouping = query['by'] === 'element' ? 'element' : 'error';
  const groups = value?.groups ?? [];
  const causes = causesOf(groups, by);
  const { item: chosen, isGone } = useKept(causes, ({ address }) => address, wantedCause(query, groups), `${by} ${value?.list}`);
  const shown = isGone && chosen !== undefined ? [...causes, chosen] : causes;
  const elements = useElements(shown.map(({ processDefinitionKey }) => processDefinitionKey));
  if (value === undefined) return <Pending problem={problem} />;
  const n = groups.reduce((sum, { incidentCount }) => sum + incidentCount, 0);
  const none = hasWindow(query) ? t('No incident of this time is open.') : t('There are no open incidents.');
  return (
    <>
      <div class="lead">
        <h1>{n === 0 ? none : t('{n} incidents', { n })}</h1>
        {n > 0 && <ChooseGrouping by={by} query={query} />}
      </div>
      <Filters query={query} />
      {(n > 0 || isGone) && (
        <div class="side">
          {n > 0 && <CauseTable causes={causes} chosen={chosen} elements={elements} query={query} />}
          {isGone && <NothingLeft cause={chosen} elements={elements} />}
          {!isGone && chosen !== undefined && <CausePanel key={chosen.address} cause={chosen} elements={elements} query={value.query} />}
        </div>
      )}
      {hasWindow(query) && <Resolved query={query} isAlone={n === 0} />}
      {!hasWindow(query) && n === 0 && (
        <p class="empty">
          {t(
            'An incident is raised when a job has no retries left, or an expression fails. To see the resolved ones, choose a time above.',
          )}
        </p>
      )}
    </>
  );
}
