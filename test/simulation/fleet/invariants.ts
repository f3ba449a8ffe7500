/**
 * The promises of a fleet. Each check compares the logs with what clients were told, and returns the first violation as
 * "name of the invariant: what was seen".
 */

import { inspect } from 'node:util';
import { partitionOfKey } from '../../../broker/src/core/protocol/key.ts';
import type { LocalReplica } from '../../../broker/src/shell/cluster/replicas/local-replicas.ts';
import type { Ask, Clients } from './clients.ts';
import type { Instance } from './logs.ts';
import { TICKS } from './models.ts';
import { type MoveEvidence, moveViolation, unfinishedMove } from './move-invariants.ts';
import type { Workers } from './workers.ts';

export interface Evidence extends MoveEvidence {
  readonly clients: Clients;
  readonly workers: Workers;
  /** An operator has declared a cluster lost. Texts may be held twice, and what was under way to it may be missing. */
  readonly wasLost: boolean;
  /** An operator has forced a home. Timers may fire twice, and deployments that it lacked are deleted. */
  readonly wasForced: boolean;
}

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
  const thrown = logs.of('throw').map(({ variables: { label = -1, key = '' } }): Ask => {
    return { label, key, effect: 'ordered', hasId: false, outcome: 'acknowledged' };
  });
  return [...clients.asks, ...thrown];
}

function nameOfDouble({ effect, hasId }: Ask): string {
  if (hasId) return 'text held twice';
  return effect === 'paid' || effect === 'ordered' ? 'message twice' : effect === 'audit' ? 'signal twice' : 'created twice';
}

const callsCountOnce: Check = (evidence) => {
  for (const ask of asksOf(evidence)) {
    const effects = effectsOf(evidence, ask);
    const seen = `${ask.effect} ${ask.label} has led to ${effects.map(describe).join(' and ')}`;
    if (ask.outcome === 'refused' && effects.length > 0) return `refused and done: ${seen}`;
    // A message that is under way to a lost cluster goes to another one.
    const mayDouble = evidence.wasLost && (ask.hasId || ask.effect === 'ordered');
    if (effects.length <= 1 || mayDouble) continue;
    const lastMs = Math.max(...effects.map(({ startedMs, endedMs }) => (ask.effect === 'paid' ? (endedMs ?? Infinity) : startedMs)));
    if (!DELIVERED.includes(ask.effect) || !evidence.excuses?.('messageTwice', `call ${ask.label}`, lastMs))
      return `${nameOfDouble(ask)}: ${seen}`;
  }
  return undefined;
};

/** No two instances with one business id run at once, and no two that messages with one key have started. */
const locksHold: Check = ({ logs, wasLost, excuses }) => {
  const textOf = ({ processId, variables }: Instance): string | undefined =>
    processId === 'ordered' ? variables.key : variables.businessId;
  for (const instances of wasLost ? [] : [logs.of('plain'), logs.of('ordered')])
    for (const one of instances.filter(textOf)) {
      const overlaps = (other: Instance): boolean =>
        other !== one && textOf(other) === textOf(one) && other.startedMs >= one.startedMs && other.startedMs < (one.endedMs ?? Infinity);
      const other = instances.filter(overlaps).find(({ key, startedMs }) => !excuses?.('lockTwice', `instance ${key}`, startedMs));
      if (other !== undefined) return `text held twice: ${describe(other)} began while ${describe(one)} ran`;
    }
  return undefined;
};

const signalsComeOnce: Check = ({ logs, excuses }) => {
  const texts = logs.signals.map(({ partition, variables }) => `partition ${partition} has handled ${variables} twice`);
  const repeated = texts.find((text, index) => {
    const signal = texts.indexOf(text) === index ? undefined : logs.signals[index];
    return signal !== undefined && !excuses?.('messageTwice', `call ${JSON.parse(signal.variables).signal}`, signal.atMs);
  });
  return repeated && `signal twice: ${repeated}`;
};

const timersStartOnce: Check = ({ logs, wasForced, excuses }) => {
  const ticks = logs.of('tick').toSorted((one, other) => one.startedMs - other.startedMs);
  const isTwice = ticks.slice(TICKS).some(({ key, startedMs }) => !excuses?.('timerTwice', `instance ${key}`, startedMs));
  return isTwice && !wasForced ? `timer twice: a cycle of ${TICKS} has started ${ticks.length} instances` : undefined;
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

const answersAreRight: Check = ({ clients, workers, excuses }) => {
  const twice = workers.completedTwice.filter((key) => !excuses?.('jobTwice', `job ${key}`));
  const [fault] = [...clients.faults, ...twice.map((key) => `job ${key} was completed twice`)];
  return fault && `wrong answer: ${fault}`;
};

const callsTakeEffect: Check = (evidence) => {
  const waiting = evidence.logs.of('wait').filter(({ variables }) => variables.paid === undefined);
  for (const ask of asksOf(evidence)) {
    if (ask.outcome !== 'acknowledged' || effectsOf(evidence, ask).length > 0) continue;
    const isDelivered = DELIVERED.includes(ask.effect);
    if (isDelivered && evidence.wasLost) continue;
    const instance = ask.effect === 'paid' ? waiting.find(({ variables }) => variables.key === ask.key) : undefined;
    if (ask.effect === 'paid' && instance === undefined) continue;
    const kind = isDelivered ? 'messageLost' : 'callLost';
    if (evidence.excuses?.(kind, `call ${ask.label}`)) continue;
    if (instance !== undefined) return `message lost: message ${ask.label} does not reach ${describe(instance)}`;
    return `${isDelivered ? 'start lost' : 'create lost'}: ${ask.effect} ${ask.label} ${ask.key} has no instance`;
  }
  return undefined;
};

const jobsEnd: Check = ({ logs, workers }) => {
  const open = [...logs.instances.values()].find(({ job, endedMs }) => job !== undefined && endedMs === undefined);
  if (open?.job === undefined) return undefined;
  const name = workers.received.has(open.job.key)
    ? 'job not completed'
    : open.job.leasedMs !== undefined
      ? 'leased to nobody'
      : 'job not delivered';
  return `${name}: job ${open.job.key} of ${describe(open)}`;
};

const timersStart: Check = ({ logs }) => {
  const { length } = logs.of('tick');
  return length < TICKS ? `timer lost: a cycle of ${TICKS} has started ${length} instances` : undefined;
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
  timersStartOnce,
  versionsHaveOneMeaning,
  answersAreRight,
);

/** What must have happened some time after the last fault. */
export const unfinishedWork = firstOf(unfinishedMove, jobsEnd, callsTakeEffect, timersStart);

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
export function differentDefinitions(leaders: readonly LocalReplica[], { clients, wasForced, excuses }: Evidence): string | undefined {
  const lists = leaders.map((leader) =>
    [...leader.state().definitions.table.entries()].map(([, { value }]) => `${value.bpmnProcessId} ${value.version}`),
  );
  const distinct = new Set(lists.map((names) => names.sort().join(', ')));
  if (distinct.size > 1) return `different definitions: ${[...distinct].join(' | ')}`;
  const absent = clients.deployed.filter(({ version }) => lists[0]?.includes(`plain ${version}`) !== true);
  const missing = wasForced ? undefined : absent.find(({ version }) => !excuses?.('callLost', `version ${version}`));
  return missing && `deployment lost: version ${missing.version} was acknowledged`;
}
