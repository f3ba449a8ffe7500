/** Says which partitions have no leader, or are paused. A broker can run while its partitions do not. */
import type { JSX } from 'preact';
import { type ClusterState, clusterOf, serverKind } from '../api.ts';
import { later } from '../later.ts';
import { useAnswer } from '../use-answer.ts';
import { t } from '../words.ts';

/** Returns the ids of the partitions that no running broker leads. */
export function leaderlessOf({ brokers, partitionCount }: Pick<ClusterState, 'brokers' | 'partitionCount'>): readonly number[] {
  const led = new Set(
    brokers.flatMap(({ alive, partitions }) => (alive ? partitions.flatMap(({ id, role }) => (role === 'leader' ? id : [])) : [])),
  );
  return Array.from({ length: partitionCount }, (_, index) => index + 1).filter((id) => !led.has(id));
}

export function leaderlessText(ids: readonly number[]): string {
  return t('Partitions without a leader are unavailable: {ids}', { ids: ids.join(t(', ')) });
}

/** Whether a partition waits for an operator after a restore. */
export function isPaused({ brokers }: Pick<ClusterState, 'brokers'>): boolean {
  return brokers.some(({ partitions }) => partitions.some((partition) => partition.role === 'leader' && partition.isPaused === true));
}

export function pausedText(): string {
  return t(
    'The cluster is paused after a restore: no timer fires and no job is given out. Check the data, then run: millrace admin resume',
  );
}

async function clusterNow(): Promise<ClusterState | undefined> {
  // Sent after the view's other queries. This one is slow, because the broker must ask all other brokers.
  await later();
  return (await serverKind()) === 'proxy' ? undefined : clusterOf();
}

/** The warning, as one line above a view other than that of the brokers. */
export function Leaderless(): JSX.Element | null {
  const cluster = useAnswer('leaderless', clusterNow).value;
  const ids = cluster === undefined ? [] : leaderlessOf(cluster);
  if (cluster === undefined || (ids.length === 0 && !isPaused(cluster))) return null;
  return (
    <div class="lead" role="status">
      <b class="bad">{ids.length === 0 ? pausedText() : leaderlessText(ids)}</b>
      <a class="go" href="/brokers">
        {t('Brokers')}
      </a>
    </div>
  );
}
