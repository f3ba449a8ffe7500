/** Open incidents, grouped by their cause, with the repair of a whole group. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { NEW_TRIES } from '../actions.ts';
import { link, type Query } from '../address.ts';
import { search, statistics } from '../api.ts';
import { begin, ITEMS_PER_S } from '../batches.ts';
import { type Cause, causeAddress, causesOf, errorText, type Grouping, incidentsOf, wantedCause } from '../causes.ts';
import { type Elements, nameOf, useElements } from '../elements.ts';
import { ActionButton } from '../parts/action-button.tsx';
import { SameCommand } from '../parts/command.tsx';
import { Explanation } from '../parts/explanation.tsx';
import { Pending } from '../parts/pending.tsx';
import { Mark } from '../parts/state.tsx';
import { Row } from '../parts/table.tsx';
import { terminalCommand } from '../terminal.ts';
import { headOf } from '../trace-in-message.ts';
import { useAnswer } from '../use-answer.ts';
import { useKept } from '../use-chosen.ts';
import { clock, count, t } from '../words.ts';

/** Instances that are tried before the rest of a large group. */
const FIRST = 10;
/** Errors of one element that are listed in its row. */
const TEXTS_MAX = 5;

/** Says whether the step has succeeded after its last incident. */
export function WorksNow({ lastCompletionTime, lastCreationTime }: Pick<Cause, 'lastCompletionTime' | 'lastCreationTime'>): JSX.Element {
  if (lastCompletionTime !== null && lastCompletionTime > lastCreationTime)
    return <span>{t('works again: {time}', { time: clock(lastCompletionTime) })}</span>;
  return <span class="dim">{t('last failed {time}', { time: clock(lastCreationTime) })}</span>;
}

function Offer({ cause, element }: { readonly cause: Cause; readonly element: string }): JSX.Element {
  const [problem, setProblem] = useState<string>();
  const { incidentCount: n } = cause;
  const run = (limit: number): void => {
    setProblem(undefined);
    begin({ type: 'RESOLVE_INCIDENT', incidents: incidentsOf(cause), limit, plan: { retries: NEW_TRIES, label: element } }).catch(
      (error: unknown) => setProblem(String((error as Error).message)),
    );
  };
  return (
    <>
      <p class="row">
        {n > FIRST && (
          <ActionButton class="main" onClick={() => run(FIRST)}>
            {t('Try {n} first', { n: FIRST })}
          </ActionButton>
        )}
        <ActionButton class={n > FIRST ? '' : 'main'} onClick={() => run(n)}>
          {t('Retry all {n}', { n })}
        </ActionButton>
      </p>
      {problem !== undefined && <p class="bad">{problem}</p>}
    </>
  );
}

/** The stack trace or the conditions of the latest incident stand for all. */
function Latest({ cause }: { readonly cause: Cause }): JSX.Element | null {
  const filter = incidentsOf(cause);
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

function CausePanel({ cause, elements }: { readonly cause: Cause; readonly elements: ReadonlyMap<string, Elements> }): JSX.Element {
  const { processDefinitionId: process, elementId: at, errors, processInstanceCount: n } = cause;
  const element = nameOf(elements, cause.processDefinitionKey, at);
  const [first, ...others] = errors;
  const only = others.length === 0 ? first : undefined;
  const chosen = only === undefined ? { state: 'incident' } : { error: String(only.errorHashCode) };
  const isJob = errors.every(({ errorType }) => errorType === 'JOB_NO_RETRIES');
  return (
    <aside class="panel" aria-label={element}>
      <h2>
        {element}, {process}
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
          <a href={link('/instances', { process, at, ...chosen })}>{t('all {n}', { n })}</a>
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
        <Offer cause={cause} element={element} />
      </section>
      <Latest cause={cause} />
      <SameCommand text={terminalCommand(['retry'], { process, at, 'error-hash': only && String(only.errorHashCode) })} />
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
            {element}, {cause.processDefinitionId}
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

function ChooseGrouping({ by }: { readonly by: Grouping }): JSX.Element {
  return (
    <span class="right">
      <span class="dim">{t('Group by')}</span>
      <nav class="segments" aria-label={t('Group by')}>
        {GROUPINGS.map(([name, word]) => (
          <a
            key={name}
            href={link('/incidents', { by: name === 'error' ? undefined : name })}
            aria-current={name === by ? 'true' : undefined}
          >
            {t(word)}
          </a>
        ))}
      </nav>
    </span>
  );
}

export function Incidents({ query }: { readonly query: Query }): JSX.Element {
  const { value: groups, problem } = useAnswer('groups', () => statistics('errors', {}));
  const by: Grouping = query['by'] === 'element' ? 'element' : 'error';
  const causes = causesOf(groups ?? [], by);
  const { item: chosen, isGone } = useKept(causes, ({ address }) => address, wantedCause(query, groups ?? []), by);
  const shown = isGone && chosen !== undefined ? [...causes, chosen] : causes;
  const elements = useElements(shown.map(({ processDefinitionKey }) => processDefinitionKey));
  if (groups === undefined) return <Pending problem={problem} />;
  const total = groups.reduce((sum, { incidentCount }) => sum + incidentCount, 0);
  return (
    <>
      <div class="lead">
        <h1>{total === 0 ? t('There are no open incidents.') : t('{n} incidents', { n: total })}</h1>
        {total > 0 && <ChooseGrouping by={by} />}
      </div>
      <div class="side">
        {causes.length > 0 && (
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
                <Row key={cause.address} to={cause.address} isSelected={cause === chosen}>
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
                    <div class="dim">{cause.processDefinitionId}</div>
                  </td>
                  <td class="number">{count(cause.processInstanceCount)}</td>
                  <td class="wide">{clock(cause.firstCreationTime)}</td>
                  <td class="wider">{clock(cause.lastCreationTime)}</td>
                </Row>
              ))}
            </tbody>
          </table>
        )}
        {isGone && <NothingLeft cause={chosen} elements={elements} />}
        {!isGone && chosen !== undefined && <CausePanel key={chosen.address} cause={chosen} elements={elements} />}
      </div>
    </>
  );
}
