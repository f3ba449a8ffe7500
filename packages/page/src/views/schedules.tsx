/** Schedules: what each starts, when it runs next, and what became of its latest runs. */

import type { JSX } from 'preact';
import { link, type Query } from '../address.ts';
import { brokerNowMs } from '../broker-clock.ts';
import { Command, SameCommand } from '../parts/command.tsx';
import { Pending } from '../parts/pending.tsx';
import { Mark } from '../parts/state.tsx';
import { runsOf, type Schedule, type ScheduledRun, type StartTimer, scheduleChanges, schedulesOf } from '../schedules.ts';
import { ofProcess, withTenants } from '../tenants.ts';
import { terminalCommand } from '../terminal.ts';
import { useAnswer } from '../use-answer.ts';
import { clock, duration, t } from '../words.ts';
import { periodText } from './limits.tsx';
import { ScheduleActions } from './schedule-actions.tsx';
import './schedules.css';

/** Latest runs that a schedule shows. */
const RUNS = 8;

const RUN_STATES = { ACTIVE: 'running', SUSPENDED: 'suspended', COMPLETED: 'completed', TERMINATED: 'cancelled' } as const;

function RunMark({ run }: { readonly run: ScheduledRun }): JSX.Element {
  const state = run.hasFailed ? 'failed' : run.state === 'ACTIVE' && run.hasIncident ? 'incident' : RUN_STATES[run.state];
  const words = `${clock(run.startDate)}: ${t(state === 'running' ? 'active' : state)}`;
  return (
    <a class={`run-mark ${state}`} href={link(`/instances/${run.processInstanceKey}`)} title={words} aria-label={words}>
      <Mark state={state} />
    </a>
  );
}

function LastResults({ schedule }: { readonly schedule: Schedule }): JSX.Element {
  const { lastRun, waiting, skipped } = schedule;
  const { value: runs = [] } = useAnswer('runs', () => runsOf(schedule, RUNS));
  return (
    <>
      <div class="run-marks">
        {runs.toReversed().map((run) => (
          <RunMark key={run.processInstanceKey} run={run} />
        ))}
      </div>
      <div class="dim">{lastRun === undefined ? t('no run yet') : t('last: {time}', { time: clock(lastRun.scheduledAt) })}</div>
      {lastRun?.state === 'incident' && (
        <div class="bad">{lastRun.endedAsFailed === true ? t('The last run has failed.') : t('The last run has an incident.')}</div>
      )}
      {lastRun?.state === 'notStarted' && <div class="bad">{t('It could not start: {why}', { why: lastRun.error ?? '' })}</div>}
      {lastRun?.failedAttempts !== undefined && (
        <div class="bad">{t('Failed attempts of the last run: {n}', { n: lastRun.failedAttempts })}</div>
      )}
      {waiting > 0 && <div class="dim">{t('Times that wait: {n}', { n: waiting })}</div>}
      {skipped > 0 && <div class="warning">{t('Times skipped since: {n}', { n: skipped })}</div>}
    </>
  );
}

function NextRun({ at }: { readonly at: string }): JSX.Element {
  return (
    <>
      {t('in {time}', { time: duration(Math.max(0, Date.parse(at) - brokerNowMs())) })}
      <div class="dim">{clock(at)}</div>
    </>
  );
}

function ScheduleRow({ schedule }: { readonly schedule: Schedule }): JSX.Element {
  const { id, tenantId, jobType, processDefinitionId, cron, timeZone, everyMs = 0, isPaused, pausedByRunKey, endAt, nextRunAt } = schedule;
  return (
    <tr>
      <td class="schedule-id">{withTenants(id, tenantId)}</td>
      <td>
        <a
          href={
            jobType === undefined ? link('/instances', ofProcess(processDefinitionId ?? '', tenantId)) : link('/jobs', { type: jobType })
          }
        >
          {jobType ?? processDefinitionId}
        </a>
        <div class="dim">{t(jobType === undefined ? 'Process' : 'Job type')}</div>
      </td>
      <td>
        {cron === undefined ? t('every {time}', { time: periodText(everyMs) }) : <code>{cron}</code>}
        {cron !== undefined && <div class="dim">{timeZone ?? 'UTC'}</div>}
        {endAt !== undefined && <div class="dim">{t('ends: {time}', { time: clock(endAt) })}</div>}
      </td>
      <td>
        {isPaused && (
          <b class="warning">
            <Mark state="suspended" />
            {t('paused')}
          </b>
        )}
        {pausedByRunKey !== undefined && (
          <div>
            <a href={link(`/instances/${pausedByRunKey}`)}>{t('because a run has failed')}</a>
          </div>
        )}
        {!isPaused && nextRunAt === undefined && <span class="dim">{t('no further run')}</span>}
        {nextRunAt !== undefined && <NextRun at={nextRunAt} />}
      </td>
      <td class="schedule-results">
        <LastResults schedule={schedule} />
      </td>
      <td>
        <ScheduleActions schedule={schedule} />
      </td>
    </tr>
  );
}

