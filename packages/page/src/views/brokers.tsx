/** The brokers of the cluster, and how far each replica of each partition is. */
import type { JSX } from 'preact';
import { upgradeState } from '../../../../broker/src/summaries/upgrade-state.ts';
import { type ClusterState, clusterOf } from '../api.ts';
import { connection } from '../connection.ts';
import { SameCommand } from '../parts/command.tsx';
import { isPaused, leaderlessOf, leaderlessText, pausedText } from '../parts/leaderless.tsx';
import { Pending } from '../parts/pending.tsx';
import { terminalCommand } from '../terminal.ts';
import { useAnswer } from '../use-answer.ts';
import { clock, count, duration, t } from '../words.ts';

type Broker = ClusterState['brokers'][number];
type Replica = Broker['partitions'][number];

/** A replica with its broker. */
interface Place {
  readonly broker: Broker;
  readonly replica: Replica;
  /** Whether its partition has a leader. */
  readonly isLed: boolean;
}

/** Whether the replica works, and why not. */
function Health({ broker, replica, isLed }: Place): JSX.Element {
  if (!broker.alive) return <b class="bad">{t('the broker is not responding')}</b>;
  if (replica.health === 'healthy') return isLed ? <span>{t('healthy')}</span> : <b class="bad">{t('no leader')}</b>;
  return (
    <b class="bad">
      {t(replica.health === 'dead' ? 'restart the broker' : 'unhealthy')}: {replica.reason}
    </b>
  );
}

function Figure({ value, isWide = false }: { readonly value: number | undefined; readonly isWide?: boolean }): JSX.Element {
  return <td class={isWide ? 'number wide' : 'number'}>{value === undefined ? '–' : count(value)}</td>;
}

function Partition({ id, places }: { readonly id: number; readonly places: readonly Place[] }): JSX.Element {
  const newest = Math.max(0, ...places.map(({ replica }) => replica.committedPosition ?? 0));
  return (
    <tbody>
      {places.map(({ broker, replica, isLed }) => (
        <tr key={broker.nodeId}>
          <td>{id}</td>
          <td>{t('Broker {n}', { n: broker.nodeId })}</td>
          <td>{replica.role === 'leader' && broker.alive ? <b>{t('leader')}</b> : t(replica.role)}</td>
          <td>
            <Health broker={broker} replica={replica} isLed={isLed} />
          </td>
          <Figure value={replica.committedPosition} isWide />
          <Figure value={replica.committedPosition === undefined ? undefined : newest - replica.committedPosition} />
          <Figure value={replica.inbox?.commands} isWide />
        </tr>
      ))}
    </tbody>
  );
}

interface PartitionsProps {
  readonly brokers: readonly Broker[];
  /** Ids of the partitions without a leader. */
  readonly leaderless: readonly number[];
}

function Partitions({ brokers, leaderless }: PartitionsProps): JSX.Element {
  const places = brokers.flatMap((broker) =>
    broker.partitions.map((replica): Place => ({ broker, replica, isLed: !leaderless.includes(replica.id) })),
  );
  const partitions = [...Map.groupBy(places, ({ replica }) => replica.id)].sort(([left], [right]) => left - right);
  return (
    <table>
      <thead>
        <tr>
          <th>{t('Partition')}</th>
          <th>{t('On')}</th>
          <th>{t('Role')}</th>
          <th>{t('Health')}</th>
          <th class="number wide">{t('Last record')}</th>
          <th class="number">{t('Records behind')}</th>
          <th class="number wide">{t('Queued commands')}</th>
        </tr>
      </thead>
      {partitions.map(([id, replicas]) => (
        <Partition key={id} id={id} places={replicas} />
      ))}
    </table>
  );
}

function History(): JSX.Element {
  const { behindMs, completeSince } = connection.value;
  return (
    <p>
      {t('The history, which this page shows, is {time} behind.', { time: duration(behindMs) })}{' '}
      {completeSince === null
        ? t('It has all instances.')
        : t('Finished instances that ended before {time} may be missing.', { time: clock(completeSince) })}
    </p>
  );
}

