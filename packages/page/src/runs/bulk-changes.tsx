/**
 * Retries, cancels or deletes many runs (enqueued jobs), and shows the progress above every view. The browser drives this, one request for
 * each page of runs, so the tab must stay open.
 */
import { signal } from '@preact/signals';
import type { JSX } from 'preact';
import { ownCommand } from '../api.ts';
import { bulkChangesUnderWay } from '../connection.ts';
import { ActionButton } from '../parts/action-button.tsx';
import { t } from '../words.ts';

interface BulkChange {
  readonly title: string;
  readonly verb: 'retry' | 'cancellation' | 'deletion';
  readonly body: object;
}

interface Progress {
  readonly state: 'running' | 'stopping' | 'stopped' | 'done';
  readonly count: number;
  readonly skipped: number;
  readonly pageToken?: unknown;
  readonly problem?: string | undefined;
  /** A call has failed, and may have changed runs that are not counted. */
  readonly isUncertain?: boolean;
}

const SKIPPED = {
  retry: 'Skipped: {n}. They are superseded by a later run with the same id, or have changed meanwhile. Dismiss superseded runs.',
  cancellation: 'Skipped: {n}. They had ended or changed meanwhile.',
  deletion: 'Skipped: {n}. A job that they have called has not ended.',
} as const;

const shown = signal<ReadonlyMap<BulkChange, Progress>>(new Map());

/** Is incremented when a change begins or ends, so that a list of runs clears its checkboxes and reloads its rows. */
export const bulkChangeCount = signal(0);

addEventListener('beforeunload', (event) => {
  if ([...shown.value.values()].some(({ state }) => state === 'running')) event.preventDefault();
});

function note(change: BulkChange, news: Partial<Progress>): Progress {
  const progress: Progress = { state: 'running', count: 0, skipped: 0, ...shown.value.get(change), ...news };
  shown.value = new Map(shown.value).set(change, progress);
  return progress;
}

function forget(isOver: (change: BulkChange, progress: Progress) => boolean): void {
  shown.value = new Map([...shown.value].filter((entry) => !isOver(...entry)));
}

/** Begins a change, or continues one that has stopped. It never rejects. */
export async function changeRuns(change: BulkChange): Promise<void> {
  forget((_, { state }) => state === 'done');
  let progress = note(change, { state: 'running', problem: undefined });
  bulkChangeCount.value++;
  bulkChangesUnderWay.value++;
  try {
    do {
      const { count, skipped, nextPageToken } = await ownCommand(`/runs/batch/${change.verb}`, {
        ...change.body,
        pageToken: progress.pageToken,
      });
      progress = note(change, {
        count: progress.count + Number(count),
        skipped: progress.skipped + Number(skipped),
        pageToken: nextPageToken,
      });
    } while (progress.pageToken !== undefined && progress.state === 'running');
    note(change, { state: progress.pageToken === undefined ? 'done' : 'stopped' });
  } catch (error) {
    note(change, { state: 'stopped', isUncertain: true, problem: (error as Error).message });
  }
  bulkChangesUnderWay.value--;
  bulkChangeCount.value++;
}

function Line({ change, progress }: { readonly change: BulkChange; readonly progress: Progress }): JSX.Element {
  const { state, count: n, skipped, problem, isUncertain } = progress;
  const done = isUncertain ? 'Done: at least {n} runs. An answer was lost, so some may not be counted.' : 'Done: {n} runs.';
  const isBusy = state === 'running' || state === 'stopping';
  return (
    <section class="run">
      <b>{change.title}</b>
      <span role="status">
        {t(state === 'done' ? done : 'So far: {n} runs.', { n })} {skipped > 0 && t(SKIPPED[change.verb], { n: skipped })}
      </span>
      {isBusy && <span class="dim">{t('Keep this page open.')}</span>}
      {problem !== undefined && (
        <span class="bad" role="alert">
          {problem}
        </span>
      )}
      {state === 'stopped' && (
        <ActionButton allowed onClick={() => void changeRuns(change)}>
          {t('Resume')}
        </ActionButton>
      )}
      {isBusy ? (
        <button type="button" disabled={state === 'stopping'} onClick={() => note(change, { state: 'stopping' })}>
          {t('Stop')}
        </button>
      ) : (
        <button type="button" onClick={() => forget((one) => one === change)}>
          {t('Close')}
        </button>
      )}
    </section>
  );
}

export function BulkChanges(): JSX.Element | null {
  if (shown.value.size === 0) return null;
  return (
    <div class="runs" role="region" aria-label={t('Changes of runs')}>
      {[...shown.value].map(([change, progress]) => (
        <Line key={change} change={change} progress={progress} />
      ))}
    </div>
  );
}
