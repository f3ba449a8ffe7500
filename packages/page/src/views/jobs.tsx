/** All job types, with their open jobs, workers and limits. `/workers` and `/limits` are tabs of this view. */
import type { JSX } from 'preact';
import { jobsByPhase } from '../../../../broker/src/summaries/job-counts.ts';
import { link, type Query } from '../address.ts';
import { type JobType, type JobTypes, jobTypesOf } from '../job-types.ts';
import { limitChanges } from '../limits.ts';
import { ActionButton } from '../parts/action-button.tsx';
import { Command, SameCommand } from '../parts/command.tsx';
import { Pending } from '../parts/pending.tsx';
import { StateWord } from '../parts/state.tsx';
import { Row } from '../parts/table.tsx';
import { may } from '../permissions.ts';
import { queueOf } from '../queues.ts';
import { terminalCommand } from '../terminal.ts';
import { useAnswer } from '../use-answer.ts';
import { age, count, t } from '../words.ts';
import { askToEnqueue } from './enqueue.tsx';
import { OneJobType, StateCells, StateHeads, Warnings } from './job-type.tsx';
import { askToSetLimit, LimitTable, limitText, UnknownLimits } from './limits.tsx';
import { WorkerTable } from './workers.tsx';
import './jobs.css';

const TABS = { jobs: 'Job types', workers: 'Workers', limits: 'Limits' } as const;
type Tab = keyof typeof TABS;

export function isJobsTab(view: string): view is Tab {
  return Object.hasOwn(TABS, view);
}

function TypeRow({ jobs, knowsLimits }: { readonly jobs: JobType; readonly knowsLimits: boolean }): JSX.Element {
  const { type, states, oldest, workers, services, limit, isSuspended } = jobs;
  const to = link('/jobs', { type });
  const serving = Math.max(workers.length, ...services.map((service) => service.workers));
  return (
    <Row to={to}>
      <td>
        <a href={to} tabIndex={-1}>
          {type}
        </a>{' '}
        {isSuspended && <StateWord state="suspended" />}
        {!isSuspended && states.suspended > 0 && <span class="dim">{t('{n} suspended', { n: states.suspended })}</span>}
        {states.counts.RETRYING > 0 && <div class="narrow warning">{t('{n} jobs wait for a retry', { n: states.counts.RETRYING })}</div>}
      </td>
      <StateCells of={states} />
      <td class="number wide">{oldest === undefined ? <span class="dim">–</span> : age(oldest)}</td>
      <td class="number wide">
        {services.some(({ isUnserved }) => isUnserved) ? (
          <b class="bad">{t('no worker')}</b>
        ) : (
          <span class={serving === 0 ? 'dim' : ''}>{count(serving)}</span>
        )}
      </td>
      {knowsLimits && <td class="wide">{limit === undefined ? <span class="dim">–</span> : limitText(limit)}</td>}
    </Row>
  );
}

function TypeTable({ types, knowsLimits }: Pick<JobTypes, 'types'> & { readonly knowsLimits: boolean }): JSX.Element {
  if (types.length === 0)
    return (
      <section class="empty">
        <p>{t('There are no jobs yet. Enqueue one, which needs no deployment, and start a worker for its type.')}</p>
        <Command text={terminalCommand(['enqueue', 'send-email'])} />
      </section>
    );
  return (
    <table class="job-table">
      <thead>
        <tr>
          <th>{t('Job type')}</th>
          <StateHeads />
          <th class="number wide">{t('Longest wait')}</th>
          <th class="number wide">{t('Workers')}</th>
          {knowsLimits && <th class="wide">{t('Limit')}</th>}
        </tr>
      </thead>
      <tbody>
        {types.map((jobs) => (
          <TypeRow key={jobs.type} jobs={jobs} knowsLimits={knowsLimits} />
        ))}
      </tbody>
    </table>
  );
}

function AllJobTypes({ tab }: { readonly tab: Tab }): JSX.Element {
  const { value, problem } = useAnswer(`types ${limitChanges.value}`, () => jobTypesOf());
  if (value === undefined) return <Pending problem={problem} />;
  const { workers, limitsRefusal } = value;
  const types = value.types.filter(({ type }) => queueOf(type) === undefined);
  const knowsLimits = limitsRefusal === undefined;
  const limits = value.types.flatMap(({ limit }) => limit ?? []);
  const sizes = { jobs: types.length, workers: workers.length, limits: limits.length };
  const open = types
    .flatMap(({ groups }) => groups.flatMap((group) => Object.values(jobsByPhase(group))))
    .reduce((sum, part) => sum + part, 0);
  return (
    <>
      <div class="lead">
        <h1>{open === 0 ? t('No jobs are open.') : t('{n} jobs are open', { n: open })}</h1>
        <span class="right">
          {knowsLimits && (
            <ActionButton allowed={may('administer')} onClick={() => askToSetLimit()}>
              {t('Set a limit…')}
            </ActionButton>
          )}
          <ActionButton
            allowed={may('operate')}
            class="main"
            onClick={() => askToEnqueue(types.flatMap(({ tenantIds }) => tenantIds).sort())}
          >
            {t('Enqueue…')}
          </ActionButton>
        </span>
      </div>
      <Warnings of={value} />
      <nav class="tabs" aria-label={t('Jobs')}>
        {(Object.keys(TABS) as Tab[]).map((name) => (
          <a key={name} href={`/${name}`} aria-current={name === tab ? 'true' : undefined}>
            {t(TABS[name])} {(name !== 'limits' || knowsLimits) && <span class="dim">{count(sizes[name])}</span>}
          </a>
        ))}
      </nav>
      {tab === 'jobs' && <TypeTable types={types} knowsLimits={knowsLimits} />}
      {tab === 'workers' && <WorkerTable workers={workers} />}
      {tab === 'limits' && (knowsLimits ? <LimitTable limits={limits} /> : <UnknownLimits refusal={limitsRefusal} />)}
      <SameCommand text={terminalCommand([tab])} />
    </>
  );
}

export function Jobs({ tab, query }: { readonly tab: Tab; readonly query: Query }): JSX.Element {
  const { type } = query;
  return type ? <OneJobType key={type} type={type} query={query} /> : <AllJobTypes tab={tab} />;
}