function ZoneRisks({ zoneRisks }: Pick<ClusterState, 'zoneRisks'>): JSX.Element {
  return (
    <>
      {zoneRisks.map(({ zone, partitionIds, isAvoidable }) => (
        <p key={zone}>
          <b class="bad">{t('The loss of zone {zone} would stop these partitions: {ids}.', { zone, ids: partitionIds.join(', ') })}</b>{' '}
          {isAvoidable ? <code>{terminalCommand(['admin', 'balance'])}</code> : t('Use at least three zones, and three or five replicas.')}
        </p>
      ))}
    </>
  );
}

function Zone({ location }: Pick<Broker, 'location'>): JSX.Element {
  const { zone = '', leaderRank = 'normal' } = location ?? {};
  return (
    <td>
      {zone || '–'} {leaderRank !== 'normal' && <span class="dim">{t(leaderRank)}</span>}
    </td>
  );
}

/** The feature level (the version of the formats that the cluster writes), and how far a rolling upgrade is. */
function Upgrade({ featureLevel: level, builds }: Pick<ClusterState, 'featureLevel' | 'builds'>): JSX.Element {
  const { membersOf, nextLevel } = upgradeState(level, builds);
  return (
    <p>
      {t('Feature level: {level}.', { level })}{' '}
      {membersOf.size > 1 && t('The members run {count} different builds.', { count: membersOf.size })}{' '}
      {nextLevel !== undefined && t('All members support level {level}: "millrace admin finalize" raises it.', { level: nextLevel })}
    </p>
  );
}

function headline(alive: number, size: number): string {
  if (alive < size) return t('{alive} of {size} brokers are up', { alive, size });
  return size === 1 ? t('The broker is up') : t('All {size} brokers are up', { size });
}

export function Brokers(): JSX.Element {
  const { value, problem } = useAnswer('cluster', clusterOf);
  if (value === undefined) return <Pending problem={problem} />;
  const { brokers, clusterSize, partitionCount, replicationFactor, messageMove: move } = value;
  const alive = brokers.filter((broker) => broker.alive).length;
  const leaderless = leaderlessOf(value);
  const hasZones = brokers.some(({ location }) => (location?.zone ?? '') !== '');
  return (
    <>
      <div class="lead">
        <h1>{leaderless.length > 0 ? leaderlessText(leaderless) : headline(alive, clusterSize)}</h1>
        <p class="dim">
          {t('Partitions: {partitions}. Replicas of each: {replicas}.', { partitions: partitionCount, replicas: replicationFactor })}
        </p>
      </div>
      {isPaused(value) && <p class="bad">{pausedText()}</p>}
      <ZoneRisks zoneRisks={value.zoneRisks} />
      <Upgrade featureLevel={value.featureLevel} builds={value.builds} />
      {move && (
        <p>
          {t('Rebalancing messages over {count} partitions: {done} of {senders} partitions are done.', {
            count: move.partitionCount,
            done: move.done,
            senders: move.senders,
          })}
        </p>
      )}
      <table>
        <thead>
          <tr>
            <th>{t('Broker')}</th>
            <th>{t('Gateway')}</th>
            {hasZones && <th>{t('Zone')}</th>}
            <th class="wide">{t('Version')}</th>
            <th>{t('State')}</th>
            <th class="number">{t('Leads')}</th>
          </tr>
        </thead>
        <tbody>
          {brokers.map((broker) => (
            <tr key={broker.nodeId}>
              <td>
                {broker.nodeId} {broker.nodeId === value.nodeId && <span class="dim">{t('this one')}</span>}
              </td>
              <td>
                <code>{broker.gatewayAddress || broker.host}</code>
              </td>
              {hasZones && <Zone location={broker.location} />}
              <td class="wide">{value.builds.find(({ member }) => member === String(broker.nodeId))?.build ?? broker.version}</td>
              <td>{broker.alive ? t('works') : <b class="bad">{t('not responding')}</b>}</td>
              <td class="number">{count(broker.partitions.filter(({ role }) => role === 'leader').length)}</td>
            </tr>
          ))}
        </tbody>
      </table>
      <Partitions brokers={brokers} leaderless={leaderless} />
      <History />
      <SameCommand text={terminalCommand(['status'])} />
    </>
  );
}
