/**
 * The promises of a fleet. Each check compares the logs with what clients were told, and returns the first violation as
 * "name of the invariant: what was seen".
 */

import { inspect } from 'node:util';
import { entryOf, isLinked } from '../../../broker/src/core/protocol/fleet-list.ts';
import { partitionOfKey } from '../../../broker/src/core/protocol/key.ts';
import type { LocalReplica } from '../../../broker/src/shell/cluster/replicas/local-replicas.ts';
import { instant } from '../world/world.ts';
import type { Ask, Clients } from './clients.ts';
import { type Instance, type Logs, TICK } from './logs.ts';
import { TICKS } from './models.ts';
import {
  exposureOf,
  isCompletedAtCopy,
  isExcusedAt,
  type MoveEvidence,
  mayCountAgain,
  mayMiss,
  moveViolation,
  unfinishedMove,
} from './move-invariants.ts';
import type { SimCluster } from './sim-fleet.ts';
import { callOf } from './transit-log.ts';
import type { Workers } from './workers.ts';

export interface Evidence extends MoveEvidence {
  readonly clients: Clients;
  readonly workers: Workers;
}

/** A broker that starts waits so long for a cluster that does not answer, in milliseconds. */
const START_HOLD_MS = 5_000;
/** These travel between clusters. */
const DELIVERED: readonly string[] = ['paid', 'ordered', 'audit'];

type Check = (evidence: Evidence) => string | undefined;

function describe({ processId, key, variables }: Instance): string {
  return `${processId} ${key} of partition ${partitionOfKey(key)} with ${JSON.stringify(variables)}`;
}

/** The instances that a call has started, or that have taken its message. */
function effectsOf({ logs }: Evidence, { effect, label }: Ask): readonly Instance[] {
  if (effect === 'paid') return logs.of('wait').filter(({ variables }) => variables.paid === label);
  return logs.of(effect).filter(({ variables }) => (effect === 'audit' ? variables.signal : variables.label) === label);
}

/** A thrown message counts as acknowledged when its instance exists. */
function asksOf({ clients, logs }: Evidence): readonly Ask[] {
  const thrown = [...logs.of('throw'), ...logs.of('pay')].map(({ processId, variables: { label = -1, key = '' } }): Ask => {
    return { label, key, effect: processId === 'pay' ? 'paid' : 'ordered', hasId: false, outcome: 'acknowledged' };
  });
  return [...clients.asks, ...thrown];
}

function nameOfDouble({ effect, hasId }: Ask): string {
  if (hasId) return 'routing key held twice';
  return effect === 'paid' || effect === 'ordered' ? 'message twice' : effect === 'audit' ? 'signal twice' : 'created twice';
}

const callsCountOnce: Check = (evidence) => {
  for (const ask of asksOf(evidence)) {
    const effects = effectsOf(evidence, ask);
    const seen = `${ask.effect} ${ask.label} has led to ${effects.map(describe).join(' and ')}`;
    if (ask.outcome === 'refused' && effects.length > 0) return `refused and done: ${seen}`;
    if (effects.length > 1 && !mayDouble(evidence, ask, effects)) return `${nameOfDouble(ask)}: ${seen}`;
  }
  return undefined;
};

function mayDouble(evidence: Evidence, { label, effect, hasId }: Ask, effects: readonly Instance[]): boolean {
  const call = `call ${label}`;
  const effectsMs = effects.map(({ startedMs, paidMs }) => paidMs ?? startedMs);
  if (DELIVERED.includes(effect) && mayCountAgain(evidence, call, Math.min(...effectsMs))) return true;
  const accepted = DELIVERED.includes(effect) ? exposureOf(evidence, call) : effectsMs.map(instant);
  return (hasId || effect === 'ordered') && evidence.excuses.covers('idTwice', call, accepted);
}

/** No two instances with one business id run at once, and no two that messages with one key have started. */
export const locksHold: Check = (evidence) => {
  const { logs, excuses } = evidence;
  const routingKeyOf = ({ processId, variables }: Instance): string | undefined =>
    processId === 'ordered' ? variables.key : variables.businessId;
  for (const instances of [logs.of('plain'), logs.of('ordered')])
    for (const one of instances.filter(routingKeyOf)) {
      const overlaps = (other: Instance): boolean =>
        other !== one &&
        routingKeyOf(other) === routingKeyOf(one) &&
        other.startedMs >= one.startedMs &&
        other.startedMs < (one.endedMs ?? Infinity);
      const isExcused = ({ key, startedMs }: Instance): boolean =>
        isExcusedAt(evidence, one.key, 'lockTwice', `instance ${key}`, [instant(startedMs)]) ||
        excuses.covers('idTwice', `instance ${key}`, [one.startedMs, startedMs].map(instant));
      const other = instances.filter(overlaps).find((instance) => !isExcused(instance));
      if (other !== undefined) return `routing key held twice: ${describe(other)} began while ${describe(one)} ran`;
    }
  return undefined;
};

