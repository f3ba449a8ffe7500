/**
 * The two lists below the charts: the incidents that were raised, and the instances that were started, in the time window that the URL
 * selects (`from` and `to`).
 */
import type { JSX } from 'preact';
import { link, type Query } from '../address.ts';
import { type Filter, type Item, search } from '../api.ts';
import { nameOf, useElements } from '../elements.ts';
import { titleOf } from '../instances.ts';
import { ofProcess } from '../tenants.ts';
import { hasWindow, timeCondition, windowText } from '../time-window.ts';
import { headOf } from '../trace-in-message.ts';
import { useAnswer } from '../use-answer.ts';
import { clock, t, total } from '../words.ts';
import { InstanceTable, withPlaces } from './instance-table.tsx';
import { Mark } from './state.tsx';
import { Row } from './table.tsx';

/** Rows of each list below the charts. */
const ROWS = 10;

interface InTimeProps {
  readonly query: Query;
  readonly processDefinitionId?: string | undefined;
  readonly tenantId?: string | undefined;
}

/** An incident with the name of its instance. */
type Incident = Item<'incidents'> & { readonly instance: string };

/** Returns the latest incidents that match. */
export async function latestIncidents(filter: Filter<'incidents'>, limit: number) {
  const found = await search('incidents', { filter, sort: [{ field: 'creationTime', order: 'DESC' }], page: { limit } });
  const $in = found.items.map(({ processInstanceKey }) => processInstanceKey);
  const instances =
    $in.length === 0 ? [] : (await search('processInstances', { filter: { processInstanceKey: { $in } }, page: { limit } })).items;
  const titles = new Map(instances.map((instance) => [instance.processInstanceKey, titleOf(instance)]));
  const items = found.items.map((one): Incident => ({ ...one, instance: titles.get(one.processInstanceKey) ?? one.processInstanceKey }));
  return { ...found, items };
}

export function IncidentTable({ incidents }: { readonly incidents: readonly Incident[] }): JSX.Element {
  const elements = useElements([...new Set(incidents.map(({ processDefinitionKey }) => processDefinitionKey))]);
  return (
    <table class="fixed">
      <thead>
        <tr>
          <th>{t('Error')}</th>
          <th style="width:min(170px,32vw)">{t('Instance')}</th>
          <th class="wide" style="width:22%">
            {t('Where')}
          </th>
          <th class="wide time">{t('Raised')}</th>
          <th class="wide time">{t('Resolved')}</th>
        </tr>
      </thead>
      <tbody>
        {incidents.map((incident) => {
          const { incidentKey, errorMessage, errorType, instance, resolutionTime } = incident;
          const to = link(`/instances/${incident.processInstanceKey}`);
          const state = resolutionTime === null ? 'incident' : 'completed';
          return (
            <Row key={incidentKey} to={to}>
              <td title={headOf(errorMessage)}>
                <span class={`state ${state}`}>
                  <Mark state={state} />
                </span>
                {headOf(errorMessage) || errorType}
              </td>
              <td title={instance}>
                <a tabIndex={-1} href={to}>
                  {instance}
                </a>
              </td>
              <td class="wide">
                {nameOf(elements, incident.processDefinitionKey, incident.elementId)}{' '}
                <span class="dim">{incident.processDefinitionId}</span>
              </td>
              <td class="wide">{clock(incident.creationTime)}</td>
              <td class="wide">{resolutionTime === null ? <span class="bad">{t('still open')}</span> : clock(resolutionTime)}</td>
            </Row>
          );
        })}
      </tbody>
    </table>
  );
}

function Lists({ query, ...subject }: InTimeProps): JSX.Element | null {
  const time = timeCondition(query);
  const { value, problem } = useAnswer(JSON.stringify([subject, time]), async () => {
    const [incidents, started] = await Promise.all([
      latestIncidents({ ...subject, creationTime: time }, ROWS),
      search('processInstances', {
        filter: { ...subject, startDate: time },
        sort: [{ field: 'startDate', order: 'DESC' }],
        page: { limit: ROWS },
      }),
    ]);
    return { incidents, started, instances: await withPlaces(started.items) };
  });
  if (value === undefined) return problem === undefined ? null : <p class="bad">{problem}</p>;
  const { incidents, started, instances } = value;
  if (incidents.totalItems + started.totalItems === 0)
    return (
      <p class="empty" role="status">
        {t('No instance started and no incident was raised in this time: {time}. Drag over another part of a chart.', {
          time: windowText(query),
        })}
      </p>
    );
  const { processDefinitionId: id, tenantId } = subject;
  const all = { ...(id !== undefined && tenantId !== undefined && ofProcess(id, tenantId)), from: query['from'], to: query['to'] };
  return (
    <div class="in-time">
      {incidents.totalItems > 0 && (
        <section>
          <h2>
            {t('Incidents raised in this time: {found}', { found: total(incidents) })} <a href={link('/incidents', all)}>{t('all')}</a>
          </h2>
          <IncidentTable incidents={incidents.items} />
        </section>
      )}
      {started.totalItems > 0 && (
        <section>
          <h2>
            {t('Instances started in this time: {found}', { found: total(started) })} <a href={link('/instances', all)}>{t('all')}</a>
          </h2>
          <InstanceTable key={JSON.stringify(time)} instances={instances} />
        </section>
      )}
    </div>
  );
}

/** Renders nothing if the URL selects no time window. */
export function InTime(props: InTimeProps): JSX.Element | null {
  return hasWindow(props.query) ? <Lists {...props} /> : null;
}
