/** `millrace admin`: adds and removes partitions, and changes which brokers have their replicas, while the cluster runs. */

import type { BalanceRequest } from '@millrace/client';
import { type Client, type ClusterState, type Duration, MillraceError } from '@millrace/client';
import { nodeIdList, wholeNumber } from './arguments.ts';
import { balanceWarnings } from './balance-warnings.ts';
import type { ClientCommand } from './client-command.ts';
import { isProxy } from './clusters/proxy-status.ts';
import { UsageError } from './exit.ts';
import { finalizeCommand } from './finalize-command.ts';
import { printError } from './output.ts';
import { shownId, withShownIds } from './partition-ids.ts';
import { removePartitionsCommand } from './remove-partitions.ts';
import { resumeCommand } from './restore-resume.ts';

/** Limit of one call. A broker answers after a minute at the latest. */
const CALL_DEADLINE: Duration = '90s';
/** Most calls for one change. Each call continues where the last one timed out, so copying a large state may take twenty minutes. */
const CALLS_MAX = 20;

const PLACE = '<partition> <broker>';

type Change = 'add' | 'remove';

export const adminCommands: readonly ClientCommand[] = [
  {
    name: 'balance',
    description: 'spread the replicas evenly over the brokers; after a failure, run it again',
    options: [
      ['--replicas <n>', 'replicas of each partition; default: as many as most have, and at least --replication-factor'],
      ['--without <brokers...>', 'node ids of brokers that shall have no replicas'],
      ['--dry-run', 'print the steps only'],
    ],
    async run({ client, options }) {
      const without = nodeIdList(options.list('without'), '--without');
      const replicas = wholeNumber(options.text('replicas'), '--replicas');
      const request = { ...(replicas !== undefined && { replicas }), without, dryRun: options.isSet('dryRun') };
      // Only needed for warnings. If no broker answers, the balance call below reports why.
      const before = await client.clusterState({}, { retry: false }).catch(() => undefined);
      await balance(client, request).catch(explainBalanceError);
      for (const warning of before === undefined ? [] : balanceWarnings(withShownIds(before), without)) printError(`Warning: ${warning}`);
      return true;
    },
  },
  resumeCommand,
  finalizeCommand,
  placeCommand('add', 'give a broker a replica of a partition, and wait until it votes'),
  placeCommand('remove', 'take the replica of a partition from a broker'),
  {
    name: 'add-partitions',
    description: 'add partitions until the given total is reached; after a failure, run it again',
    arguments: '<total>',
    options: [['--dry-run', 'print the new partitions only']],
    async run({ client, options, positional: [total] }) {
      const partitionCount = wholeNumber(total, 'the number of partitions') ?? 0;
      const planned = await client.addPartitions({ partitionCount, dryRun: true });
      if (planned.length === 0) process.stdout.write(`nothing to do: the number of partitions is ${partitionCount}\n`);
      for (const { partitionId, nodeIds } of planned)
        process.stdout.write(
          `partition ${shownId(partitionId)} ${options.isSet('dryRun') ? 'would be' : 'is'} added, on ${nodeIds.length === 1 ? 'broker' : 'brokers'} ${nodeIds.join(', ')}\n`,
        );
      if (planned.length === 0 || options.isSet('dryRun')) return true;
      await repeated(() => client.addPartitions({ partitionCount }, { deadline: CALL_DEADLINE }));
      process.stdout.write(
        `done: new instances go to all ${partitionCount} partitions; messages move to them now, see 'millrace status'\n`,
      );
      return true;
    },
  },
  removePartitionsCommand,
];

async function balance(client: Client, request: BalanceRequest): Promise<void> {
  let hasSteps = false;
  for await (const progress of client.balanceReplicas(request)) {
    hasSteps = progress.kind !== 'refused';
    if (progress.kind === 'refused') process.stdout.write(`this step was refused, and the rest is replanned: ${progress.reason}\n`);
    else process.stdout.write(`${progress.number} of ${progress.count}: ${describe(progress.kind, progress)}\n`);
  }
  if (!hasSteps) process.stdout.write('nothing to do: the replicas are spread evenly\n');
}

function explainBalanceError(error: unknown): never {
  if (MillraceError.is(error) && error.code === 'INVALID_ARGUMENT') throw new UsageError(error.details.reason ?? error.message);
  throw error;
}

function placeCommand(change: Change, description: string): ClientCommand {
  return {
    name: `${change}-replica`,
    description,
    arguments: PLACE,
    async run({ client, positional: [partition, broker] }) {
      const [partitionId = 0, nodeId = 0] = [wholeNumber(partition, 'the partition'), wholeNumber(broker, 'the broker')];
      const place = { partitionId, nodeId };
      // A proxy shows the replicas of all clusters, and refuses the change itself.
      if (change === 'remove' && !(await isProxy(client))) checkOthersStay(withShownIds(await client.clusterState()), shownId(partitionId));
      const options = { deadline: CALL_DEADLINE };
      await repeated(() => (change === 'add' ? client.addReplica(place, options) : client.removeReplica(place, options)));
      process.stdout.write(`done: ${describe(change, place)}\n`);
      return true;
    },
  };
}

/** Refuses to leave a partition with a single replica by accident, because the partition would stop when that broker fails. */
function checkOthersStay({ brokers }: ClusterState, partitionId: number): void {
  const count = brokers.filter(({ replicas }) => replicas.some((replica) => replica.partitionId === partitionId)).length;
  if (count !== 2) return;
  throw new UsageError(
    `partition ${partitionId} would have only one replica, and stop when its broker fails: add another one first, or use 'millrace admin balance --replicas 1' if you want that`,
  );
}

function describe(change: Change, { partitionId, nodeId }: { readonly partitionId: number; readonly nodeId: number }): string {
  return `broker ${nodeId} ${change === 'add' ? 'gets a' : 'loses its'} replica of partition ${shownId(partitionId)}`;
}

/** Repeats a call that has exceeded its deadline. The broker continues the change meanwhile. */
async function repeated<T>(call: () => Promise<T>): Promise<T> {
  for (let count = 1; ; count++) {
    try {
      return await call();
    } catch (error) {
      if (count === CALLS_MAX || !MillraceError.is(error) || error.code !== 'DEADLINE_EXCEEDED') throw error;
    }
  }
}