const signalsComeOnce: Check = (evidence) => {
  const { signals } = evidence.logs;
  const repeated = signals.find(({ partition, variables }, index) => {
    const same = signals.filter((other) => other.variables === variables);
    const isRepeat = signals.findIndex((other) => other.partition === partition && other.variables === variables) < index;
    return isRepeat && !mayCountAgain(evidence, callOf(variables), same.find((other) => other.partition === partition)?.atMs ?? 0);
  });
  return repeated && `signal twice: partition ${repeated.partition} has handled ${repeated.variables} twice`;
};

function firingsOf({ starts }: Logs): Logs['starts'] {
  return starts.filter(({ call }) => call === TICK);
}

const timersFireOnce: Check = ({ logs, excuses }) => {
  const firings = firingsOf(logs);
  const isExcused = ({ clusterId, atMs }: Logs['starts'][number]): boolean =>
    excuses.covers('timerTwice', `firing at ${atMs}`, [instant(atMs)], clusterId);
  const isTwice = firings.length > TICKS && firings.filter(isExcused).length < firings.length - TICKS;
  return isTwice ? `timer twice: a cycle of ${TICKS} has fired ${firings.length} times` : undefined;
};

/** For the timer start event and for each signal: how many instances are due, and how many have begun. */
function startCounts(logs: Logs): readonly { readonly call: string; readonly due: number; readonly begun: number }[] {
  const begun = [...logs.of('tick').map(() => TICK), ...logs.of('audit').map(({ variables }) => callOf(JSON.stringify(variables)))];
  const due = logs.starts.map(({ call }) => call);
  const countIn = (calls: readonly string[], call: string): number => calls.filter((one) => one === call).length;
  return [...new Set([...due, ...begun])].map((call) => ({ call, due: countIn(due, call), begun: countIn(begun, call) }));
}

/** A partition's log may be read before that of the partition which has sent it a start, so this waits for the others. */
const startsCountOnce: Check = ({ logs, excuses }) => {
  for (const { call, due, begun } of startCounts(logs)) {
    const seen = `${due} firings or signals of ${call} have started ${begun} instances`;
    if (begun < due) return `start lost: ${seen}`;
    if (begun > due && !excuses.covers('startTwice', call, logs.transits.of(call))) return `start twice: ${seen}`;
  }
  return undefined;
};

/** A home that was replaced while it was dead fires no timer before it has the new list, or has waited for it. */
const formerHomesWait: Check = ({ logs, clusters }) => {
  const early = firingsOf(logs).find(({ clusterId, atMs: firedMs }) => {
    const [broker, ...others] = clusters[clusterId]?.brokers ?? [];
    const bootMs = broker?.startedAtMs.findLast((atMs) => atMs <= firedMs);
    const own = logs.lists.at(clusterId, firedMs);
    if (bootMs === undefined || own === undefined || others.length > 0 || firedMs >= bootMs + START_HOLD_MS) return false;
    const asked = own.clusters.filter((entry) => isLinked(entry) && entry.id !== clusterId);
    return asked.some(({ id }) => {
      const list = logs.lists.at(id, bootMs);
      return list !== undefined && list.epoch > own.epoch && entryOf(list, id) !== undefined;
    });
  });
  return early && `timer twice: a former home, cluster ${early.clusterId}, has fired right after its own start`;
};

const versionsHaveOneMeaning: Check = ({ logs, clients, workers }) => {
  const models = new Map(clients.deployed.map(({ version, model }) => [`plain ${version}`, model]));
  for (const { processId, version, model, partition } of logs.versions) {
    const name = `${processId} ${version}`;
    if ((models.get(name) ?? model) !== model) return `two checksums: partition ${partition} has another model for ${name}`;
    models.set(name, model);
  }
  const keys = new Map<string, bigint>();
  for (const { bpmnProcessId, version, processDefinitionKey } of [...clients.seenVersions, ...workers.seenVersions]) {
    const name = `${bpmnProcessId} ${version}`;
    const known = keys.get(name) ?? processDefinitionKey;
    if (known !== processDefinitionKey) return `two definition keys: clients have seen ${known} and ${processDefinitionKey} for ${name}`;
    keys.set(name, known);
  }
  return undefined;
};

export const answersAreRight: Check = (evidence) => {
  const { clients, workers, times } = evidence;
  const twice = workers.completedTwice
    .filter((key) => !isExcusedAt(evidence, key, 'jobTwice', `job ${key}`, times.of(`job ${key}`)))
    .filter((key, index, all) => all.indexOf(key) < index || !isCompletedAtCopy(evidence, key));
  const [fault] = [...clients.faults, ...twice.map((key) => `job ${key} was completed twice`)];
  return fault && `wrong answer: ${fault}`;
};

