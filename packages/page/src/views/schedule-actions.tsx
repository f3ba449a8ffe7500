/** The dialogs that pause, resume, run and backfill a schedule. Each says what the settings of that schedule make of it. */

import type { JSX } from 'preact';
import { brokerNowMs } from '../broker-clock.ts';
import { ActionButton } from '../parts/action-button.tsx';
import { ask } from '../parts/dialog.tsx';
import { may, mayOperateRuns } from '../permissions.ts';
import { newRequestId } from '../request-id.ts';
import { changeSchedule, type Schedule } from '../schedules.ts';
import { t } from '../words.ts';
import { BackfillCount } from './backfill-count.tsx';
import { RunLink } from './enqueue.tsx';

const DAY_MS = 86_400_000;

const OVERLAPS = {
  auto: 'If a run is active, nothing starts.',
  skip: 'If a run is active, nothing starts.',
  allow: 'If a run is active, both go on.',
  queue: 'If a run is active, the new one waits for its end.',
  replace: 'If a run is active, it is cancelled.',
} as const;

const MISSED = {
  once: 'Times that were missed in the pause are left out.',
  skip: 'Times that were missed in the pause are left out.',
  all: 'The times that were missed in the pause start now, at most 100.',
} as const;

function targetOf({ jobType, processDefinitionId }: Schedule): string {
  return jobType ?? processDefinitionId ?? '';
}

function askToPause(schedule: Schedule): void {
  ask({
    title: t('Pause {id}', { id: schedule.id }),
    preview: t('No time starts until the resume. Times that wait are dropped, also those of a backfill. Active runs go on.'),
    button: t('Pause'),
    run: async () => void (await changeSchedule(schedule, 'pause')),
  });
}

function askToResume(schedule: Schedule): void {
  ask({
    title: t('Resume {name}', { name: schedule.id }),
    preview: `${t('It starts {target} at its times again.', { target: targetOf(schedule) })} ${t(MISSED[schedule.missed])}`,
    button: t('Resume'),
    run: async () => void (await changeSchedule(schedule, 'resumption')),
  });
}

function askToRun(schedule: Schedule): void {
  const requestId = newRequestId();
  ask({
    title: t('Run {id} now', { id: schedule.id }),
    preview: `${t('It starts {target} once, also in a pause.', { target: targetOf(schedule) })} ${t(OVERLAPS[schedule.overlap])}`,
    button: t('Run now'),
    async run() {
      const { processInstanceKey } = await changeSchedule(schedule, 'run', { requestId });
      ask(
        typeof processInstanceKey === 'string'
          ? { title: t('The run has started.'), preview: <RunLink processInstanceKey={processInstanceKey} /> }
          : { title: t('The run waits for the end of the active one.') },
      );
    },
  });
}

function TimeField({ name, label, ms }: { readonly name: string; readonly label: string; readonly ms: number }): JSX.Element {
  const local = new Date(ms - new Date(ms).getTimezoneOffset() * 60_000).toISOString().slice(0, 16);
  return (
    <label class="field">
      {label}
      <input type="datetime-local" name={name} defaultValue={local} max="9999-12-31T23:59" required />
    </label>
  );
}

function askToBackfill(schedule: Schedule): void {
  const what = t('It starts {target} for each past time of this span that has not started yet, also in a pause.', {
    target: targetOf(schedule),
  });
  const how = t(schedule.overlap === 'allow' ? 'The runs go on at the same time.' : 'The runs go one after another; a pause ends that.');
  ask({
    title: t('Backfill {id}', { id: schedule.id }),
    preview: `${what} ${how}`,
    children: (
      <>
        <TimeField name="from" label={t('First time')} ms={brokerNowMs() - DAY_MS} />
        <TimeField name="to" label={t('Last time')} ms={brokerNowMs()} />
        <p class="dim">
          {t('Both are included, and in your time zone, {zone}.', { zone: Intl.DateTimeFormat().resolvedOptions().timeZone })}
        </p>
        <BackfillCount schedule={schedule} />
      </>
    ),
    button: t('Backfill'),
    async run(values) {
      const [from, to] = [new Date(values['from'] ?? ''), new Date(values['to'] ?? '')];
      if (from > to) throw new Error(t('The first time is after the last one. Swap them.'));
      const { added, repeated } = await changeSchedule(schedule, 'backfill', { from, to });
      ask({
        title: t('Times added: {n}', { n: Number(added) }),
        preview: t('Times of this span that had started or were waiting: {n}', { n: Number(repeated) }),
      });
    },
  });
}

export function ScheduleActions({ schedule }: { readonly schedule: Schedule }): JSX.Element {
  const { jobType: type, tenantId } = schedule;
  const isAllowed = type ? mayOperateRuns({ type, tenantId }) : may('operate', schedule);
  return (
    <div class="schedule-actions" role="group" aria-label={schedule.id}>
      <ActionButton allowed={isAllowed} onClick={() => askToRun(schedule)}>
        {t('Run now…')}
      </ActionButton>
      <ActionButton allowed={isAllowed} onClick={() => askToBackfill(schedule)}>
        {t('Backfill…')}
      </ActionButton>
      <ActionButton allowed={isAllowed} onClick={() => (schedule.isPaused ? askToResume(schedule) : askToPause(schedule))}>
        {t(schedule.isPaused ? 'Resume…' : 'Pause…')}
      </ActionButton>
    </div>
  );
}