function ScheduleTable({ schedules }: { readonly schedules: readonly Schedule[] }): JSX.Element {
  return (
    <table class="schedules">
      <thead>
        <tr>
          <th>{t('Schedule')}</th>
          <th>{t('Starts')}</th>
          <th>{t('When')}</th>
          <th>{t('Next run')}</th>
          <th>{t('Last results')}</th>
          <th>
            <span class="hidden">{t('Action')}</span>
          </th>
        </tr>
      </thead>
      <tbody>
        {schedules.map((schedule) => (
          <ScheduleRow key={`${schedule.tenantId} ${schedule.id}`} schedule={schedule} />
        ))}
      </tbody>
    </table>
  );
}

function StartTimers({ timers }: { readonly timers: readonly StartTimer[] }): JSX.Element {
  return (
    <section>
      <h2>{t('Timer start events')}</h2>
      <table class="job-table">
        <thead>
          <tr>
            <th>{t('Process')}</th>
            <th class="wide">{t('Element')}</th>
            <th>{t('When')}</th>
            <th>{t('Next run')}</th>
          </tr>
        </thead>
        <tbody>
          {timers.map(({ processDefinitionId, tenantId, elementId, timer, nextRunAt }) => (
            <tr key={`${tenantId} ${processDefinitionId} ${elementId}`}>
              <td>
                <a href={link('/instances', ofProcess(processDefinitionId, tenantId))}>{withTenants(processDefinitionId, tenantId)}</a>
              </td>
              <td class="wide">{elementId}</td>
              <td>
                <code>{timer}</code>
              </td>
              <td>
                <NextRun at={nextRunAt} />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}

function NoSchedules({ query: { show, after } }: { readonly query: Query }): JSX.Element {
  if (after !== undefined) return <p class="empty">{t('This page has no schedules. Go to the first one.')}</p>;
  if (show === 'failing')
    return (
      <p class="empty">{t('No schedule is failing. Those whose last run has failed, is being retried or could not start appear here.')}</p>
    );
  return (
    <section class="empty">
      <p>{t('There are no schedules yet. Set one to start a job or a process at its times:')}</p>
      <Command text={terminalCommand(['schedule', 'set', 'nightly'], { job: 'export-ledger', cron: '30 2 * * *' })} />
    </section>
  );
}

export function Schedules({ query }: { readonly query: Query }): JSX.Element {
  const { show, after } = query;
  const isFailing = show === 'failing';
  const { value, problem } = useAnswer(JSON.stringify([show, after, scheduleChanges.value]), () => schedulesOf(isFailing, after));
  if (value === undefined) return <Pending problem={problem} />;
  const { items, nextPageToken, startTimers, gaps } = value;
  return (
    <>
      <h1>{t('Schedules')}</h1>
      {gaps.map((reason) => (
        <p key={reason} class="warning">
          {t('The list is incomplete: {reason}', { reason })}
        </p>
      ))}
      <nav class="tabs" aria-label={t('State')}>
        <a href="/schedules" aria-current={isFailing ? undefined : 'true'}>
          {t('all')}
        </a>
        <a href={link('/schedules', { show: 'failing' })} aria-current={isFailing ? 'true' : undefined}>
          {t('failing')}
        </a>
      </nav>
      {items.length === 0 ? <NoSchedules query={query} /> : <ScheduleTable schedules={items} />}
      {(after ?? nextPageToken) !== undefined && (
        <p class="row">
          {after !== undefined && <a href={link('/schedules', { show })}>{t('First page')}</a>}
          {nextPageToken !== undefined && <a href={link('/schedules', { show, after: nextPageToken })}>{t('Next page')}</a>}
        </p>
      )}
      {!isFailing && startTimers.length > 0 && <StartTimers timers={startTimers} />}
      <SameCommand text={terminalCommand(isFailing ? ['schedules', '--failing'] : ['schedules'])} />
    </>
  );
}
