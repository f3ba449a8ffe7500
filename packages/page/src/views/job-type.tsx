/** One job type: its open jobs, its workers and its limit, and what can be done with it. */
import type { JSX } from 'preact';
import { type JobsByPhase, jobsByPhase } from '../../../../broker/src/summaries/job-counts.ts';
import { link, type Query } from '../address.ts';
import { type JobType, type JobTypes, jobTypesOf, PHASE_NAMES, PHASES, type Phase, STATE_OF } from '../job-types.ts';
import { limitChanges } from '../limits.ts';
import { ActionButton } from '../parts/action-button.tsx';
import { Charts } from '../parts/charts.tsx';
import { SameCommand } from '../parts/command.tsx';
import { Pending } from '../parts/pending.tsx';
import { StateWord } from '../parts/state.tsx';
import { SuspendJobType } from '../parts/suspension.tsx';
import { mayOperateRuns } from '../permissions.ts';
import { ofProcess, withTenants } from '../tenants.ts';
import { terminalCommand } from '../terminal.ts';
import { useAnswer } from '../use-answer.ts';
import { age, count, t } from '../words.ts';
import { askToEnqueue } from './enqueue.tsx';
import { JobList } from './job-list.tsx';
import { LimitCard } from './limits.tsx';
import { Advice, SeenWorkers, WorkerTable } from './workers.tsx';

/** A phone has room for these. */
const MAIN_PHASES: ReadonlySet<Phase> = new Set(['waiting', 'running', 'stopped']);

function cellClass(phase: Phase): string {
  return MAIN_PHASES.has(phase) ? 'number' : 'number wide';
}

function Figure({ counts, phase }: { readonly counts: JobsByPhase; readonly phase: Phase }): JSX.Element {
  return <span class={counts[phase] === 0 ? 'job-figure dim' : `job-figure ${phase}`}>{count(counts[phase])}</span>;
}

export function PhaseHeads(): JSX.Element {
  return (
    <>
      {PHASE_NAMES.map((phase) => (
        <th key={phase} class={cellClass(phase)}>
          {t(PHASES[phase])}
        </th>
      ))}
    </>
  );
}

export function PhaseCells({ counts }: { readonly counts: JobsByPhase }): JSX.Element {
  return (
    <>
      {PHASE_NAMES.map((phase) => (
        <td key={phase} class={cellClass(phase)}>
          <Figure counts={counts} phase={phase} />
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

function Counts({ jobs: { counts, oldest } }: { readonly jobs: JobType }): JSX.Element {
  return (
    <dl class="job-counts">
      {PHASE_NAMES.map((phase) => (
        <div key={phase} class="card">
          <dt>
            <StateWord state={STATE_OF[phase]} />
          </dt>
          <dd>
            <Figure counts={counts} phase={phase} />{' '}
            {phase === 'waiting' && oldest !== undefined && <span class="dim">{t('up to {age}', { age: age(oldest) })}</span>}
          </dd>
        </div>
      ))}
    </dl>
  );
}

function ByProcess({ jobs: { groups } }: { readonly jobs: JobType }): JSX.Element {
  return (
    <section>
      <h2>{t('Open jobs by process')}</h2>
      <table class="job-table">
        <thead>
          <tr>
            <th>{t('Process')}</th>
            <PhaseHeads />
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
              <PhaseCells counts={jobsByPhase(group)} />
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
