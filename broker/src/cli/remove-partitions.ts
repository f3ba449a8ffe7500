/** `millrace admin remove-partitions`: scales a cluster in, and shows the progress until its work has moved. */
import { setTimeout as pause } from 'node:timers/promises';
import { type Client, MillraceError, type PartitionRemoval } from '@millrace/client';
import { wholeNumber } from './arguments.ts';
import type { ClientCommand } from './client-command.ts';
import { print, printError, printResult } from './output.ts';

/** Time between two polls, in milliseconds. */
const POLL_MS = 500;
/** The command stops waiting after this many polls without progress. */
const IDLE_POLLS_MAX = 120;
/** After this many polls without progress, the command prints what the removal waits for. */
const QUIET_POLLS = 6;

export const removePartitionsCommand: ClientCommand = {
  name: 'remove-partitions',
  isBulk: true,
  description: 'move the work of the highest partitions to the others, and delete them; the present total calls that off',
  arguments: '<total>',
  options: [
    ['--allow-signals', 'also move instances that wait for a signal; one that is broadcast meanwhile may be missed or come twice'],
    ['--drop-history', 'delete the partitions without waiting until their history has expired'],
    ['--dry-run', 'print what would move only'],
  ],
  async run({ client, options, json, positional: [total] }) {
    const partitionCount = wholeNumber(total, 'the number of partitions') ?? 0;
    const [dryRun, dropHistory, allowSignals] = ['dryRun', 'dropHistory', 'allowSignals'].map((name) => options.isSet(name));
    const begun = await client.removePartitions({ partitionCount, dryRun, dropHistory, allowSignals });
    const removal = begun === undefined || dryRun ? begun : await watch(client, begun, json ? () => undefined : print);
    if (json) printResult({ removal }, true);
    else if (removal === undefined)
      print(`no partition is being removed, and the cluster has ${(await client.topology()).partitionsCount}`);
    else if (dryRun) print(`${namesOf(removal)} would be removed: ${leftOf(removal)}`);
    else printEnd(removal);
    return dryRun || removal === undefined || removal.drained;
  },
};

/** Lines for `millrace status`. */
export function describeRemoval(removal: PartitionRemoval | undefined): readonly string[] {
  return removal === undefined ? [] : [headOf(removal), ...detailsOf(removal)];
}

async function watch(client: Client, begun: PartitionRemoval, show: (line: string) => void): Promise<PartitionRemoval | undefined> {
  let removal: PartitionRemoval | undefined = begun;
  let details: readonly string[] = [];
  for (let [idlePolls, shown] = [0, '']; removal !== undefined && idlePolls < IDLE_POLLS_MAX; idlePolls++) {
    if (headOf(removal) !== shown) {
      [idlePolls, shown] = [0, headOf(removal)];
      show(shown);
    }
    if (removal.drained || removal.blocked) break;
    if (idlePolls >= QUIET_POLLS) {
      for (const line of detailsOf(removal)) if (!details.includes(line)) show(line);
      details = detailsOf(removal);
    }
    await pause(POLL_MS);
    try {
      removal = await client.partitionRemoval();
    } catch (error) {
      // A leader may be changing.
      if (!MillraceError.is(error) || (error.code !== 'UNAVAILABLE' && error.code !== 'DEADLINE_EXCEEDED')) throw error;
    }
  }
  return removal;
}

function printEnd(removal: PartitionRemoval): void {
  for (const line of detailsOf(removal)) print(line);
  if (removal.drained) print("done: the cluster deletes the partitions by itself; see 'millrace status'");
  else printError("not all work has moved. The cluster keeps trying: see 'millrace status', or run this command again");
}

function headOf(removal: PartitionRemoval): string {
  return `removing ${namesOf(removal)}: ${removal.drained ? 'all work has moved' : leftOf(removal)}`;
}

function detailsOf({ waits, unmovable }: PartitionRemoval): readonly string[] {
  return [
    ...waits.map((wait) => `  waiting: ${wait}`),
    ...unmovable.map(({ processInstanceKey, reason }) => `  instance ${processInstanceKey} cannot move: ${reason}`),
  ];
}

function namesOf({ partitionCount, previousCount }: PartitionRemoval): string {
  return previousCount === partitionCount + 1 ? `partition ${previousCount}` : `partitions ${partitionCount + 1} to ${previousCount}`;
}

function leftOf({ instances, messages }: PartitionRemoval): string {
  return `${instances} ${instances === 1 ? 'instance' : 'instances'} and ${messages} ${messages === 1 ? 'message' : 'messages'} to move`;
}
