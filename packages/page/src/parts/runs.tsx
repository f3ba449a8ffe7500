/** The progress bars of batch operations, which act on many instances or incidents. In this file, a `Run` is one such operation. */
import type { JSX } from 'preact';
import { withoutCommand } from '../../../../broker/src/core/protocol/rejection-prefix.ts';
import { link } from '../address.ts';
import { command, type Item, statistics } from '../api.ts';
import { type Batch, forget, ITEMS_PER_S, refusalsIn, shownBatches, shownKey } from '../batches.ts';
import { may } from '../permissions.ts';
import { useAnswer } from '../use-answer.ts';
import { count, t } from '../words.ts';
import { ActionButton } from './action-button.tsx';
import { attempt } from './dialog.tsx';

/** The plan of an operation, as far as the page shows it. */
interface Plan {
  readonly label?: string;
  readonly variables?: string;
  readonly sourceClusterId?: number;
  readonly isDryRun?: boolean;
}

/** An operation with what is known of its items. */
interface Run {
  readonly batch: Batch;
  readonly title: string;
  /** What became of the items, the good ones first. Bad ones are marked. */
  readonly figures: readonly (readonly [word: string, figure: number, kind: '' | 'bad'])[];
  readonly refusals: readonly Item<'batchOperationItems'>[];
}

function titleOf({ batchOperationType, operationsTotalCount: n, plan }: Batch): string {
  const { label, variables = '{}', sourceClusterId: id = 0, isDryRun } = JSON.parse(plan) as Plan;
  switch (batchOperationType) {
    case 'RESOLVE_INCIDENT':
      return t('Retry {n} incidents: {where}', { n, where: label ?? t('selected instances') });
    case 'CANCEL_PROCESS_INSTANCE':
      return t('Cancel {n} instances', { n });
    case 'SUSPEND_PROCESS_INSTANCE':
      return t('Suspend {n} instances', { n });
    case 'RESUME_PROCESS_INSTANCE':
      return t('Resume {n} instances', { n });
    case 'DELETE_PROCESS_INSTANCE':
      return t('Delete {n} instances', { n });
    case 'MIGRATE_PROCESS_INSTANCE':
      return t('Migrate {n} instances', { n });
    case 'MODIFY_PROCESS_INSTANCE':
      return t('Move {n} instances', { n });
    case 'MOVE_PROCESS_INSTANCE':
      return t(isDryRun ? 'Check {n} instances of cluster {id} for a move' : 'Move {n} instances out of cluster {id}', { n, id });
    case 'ADD_VARIABLE':
      return t('Set {name} in {n} instances', { name: Object.keys(JSON.parse(variables) as object).join(), n });
  }
}

const DONE = {
  CANCEL_PROCESS_INSTANCE: 'cancelled',
  SUSPEND_PROCESS_INSTANCE: 'suspended',
  RESUME_PROCESS_INSTANCE: 'resumed',
  DELETE_PROCESS_INSTANCE: 'deleted',
  MIGRATE_PROCESS_INSTANCE: 'migrated',
  MODIFY_PROCESS_INSTANCE: 'moved',
  MOVE_PROCESS_INSTANCE: 'moved',
  ADD_VARIABLE: 'set',
} as const;

/**
 * The counts of the items that are done. For a retry of incidents, an instance counts as continued only when it has left its element, not
 * when the broker has accepted the retry.
 */
async function doneFigures({
  batchOperationType: type,
  batchOperationKey,
  operationsCompletedCount,
  plan,
}: Batch): Promise<Run['figures']> {
  if ((JSON.parse(plan) as Plan).isDryRun) return [[t('can move'), operationsCompletedCount, '']];
  if (type !== 'RESOLVE_INCIDENT') return [[t(DONE[type]), operationsCompletedCount, '']];
  const [retries = { wentOn: 0, failedAgain: 0, waiting: 0 }] = await statistics('retries', { batchOperationKey });
  return [
    [t('continued'), retries.wentOn, ''],
    [t('failed again'), retries.failedAgain, 'bad'],
    [t('still at the step'), retries.waiting, ''],
  ];
}

