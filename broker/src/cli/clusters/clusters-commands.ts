/**
 * `millrace clusters`: shows and changes the list of the clusters behind a proxy, at a proxy or at any broker of the fleet. The fleet is
 * that set of clusters. Its home is the one that takes deployments and changes the list. A foreign cluster speaks only Zeebe's protocol.
 */
import { type FleetCluster, type FleetState, MillraceError } from '@millrace/client';
import {
  costOfForce,
  costOfForeign,
  costOfLoss,
  costOfParting,
  ZERO_WEIGHT,
} from '../../shell/gateway/service/admin/fleet-consequences.ts';
import { wholeNumber } from '../arguments.ts';
import type { ClientCommand, CommandCall } from '../client-command.ts';
import { isConfirmed } from '../confirmation.ts';
import { UsageError } from '../exit.ts';
import { print, printError, printResult } from '../output.ts';
import { NO_FLEET, printClusters, printFaults } from './cluster-table.ts';
import { drain } from './drain.ts';
import { warnOfDeployed } from './foreign-models.ts';
import { ALLOW_SIGNALS } from './move-run.ts';
import { planCommand } from './plan-command.ts';
import { isProxy } from './proxy-status.ts';

const YES = ['--yes', 'do not ask'] as const;

const commands: readonly ClientCommand[] = [
  {
    name: 'list',
    description: 'show state, health, site, weight, share and load of each cluster, and what is left in it; this is the default',
    async run({ client, json }) {
      const fleet = await client.listClusters();
      if (json) printResult(fleet, true);
      else if (fleet.clusters.length === 0) print(NO_FLEET);
      else return printClusters(fleet);
      return printFaults(fleet);
    },
  },
  planCommand,
  {
    name: 'add',
    description:
      'add one cluster by the addresses of its gateways, or change its addresses and site; it gets new instances when it has all deployments',
    arguments: '<addresses...>',
    options: [
      ['--site <name>', 'proxies prefer the clusters of their own site'],
      ['--weight <n>', 'its share of new instances, in proportion to the weights of the others; default 100'],
      ['--foreign', "use only Zeebe's protocol with it; default: only if it knows nothing else"],
      ['--foreign-id <n>', 'the id of a foreign cluster; default: 0 if it is free, which leaves its keys as they are'],
    ],
    async run({ client, positional, options, json }) {
      const weight = wholeNumber(options.text('weight'), '--weight');
      const added = await client.addCluster({
        addresses: positional.flatMap((text) => text.split(/[,+]/)).map((address) => address.trim()),
        site: options.text('site'),
        weight,
        foreign: options.isSet('foreign'),
        foreignId: wholeNumber(options.text('foreignId'), '--foreign-id'),
      });
      // `addCluster` does not change the weight of a cluster that is already listed, so set it separately.
      if (weight !== undefined) await client.setClusterWeight({ clusterId: added.clusterId, weight });
      const costs = added.foreign ? costOfForeign(added.clusterId, options.text('foreignId') !== undefined) : [];
      for (const line of costs) printError(`Warning: ${line}`);
      if (added.foreign) await warnOfDeployed(client, added.clusterId);
      else if (added.state !== 'joining') await warnOfProblems(client, added.clusterId);
      const joining = added.state === 'joining' ? ": it becomes active when it has all deployments, see 'millrace clusters'" : '';
      return done(json, `${added.foreign ? 'foreign ' : ''}cluster ${added.clusterId} is ${added.state}${joining}`, added);
    },
  },
  {
    name: 'weight',
    description: 'set the share of new instances that a cluster gets, in proportion to the weights of the others',
    arguments: '<id> <weight>',
    async run(call) {
      const change = { clusterId: idOf(call), weight: wholeNumber(call.positional[1], 'the weight') ?? 0 };
      await call.client.setClusterWeight(change);
      const ids = change.weight === 0 ? `; ${ZERO_WEIGHT}` : '';
      return done(call.json, `cluster ${change.clusterId} has the weight ${change.weight}${ids}`, change);
    },
  },
  {
    name: 'drain',
    description: 'stop new instances in a cluster, and let it finish those that it has',
    arguments: '<id>',
    options: [
      ['--move', 'move its instances and buffered messages to the other clusters, and wait until it is empty'],
      ALLOW_SIGNALS,
      ['--wait', 'count down what is left, and end when it is nothing; the drain goes on if you stop the command'],
      ['--timeout <duration>', 'wait at most so long, such as 10m, then exit with 1; default 24h'],
    ],
    run: (call) => drain(call, idOf(call)),
  },
  {
    name: 'activate',
    description: 'end a drain, take a lost cluster back, or accept one that was restored from a backup',
    arguments: '<id>',
    async run(call) {
      const clusterId = idOf(call);
      await call.client.activateCluster({ clusterId });
      const state = (await warnOfProblems(call.client, clusterId))?.state;
      const line = state === 'joining' ? 'becomes active when it has all deployments' : 'is active';
      return done(call.json, `cluster ${clusterId} ${line}`, { clusterId, state });
    },
  },
  {
    name: 'remove',
    description: 'take a drained or lost cluster out of the list; it is refused while something is left',
    arguments: '<id>',
    options: [['--confirm-empty', 'for a foreign cluster, which cannot say what it has left']],
    async run(call) {
      const clusterId = idOf(call);
      await call.client.removeCluster({ clusterId, confirmEmpty: call.options.isSet('confirmEmpty') });
      return done(call.json, `cluster ${clusterId} is out of the list: you can stop its brokers`, { clusterId });
    },
  },
  {
    name: 'lost',
    description:
      'stop waiting for a cluster that is down, until you activate or remove it; ids that it holds can then be used twice; says what that means first',
    arguments: '<id>',
    options: [YES, ['--abandon-archive', 'for a cluster with an archive, which you will neither promote nor restore']],
    async run(call) {
      const cluster = listed(await call.client.listClusters(), idOf(call));
      const { clusterId } = cluster;
      if (!(await isAccepted(call, costOfLoss(cluster), 'Declare it lost?'))) return false;
      await call.client.declareClusterLost({ clusterId, abandonArchive: call.options.isSet('abandonArchive') });
      return done(call.json, `cluster ${clusterId} is lost: calls with ids no longer wait for it`, { clusterId });
    },
  },
  {
    name: 'force-home',
    description: 'make a cluster the home while the present one is down, so that deployments and changes of the list go on',
    arguments: '<id>',
    options: [['--alone', 'at its own address: make a removed cluster, or a restored copy, the only cluster of a new fleet'], YES],
    run: (call) => (call.options.isSet('alone') ? standAlone(call) : forceHome(call)),
  },
];

