/**
 * Lists the open jobs of a type or, if the URL selects a time window, all its jobs that were created in that window. The oldest come first.
 */
import type { JSX } from 'preact';
import { link, type Query } from '../address.ts';
import { type Filter, type Item, search } from '../api.ts';
import { titleOf } from '../instances.ts';
import { type ShownState, StateWord } from '../parts/state.tsx';
import { Row } from '../parts/table.tsx';
import { runsAmong } from '../runs/queries.ts';
import { STATE_WORDS } from '../runs/selection.ts';
import { withTenants } from '../tenants.ts';
import { timeCondition } from '../time-window.ts';
import { headOf } from '../trace-in-message.ts';
import { useAnswer } from '../use-answer.ts';
import { useHeldRows } from '../use-chosen.ts';
import { clock, count, t } from '../words.ts';

const ROWS = 20;

/** The phases that can be filtered by, with their values in the URL. "Suspended" is not among them, because it is not stored with a job. */
const LISTED = { WAITING: 'waiting', RUNNING: 'running', SLEEPING: 'sleeping', BACKING_OFF: 'backingOff', STOPPED: 'stopped' } as const;
const STATE_OF = { WAITING: 'waiting', RUNNING: 'running', SLEEPING: 'sleeping', BACKING_OFF: 'retrying', STOPPED: 'failed' } as const;
const CHOICES = Object.keys(LISTED) as readonly (keyof typeof LISTED)[];

type Job = Item<'jobs'> & { readonly instance: string; readonly isSuspended: boolean; readonly ofRun: ShownState | undefined };

async function jobsOf(filter: Filter<'jobs'>): Promise<readonly Job[]> {
  const page = { limit: ROWS };
  const { items } = await search('jobs', { filter, sort: [{ field: 'creationTime', order: 'ASC' }], page });
  if (items.length === 0) return [];
  const $in = items.map(({ processInstanceKey }) => processInstanceKey);
  const ofType = { kind: 'JOB_TYPE', name: items[0]?.type, endDate: { $exists: false } } as const;
  const [instances, suspensions] = await Promise.all([
    search('processInstances', { filter: { processInstanceKey: { $in } }, page }),
    search('suspensions', { filter: { ...ofType, tenantId: { $in: items.map(({ tenantId }) => tenantId) } } }),
  ]);
  const isSuspended = ({ phase, tenantId, processInstanceKey }: Item<'jobs'>): boolean =>
    (phase === 'WAITING' || phase === 'BACKING_OFF') &&
    (suspensions.items.some((one) => one.tenantId === tenantId) ||
      instances.items.some((one) => one.processInstanceKey === processInstanceKey && one.state === 'SUSPENDED'));
  const titles = new Map(instances.items.map((instance) => [instance.processInstanceKey, titleOf(instance)]));
  const states = new Map((await runsAmong(instances.items)).map(({ jobKey, state }) => [jobKey, STATE_WORDS[state]]));
  return items.map((job) => ({
    ...job,
    ofRun: states.get(job.jobKey),
    instance: titles.get(job.processInstanceKey) ?? job.processInstanceKey,
    isSuspended: isSuspended(job),
  }));
}

function State({ job: { state, phase, isSuspended, ofRun } }: { readonly job: Job }): JSX.Element {
  if (isSuspended) return <StateWord state="suspended" />;
  if (ofRun !== undefined) return <StateWord state={ofRun} />;
  if (phase !== null) return <StateWord state={STATE_OF[phase]} />;
  if (state === 'ERROR_THROWN') return <span>{t('BPMN error')}</span>;
  return <StateWord state={state === 'COMPLETED' ? 'completed' : 'cancelled'} />;
}

function JobRow({ job }: { readonly job: Job }): JSX.Element {
  const { instance, phase, processDefinitionId, attempt, worker, deadline, creationTime } = job;
  const to = link(`/instances/${job.processInstanceKey}`);
  // A job's counter advances when an attempt fails. If no further attempt is due, the one that failed is shown.
  const hasFailed = phase === 'STOPPED' || job.state === 'ERROR_THROWN';
  const error = headOf(job.errorMessage ?? '');
  return (
    <Row to={to}>
      <td>
        <State job={job} />
      </td>
      <td title={instance}>
        <a href={to} tabIndex={-1}>
          {instance}
        </a>
      </td>
      <td class="wide">{withTenants(processDefinitionId, job.tenantId)}</td>
      <td class="number wide">{count(hasFailed ? Math.max(1, attempt - 1) : attempt)}</td>
      <td class="wide" title={worker}>
        {deadline === null && worker === '' ? <span class="dim">–</span> : worker || t('without a name')}
      </td>
      <td class="wide" title={error}>
        {error || <span class="dim">–</span>}
      </td>
      <td>{clock(creationTime)}</td>
    </Row>
  );
}

function JobTable({ jobs }: { readonly jobs: readonly Job[] }): JSX.Element {
  const { rows, hold, release } = useHeldRows(jobs, ({ jobKey }) => jobKey);
  return (
    <table class="fixed" onMouseEnter={hold} onMouseLeave={release}>
      <thead>
        <tr>
          <th style="width:120px">{t('State')}</th>
          <th>{t('Instance')}</th>
          <th class="wide">{t('Process')}</th>
          <th class="number wide" style="width:76px">
            {t('Attempt')}
          </th>
          <th class="wide">{t('Worker')}</th>
          <th class="wide" style="width:26%">
            {t('Last error')}
          </th>
          <th class="time">{t('Created at')}</th>
        </tr>
      </thead>
      <tbody>
        {rows.map((job) => (
          <JobRow key={job.jobKey} job={job} />
        ))}
      </tbody>
    </table>
  );
}

export function JobList({ type, query }: { readonly type: string; readonly query: Query }): JSX.Element {
  const phase = CHOICES.find((choice) => LISTED[choice] === query['phase']);
  const creationTime = timeCondition(query);
  const filter = { type, phase, ...(creationTime === undefined ? { endTime: { $exists: false } } : { creationTime }) };
  const asked = JSON.stringify(filter);
  const { value, problem } = useAnswer(asked, () => jobsOf(filter));
  return (
    <section class="job-list">
      <div class="lead">
        <h2>{t(creationTime === undefined ? 'Open jobs' : 'Jobs created in this time')}</h2>
        {value?.length === ROWS && <span class="dim">{t('the oldest {n}', { n: ROWS })}</span>}
      </div>
      <nav class="tabs" aria-label={t('State')}>
        {[undefined, ...CHOICES].map((choice) => (
          <a
            key={choice ?? ''}
            href={link(location.pathname, { ...query, phase: choice && LISTED[choice] })}
            aria-current={choice === phase ? 'true' : undefined}
          >
            {choice === undefined ? t('all') : <StateWord state={STATE_OF[choice]} />}
          </a>
        ))}
      </nav>
      {problem !== undefined && <p class="bad">{problem}</p>}
      {phase === 'STOPPED' && (
        <p>
          <a href={link('/runs', { type, state: 'failed' })}>{t('All failed runs, also those that have ended')}</a>
        </p>
      )}
      {value?.length === 0 && <p class="empty">{t('No such job. Choose another state, or enqueue a job.')}</p>}
      {value !== undefined && value.length > 0 && <JobTable key={asked} jobs={value} />}
    </section>
  );
}