async function runOf(batch: Batch): Promise<Run> {
  const { operationsTotalCount: total, operationsCompletedCount: completed, operationsFailedCount: failed, state } = batch;
  const [done, refusals] = await Promise.all([doneFigures(batch), refusalsIn(batch)]);
  const left = t(state === 'CANCELED' ? 'skipped' : 'pending');
  return {
    batch,
    title: titleOf(batch),
    figures: [...done, [t('refused'), failed, 'bad'], [left, total - completed - failed, '']],
    refusals,
  };
}

function ProgressBar({ run: { batch, title, figures } }: { readonly run: Run }): JSX.Element {
  const total = Math.max(1, batch.operationsTotalCount);
  const bad = figures.reduce((sum, [, figure, kind]) => sum + (kind === 'bad' ? figure : 0), 0);
  const good = figures[0]?.[1] ?? 0;
  const part = (value: number): { readonly width: string } => ({ width: `${(value / total) * 100}%` });
  return (
    <div
      class="progress"
      role="progressbar"
      aria-label={title}
      aria-valuemin={0}
      aria-valuemax={total}
      aria-valuenow={Math.min(total, good + bad)}
    >
      <i class="went-on" style={part(good)} />
      <i class="failed" style={part(bad)} />
    </div>
  );
}

function RunLine({ run }: { readonly run: Run }): JSX.Element {
  const { batch, title, figures, refusals } = run;
  const change = (what: string) => (): void => attempt(command('POST', `/batch-operations/${batch.batchOperationKey}/${what}`, {}));
  return (
    <section class="run">
      <b>{title}</b>
      <ProgressBar run={run} />
      <span>
        {figures
          .filter(([, figure], index) => index === 0 || figure > 0)
          .map(([word, figure, kind], index) => (
            <span key={word} class={kind}>
              {index === 0 ? '' : t(', ')}
              <b>{count(figure)}</b> {word}
            </span>
          ))}
      </span>
      {batch.endDate === null ? (
        <span class="row">
          {batch.state === 'SUSPENDED' ? (
            <ActionButton allowed={may('operate', batch)} onClick={change('resumption')}>
              {t('Resume')}
            </ActionButton>
          ) : (
            <ActionButton allowed={may('operate', batch)} onClick={change('suspension')}>
              {t('Pause')}
            </ActionButton>
          )}
          <ActionButton allowed={may('operate', batch)} onClick={change('cancellation')}>
            {t('Stop')}
          </ActionButton>
        </span>
      ) : (
        <button type="button" onClick={() => forget(batch)}>
          {t('Close')}
        </button>
      )}
      {refusals.map(({ itemKey, processInstanceKey, errorMessage }) => (
        <span key={itemKey} class="reason">
          <a href={link(`/instances/${processInstanceKey}`)}>{processInstanceKey}</a>{' '}
          <span class="bad">{withoutCommand(errorMessage ?? '')}</span>
        </span>
      ))}
    </section>
  );
}

export function Runs(): JSX.Element | null {
  const { value: runs = [] } = useAnswer(shownKey(), async () => Promise.all((await shownBatches()).map(runOf)));
  if (runs.length === 0) return null;
  const isRunning = runs.some(({ batch }) => batch.endDate === null && batch.batchOperationType !== 'MOVE_PROCESS_INSTANCE');
  return (
    <div class="runs" role="region" aria-label={t('Batch operations')}>
      {runs.map((run) => (
        <RunLine key={run.batch.batchOperationKey} run={run} />
      ))}
      {isRunning && <p class="dim">{t('Up to {rate} per second. The broker continues if you close this page.', { rate: ITEMS_PER_S })}</p>}
    </div>
  );
}