/** A cluster that is active in the list may still get no work, as after a restore. Resolves with the cluster as it is listed. */
async function warnOfProblems(client: CommandCall['client'], clusterId: number): Promise<FleetCluster | undefined> {
  const cluster = (await client.listClusters()).clusters.find((one) => one.clusterId === clusterId);
  for (const problem of cluster?.problems ?? []) printError(`Warning about cluster ${clusterId}: ${problem}`);
  return cluster;
}

async function forceHome(call: CommandCall): Promise<boolean> {
  const fleet = await call.client.listClusters();
  const cluster = listed(fleet, idOf(call));
  const { clusterId } = cluster;
  if (!(await isAccepted(call, costOfForce(cluster, fleet.homeId), 'Force it?'))) return false;
  await call.client.forceHome({ clusterId });
  return done(call.json, `cluster ${clusterId} is the home`, { clusterId });
}

async function standAlone(call: CommandCall): Promise<boolean> {
  const clusterId = idOf(call);
  if (await isProxy(call.client)) throw new UsageError(`--alone is not for a proxy: name a broker of cluster ${clusterId} with --address`);
  if (!(await isAccepted(call, costOfParting(clusterId), 'Part it from the fleet?'))) return false;
  await call.client.forceHome({ clusterId, alone: true });
  return done(call.json, `cluster ${clusterId} is the only cluster of a new fleet`, { clusterId });
}

export const clustersCommands: readonly ClientCommand[] = commands.map((command) => ({
  ...command,
  run: (call) => command.run(call).catch(explainError),
}));

function explainError(error: unknown): never {
  if (!MillraceError.is(error) || error.code !== 'UNIMPLEMENTED') throw error;
  throw new Error('this gateway knows no fleets: name a proxy or an upgraded broker with --address', { cause: error });
}

function idOf({ positional: [id] }: CommandCall): number {
  return wholeNumber(id, 'the id of the cluster') ?? 0;
}

function listed({ clusters }: FleetState, id: number): FleetCluster {
  const cluster = clusters.find(({ clusterId }) => clusterId === id);
  if (cluster !== undefined) return cluster;
  const ids = clusters.map(({ clusterId }) => clusterId).join(', ');
  throw new Error(clusters.length === 0 ? NO_FLEET : `there is no cluster ${id} in the list: use one of ${ids}`);
}

async function isAccepted({ options, json }: CommandCall, lines: readonly string[], question: string): Promise<boolean> {
  const say = json ? printError : print;
  for (const line of lines) say(line);
  if (options.isSet('yes') || (await isConfirmed(question, json))) return true;
  say('Nothing was changed. Add --yes to accept this.');
  return false;
}

function done(json: boolean, line: string, result: object): true {
  if (json) printResult(result, true);
  else print(line);
  return true;
}
