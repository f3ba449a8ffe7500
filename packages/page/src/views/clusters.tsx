/** The view of a fleet (several clusters behind one proxy): each cluster's state, health and load, and the work that is left in it. */
import type { JSX } from 'preact';
import { type Fleet, type FleetCluster, fleetOf } from '../api.ts';
import { ActionButton } from '../parts/action-button.tsx';
import { Command, SameCommand } from '../parts/command.tsx';
import { Pending } from '../parts/pending.tsx';
import { may } from '../permissions.ts';
import { terminalCommand } from '../terminal.ts';
import { useAnswer } from '../use-answer.ts';
import { count, t } from '../words.ts';
import { askToAdd, ClusterActions } from './cluster-actions.tsx';
import './clusters.css';

function Health({ reachable, report, problems, state }: FleetCluster): JSX.Element {
  if (reachable === false) return <b class={state === 'lost' ? 'dim' : 'bad'}>{t(report === null ? 'unreachable' : 'not accepted')}</b>;
  if (problems.length > 0 || (report?.silentPartitions.length ?? 0) > 0) return <b class="bad">{t('unhealthy')}</b>;
  return report?.behind === true ? <b class="warning">{t('catching up')}</b> : <span>{t('healthy')}</span>;
}

function leftText({ report }: FleetCluster): string {
  if (report === null || report.silentPartitions.length > 0) return t('unknown');
  const { instances, messages, ids, deliveries, batchOperations, startTimers } = report.left;
  const parts = [
    ['{n} instances', instances],
    ['messages: {n}', messages],
    ['request ids: {n}', ids],
    ['to deliver: {n}', deliveries],
    ['batch operations: {n}', batchOperations],
    ['start timers: {n}', startTimers],
  ] as const;
  return parts.flatMap(([text, n]) => (n === 0 ? [] : t(text, { n }))).join(t(', ')) || t('nothing');
}

function ClusterRow({ cluster, fleet }: { readonly cluster: FleetCluster; readonly fleet: Fleet }): JSX.Element {
  const { clusterId, addresses, state, foreign, site, weight, share, report } = cluster;
  return (
    <tr>
      <td>
        <b>{t('Cluster {id}', { id: clusterId })}</b> {clusterId === fleet.homeId && <span class="dim">{t('home')}</span>}
        {foreign && <span class="dim">{t('foreign')}</span>}
        <div>
          <code>{addresses.join(', ')}</code>
        </div>
      </td>
      <td>{state === 'active' ? t('active') : <b>{t(state)}</b>}</td>
      <td>
        <Health {...cluster} />
      </td>
      <td class="wide">{site || '–'}</td>
      <td class="number wide">{count(weight)}</td>
      <td class="number">{share === null ? '–' : `${Math.round(share * 100)}%`}</td>
      <td class="number wide">{report?.instancesPerSecond.toFixed(1) ?? '–'}</td>
      <td class="number wide">{report === null ? '–' : count(report.backlog)}</td>
      <td class="number wide">{report === null ? '–' : `${Math.round((1 - Math.max(...Object.values(report.utilization))) * 100)}%`}</td>
      <td>{leftText(cluster)}</td>
      <td>
        <ClusterActions cluster={cluster} fleet={fleet} />
      </td>
    </tr>
  );
}

function Problems({
  cluster: { clusterId: id, state, problems, report, addresses },
}: {
  readonly cluster: FleetCluster;
}): JSX.Element | null {
  const silent = report?.silentPartitions ?? [];
  if (state === 'lost' || problems.length + silent.length === 0) return null;
  return (
    <section>
      <h2 class="bad">{t('Cluster {id}', { id })}</h2>
      {problems.map((problem) => (
        <p key={problem}>{problem}</p>
      ))}
      {silent.length > 0 && <p>{t('These partitions do not answer: {ids}', { ids: silent.join(t(', ')) })}</p>}
      <Command text={terminalCommand(['status'], { address: addresses.join(',') })} />
    </section>
  );
}

function headline({ clusters }: Fleet): string {
  const wanted = clusters.filter(({ state }) => state !== 'lost');
  const [alive, size] = [wanted.filter(({ reachable }) => reachable === true).length, wanted.length];
  if (alive < size) return t('{alive} of {size} clusters are up', { alive, size });
  return size === 1 ? t('The cluster is up') : t('All {size} clusters are up', { size });
}

export function Clusters(): JSX.Element {
  const { value: fleet, problem } = useAnswer('clusters', () => fleetOf(false));
  if (fleet === undefined) return <Pending problem={problem} />;
  if (fleet.clusters.length === 0)
    return (
      <>
        <h1>{t('This cluster is in no fleet.')}</h1>
        <SameCommand text={terminalCommand(['proxy'], { clusters: 'ADDRESS,ADDRESS' })} />
      </>
    );
  return (
    <>
      <div class="lead">
        <h1>{headline(fleet)}</h1>
        <span class="right">
          <ActionButton allowed={may('administer')} onClick={askToAdd}>
            {t('Add a cluster…')}
          </ActionButton>
        </span>
      </div>
      {!fleet.fromProxy && (
        <p class="dim">{t('The other views show only this cluster. The page of a proxy shows all, and their shares.')}</p>
      )}
      <table class="clusters">
        <thead>
          <tr>
            <th>{t('Cluster')}</th>
            <th>{t('State')}</th>
            <th>{t('Health')}</th>
            <th class="wide">{t('Site')}</th>
            <th class="number wide">{t('Weight')}</th>
            <th class="number">{t('Share')}</th>
            <th class="number wide">{t('Starts/s')}</th>
            <th class="number wide">{t('Queued commands')}</th>
            <th class="number wide">{t('Headroom')}</th>
            <th>{t('Left')}</th>
            <th>{t('Change')}</th>
          </tr>
        </thead>
        <tbody>
          {fleet.clusters.map((cluster) => (
            <ClusterRow key={cluster.clusterId} cluster={cluster} fleet={fleet} />
          ))}
        </tbody>
      </table>
      {fleet.clusters.map((cluster) => (
        <Problems key={cluster.clusterId} cluster={cluster} />
      ))}
      <SameCommand text={terminalCommand(['clusters'])} />
    </>
  );
}