const callsTakeEffect: Check = (evidence) => {
  const waiting = evidence.logs.of('wait').filter(({ variables }) => variables.paid === undefined);
  for (const ask of asksOf(evidence)) {
    if (ask.outcome !== 'acknowledged' || effectsOf(evidence, ask).length > 0) continue;
    const isDelivered = DELIVERED.includes(ask.effect);
    const instance = ask.effect === 'paid' ? waiting.find(({ variables }) => variables.key === ask.key) : undefined;
    if (ask.effect === 'paid' && instance === undefined) continue;
    if (mayMiss(evidence, isDelivered ? 'messageLost' : 'callLost', `call ${ask.label}`, ask.clusterId)) continue;
    if (instance !== undefined) return `message lost: message ${ask.label} does not reach ${describe(instance)}`;
    return `${isDelivered ? 'start lost' : 'create lost'}: ${ask.effect} ${ask.label} ${ask.key} has no instance`;
  }
  return undefined;
};

const jobsEnd: Check = ({ logs, workers }) => {
  const open = [...logs.instances.values()].find(({ job, endedMs }) => job !== undefined && endedMs === undefined);
  if (open?.job === undefined) return undefined;
  const name = workers.receivedMs.has(open.job.key)
    ? 'job not completed'
    : open.job.leasedMs !== undefined
      ? 'leased to nobody'
      : 'job not delivered';
  return `${name}: job ${open.job.key} of ${describe(open)}`;
};

/** A former site may have fired, and told the others of it. */
const timersFire: Check = ({ logs, clusters, excuses }) => {
  const { length } = firingsOf(logs);
  const mayLack = ({ id }: SimCluster): boolean =>
    logs.lists.missingFirings(id).filter(({ number, span }) => excuses.covers('timerLost', `firing ${number}`, [span])).length >=
    TICKS - length;
  return length >= TICKS || clusters.some(mayLack) ? undefined : `timer lost: a cycle of ${TICKS} has fired ${length} times`;
};

function firstOf(...checks: readonly Check[]): Check {
  return (evidence) => checks.reduce<string | undefined>((found, check) => found ?? check(evidence), undefined);
}

/** What must never happen. */
export const safetyViolation = firstOf(
  moveViolation,
  callsCountOnce,
  locksHold,
  signalsComeOnce,
  timersFireOnce,
  formerHomesWait,
  versionsHaveOneMeaning,
  answersAreRight,
);

/** What must have happened some time after the last fault. */
export const unfinishedWork = firstOf(unfinishedMove, jobsEnd, callsTakeEffect, timersFire, startsCountOnce);

/** The same after each waiting instance has got a message or a signal. Those of `roam` stay until the end. */
export const runningInstance: Check = ({ logs }) => {
  const open = [...logs.instances.values()].find(({ endedMs, processId }) => endedMs === undefined && processId !== 'roam');
  return open && `never ends: ${describe(open)}`;
};

/** Some time after all instances, messages and ids have ended, no partition has a row of them. */
export function leftOver(leaders: readonly LocalReplica[]): string | undefined {
  for (const leader of leaders) {
    const { messages, messageSubscriptions, processMessageSubscriptions, fleetDeliveries, signals, timers, moves } = leader.state();
    const tables = {
      messages,
      messageSubscriptions,
      processMessageSubscriptions,
      fleetDeliveries,
      timers,
      signals,
      departures: { table: moves.departures },
      formerKeys: { table: moves.formerKeys },
    };
    for (const [name, { table }] of Object.entries(tables))
      for (const row of table.entries())
        return `left over: partition ${leader.partition.number} has ${name} ${inspect(row, { depth: 3, breakLength: Infinity })}`;
  }
  return undefined;
}

/** All partitions of the fleet have the same versions, and each one that was acknowledged. */
export function differentDefinitions(leaders: readonly LocalReplica[], evidence: Evidence): string | undefined {
  const lists = leaders.map((leader) =>
    [...leader.state().definitions.table.entries()].map(([, { value }]) => `${value.bpmnProcessId} ${value.version}`),
  );
  const distinct = new Set(lists.map((names) => names.sort().join(', ')));
  if (distinct.size > 1) return `different definitions: ${[...distinct].join(' | ')}`;
  const absent = evidence.clients.deployed.filter(({ version }) => lists[0]?.includes(`plain ${version}`) !== true);
  const missing = absent.find(({ version }) => !mayMiss(evidence, 'deploymentLost', `version ${version}`));
  return missing && `deployment lost: version ${missing.version} was acknowledged`;
}
