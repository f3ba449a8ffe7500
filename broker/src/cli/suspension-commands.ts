/** `millrace suspend`, `millrace resume` and `millrace suspended`. */
import type { Suspension, SuspensionTarget } from '@millrace/client';
import { positiveNumber } from './arguments.ts';
import type { ClientCommand, CommandCall } from './client-command.ts';
import { UsageError } from './exit.ts';
import { print, printError, printResult, printTable } from './output.ts';
import { keyOfInstance } from './queries/instances.ts';
import { misspellingRemark } from './queries/job-type-controls.ts';
import { clockTime } from './queries/text.ts';

const TARGET_OPTIONS = [
  ['--process <id>', 'all instances of a process, in all versions'],
  ['--job-type <type>', 'the jobs of a type'],
  ['--queue <name>', 'the runs in a queue'],
] as const;

const KIND_WORDS = { instance: 'instance', process: 'process', jobType: 'job type' } as const;

async function targetOf({ client, positional: [instance], options }: CommandCall): Promise<readonly [SuspensionTarget, string]> {
  const [processId, jobType, queue] = [options.text('process'), options.text('jobType'), options.text('queue')];
  if ([instance, processId, jobType, queue].filter((named) => named !== undefined).length !== 1)
    throw new UsageError('name exactly one of: the key or business id of an instance, --process ID, --job-type TYPE, --queue NAME');
  if (queue !== undefined) return [{ queue }, `Queue ${queue}`];
  if (instance !== undefined) return [{ processInstanceKey: await keyOfInstance(client, instance) }, `Instance ${instance}`];
  return processId === undefined ? [{ jobType }, `Job type ${jobType}`] : [{ processId }, `Process ${processId}`];
}

async function suspend(call: CommandCall): Promise<boolean> {
  const [target, name] = await targetOf(call);
  const result = await call.client.suspend({ ...target, reason: call.options.text('reason') });
  if (call.json) printResult(result, true);
  else print(`${name} ${result.changed ? 'is suspended. Jobs that workers have now may still finish.' : 'was suspended already.'}`);
  const remark = target.jobType && (await misspellingRemark(call.client, target.jobType));
  if (remark) printError(remark);
  return true;
}

async function resume(call: CommandCall): Promise<boolean> {
  const [target, name] = await targetOf(call);
  const result = await call.client.resume(target);
  if (call.json) printResult(result, true);
  else print(`${name} ${result.changed ? 'is resumed.' : 'was not suspended: `millrace suspended` lists what is.'}`);
  return true;
}

function rowOf({ kind, name, processInstanceKey, startMs, suspendedBy, endMs, resumedBy, reason }: Suspension, withEnd: boolean): string[] {
  const time = (ms: number | undefined): string => (ms === undefined ? '' : clockTime(new Date(ms).toISOString()));
  const what = processInstanceKey === undefined ? name : `${processInstanceKey} (${name})`;
  return [KIND_WORDS[kind], what, time(startMs), suspendedBy, ...(withEnd ? [time(endMs), resumedBy] : []), reason];
}

async function list({ client, options, json }: CommandCall): Promise<boolean> {
  const includeEnded = options.isSet('ended');
  const { suspensions, hasMore, gaps } = await client.listSuspensions({
    includeEnded,
    limit: positiveNumber(options.text('limit'), '--limit'),
  });
  if (json) for (const suspension of suspensions) printResult(suspension, true);
  else if (suspensions.length === 0) print('Nothing is suspended.');
  else {
    const rows = suspensions.map((suspension) => rowOf(suspension, includeEnded));
    printTable(['KIND', 'WHAT', 'SINCE', 'BY', ...(includeEnded ? ['UNTIL', 'RESUMED BY'] : []), 'REASON'], rows, { isCompact: true });
    if (hasMore) print(`These are the newest ${rows.length}. More: --limit N`);
    for (const { kind, name, differsBetweenClusters } of suspensions)
      if (differsBetweenClusters) print(`The ${KIND_WORDS[kind]} ${name} is suspended in only some clusters: suspend or resume it again.`);
  }
  for (const gap of gaps) printError(`Incomplete: ${gap}`);
  return true;
}

export const suspensionCommands: readonly ClientCommand[] = [
  {
    name: 'suspend',
    description: 'suspend an instance with what it has called, a process, or a job type',
    arguments: '[instance]',
    options: [...TARGET_OPTIONS, ['--reason <text>', 'why, for those who see the suspension']],
    run: suspend,
  },
  {
    name: 'resume',
    description: 'resume a suspended instance, process or job type',
    arguments: '[instance]',
    options: TARGET_OPTIONS,
    run: resume,
  },
  {
    name: 'suspended',
    description: 'list what is suspended: since when, by whom and why',
    options: [
      ['--ended', 'also suspensions that have ended in the last 90 days'],
      ['--limit <n>', 'most suspensions; default 100'],
    ],
    run: list,
  },
];
