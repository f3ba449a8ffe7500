/** The schedules that a failed run has paused. They stay so until somebody resumes them, also after a retry of that run. */
import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { brokerNowMs } from '../broker-clock.ts';
import { later } from '../later.ts';
import { type Schedule, schedulesOf } from '../schedules.ts';
import { withTenants } from '../tenants.ts';
import { useAnswer } from '../use-answer.ts';
import { t } from '../words.ts';

/**
 * How long the list is reused, in milliseconds. Listing schedules writes a record, which counts as a change, so a view that listed them
 * after each change would refresh for ever.
 */
const AGE_MS_MAX = 60_000;
/** Pages of failing schedules that are looked through. */
const PAGES_MAX = 8;

async function pausedByFailure(): Promise<readonly Schedule[]> {
  await later();
  const found: Schedule[] = [];
  let pageToken: string | undefined;
  for (let page = 0; page < PAGES_MAX && (page === 0 || pageToken); page++) {
    const { items, nextPageToken } = await schedulesOf(true, pageToken);
    found.push(...items.filter(({ isPaused, pausedByRunKey }) => isPaused && pausedByRunKey !== undefined));
    pageToken = nextPageToken;
  }
  return found;
}

/** Asks again when the number of `failures` changes. None for a person who may not list schedules. */
export function usePausedSchedules(failures: number): readonly Schedule[] {
  const key = `${failures} ${Math.floor(brokerNowMs() / AGE_MS_MAX)}`;
  const asked = useMemo(() => pausedByFailure().catch(() => []), [key]);
  return useAnswer(key, () => asked).value ?? [];
}

export function PausedSchedules({ paused }: { readonly paused: readonly Schedule[] }): JSX.Element {
  return (
    <>
      {paused.map(({ id, tenantId }) => (
        <p key={`${tenantId} ${id}`}>
          <a href="/schedules">{t('The schedule {id} starts nothing until it is resumed.', { id: withTenants(id, tenantId) })}</a>
        </p>
      ))}
    </>
  );
}
