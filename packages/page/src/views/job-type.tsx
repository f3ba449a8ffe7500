/** One job type: its open jobs, its workers and its limit, and what can be done with it. */
import type { JSX } from 'preact';
import {
  COUNTED_STATES,
  type CountedState,
  countByState,
  isOfRuns,
  type StateCounts,
} from '../../../../broker/src/summaries/state-counts.ts';
import { link, type Query } from '../address.ts';
import { type JobType, type JobTypes, jobTypesOf } from '../job-types.ts';
import { limitChanges } from '../limits.ts';
import { ActionButton } from '../parts/action-button.tsx';
import { Charts } from '../parts/charts.tsx';
import { SameCommand } from '../parts/command.tsx';
import { Pending } from '../parts/pending.tsx';
import { StateWord } from '../parts/state.tsx';
import { SuspendJobType } from '../parts/suspension.tsx';
import { mayOperateRuns } from '../permissions.ts';
import { nameOfType, queueOf } from '../queues.ts';
import { STATE_WORDS } from '../runs/selection.ts';
import { ofProcess, withTenants } from '../tenants.ts';
import { terminalCommand } from '../terminal.ts';
import { useAnswer } from '../use-answer.ts';
import { age, count, t } from '../words.ts';
import { askToEnqueue } from './enqueue.tsx';
import { JobList } from './job-list.tsx';
import { LimitCard } from './limits.tsx';
import { Advice, SeenWorkers, WorkerTable } from './workers.tsx';

/** A phone has room for these. */
const MAIN_STATES: ReadonlySet<CountedState> = new Set(['WAITING', 'RUNNING', 'FAILED']);

function cellClass(state: CountedState): string {
  return MAIN_STATES.has(state) ? 'number' : 'number wide';
}

function Figure({ of: { counts, capped }, state }: { readonly of: StateCounts; readonly state: CountedState }): JSX.Element {
  return (
    <span class={counts[state] === 0 ? 'job-figure dim' : `job-figure ${STATE_WORDS[state]}`}>
      {count(counts[state])}
      {capped.includes(state) && '+'}
    </span>
  );
}

export function StateHeads(): JSX.Element {
  return (
    <>
      {COUNTED_STATES.map((state) => (
        <th key={state} class={cellClass(state)}>
          {t(STATE_WORDS[state])}
        </th>
      ))}
    </>
  );
}

export function StateCells({ of }: { readonly of: StateCounts }): JSX.Element {
  return (
    <>
      {COUNTED_STATES.map((state) => (
        <td key={state} class={cellClass(state)}>
          <Figure of={of} state={state} />
        </td>
      ))}
    </>
  );
}

/** What is missing in the answer, and the job types that nobody serves. */
export function Warnings({ of: { warnings, types } }: { readonly of: JobTypes }): JSX.Element {
  const lacking = types.flatMap(({ services }) => services).filter(({ workers, waiting }) => workers === 0 && waiting > 0);
  return (
    <>
      {warnings.map((warning) => (
        <p key={warning} class="warning">
          {warning}
        </p>
      ))}
      {lacking.length > 0 && (
        <div class="reasons">
          {lacking.map((jobs) => (
            <Advice key={`${jobs.tenantId} ${jobs.type}`} jobs={jobs} />
          ))}
        </div>
      )}
    </>
  );
}

function Counts({ jobs: { states, oldest } }: { readonly jobs: JobType }): JSX.Element {
  const notes = [
    oldest !== undefined && t('up to {age}', { age: age(oldest) }),
    states.suspended > 0 && t('{n} suspended', { n: states.suspended }),
  ].filter(Boolean);
  return (
    <dl class="job-counts">
      {COUNTED_STATES.map((state) => (
        <div key={state} class="card">
          <dt>
            <StateWord state={STATE_WORDS[state]} />
          </dt>
          <dd>
            <Figure of={states} state={state} /> {state === 'WAITING' && notes.length > 0 && <span class="dim">{notes.join(t(', '))}</span>}
          </dd>
        </div>
      ))}
    </dl>
  );
}

function ByProcess({ jobs: { groups, runs } }: { readonly jobs: JobType }): JSX.Element {
  return (
    <section>
      <h2>{t('Jobs by process')}</h2>
      <table class="job-table">
        <thead>
          <tr>
            <th>{t('Process')}</th>
            <StateHeads />
          </tr>
        </thead>
        <tbody>
          {groups.map((group) => (
            <tr key={`${group.tenantId} ${group.processDefinitionId}`}>
              <td>
                <a href={link('/instances', ofProcess(group.processDefinitionId, group.tenantId))}>
                  {withTenants(group.processDefinitionId, group.tenantId)}
                </a>
              </td>
              <StateCells
                of={countByState(
                  [group],
                  runs.filter((own) => isOfRuns(group, own)),
                )}
              />
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}

export function OneJobType({ type, query }: { readonly type: string; readonly query: Query }): JSX.Element {
  const { value, problem } = useAnswer(`type ${limitChanges.value}`, () => jobTypesOf(type));
  const jobs = value?.types[0];
  if (value === undefined || jobs === undefined) return <Pending problem={problem} />;
  const queue = queueOf(type);
  if (queue !== undefined)
    return (
      <>
        <div class="lead">
          <h1>{nameOfType(type)}</h1>
          <a href={link('/runs', { queue })}>{t('Its runs')}</a>
          <span class="right">
            <SuspendJobType name={type} tenantIds={jobs.tenantIds} />
          </span>
        </div>
        <LimitCard type={type} limit={jobs.limit} refusal={value.limitsRefusal} />
      </>
    );
  return (
    <>
      <div class="lead">
        <h1>{type}</h1>
        <a href={link('/runs', { type })}>{t('Its runs')}</a>
        <a href="/jobs">{t('All job types')}</a>
        <span class="right">
          <SuspendJobType name={type} tenantIds={jobs.tenantIds} />
          <ActionButton allowed={mayOperateRuns({ type })} class="main" onClick={() => askToEnqueue(jobs.tenantIds, type)}>
            {t('Enqueue…')}
          </ActionButton>
        </span>
      </div>
      <Warnings of={value} />
      <Counts jobs={jobs} />
      <div class="job-service">
        <section class="panel">
          <h2>{t('Connected workers: {n}', { n: jobs.workers.length })}</h2>
          <WorkerTable workers={jobs.workers} type={type} />
          <SeenWorkers type={type} />
        </section>
        <LimitCard type={type} limit={jobs.limit} refusal={value.limitsRefusal} />
      </div>
      <Charts jobType={type} query={query} />
      <JobList type={type} query={query} />
      {jobs.groups.length > 1 && <ByProcess jobs={jobs} />}
      <SameCommand text={terminalCommand(['jobs', type])} />
    </>
  );
}
