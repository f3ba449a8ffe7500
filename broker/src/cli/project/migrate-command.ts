/** `millrace migrate`: moves the running instances of one version of a process to another, and maps equal ids. */
import { userInfo } from 'node:os';
import type { ProcessDefinition } from '@millrace/client';
import type { ExecutableElement, ExecutableProcess } from '../../core/model/executable.ts';
import { BATCH_ITEMS_MAX } from '../../core/protocol/values/batch-operation.ts';
import { type Comparable, equalElements } from '../../summaries/equal-elements.ts';
import { pair } from '../arguments.ts';
import type { ClientCommand, CommandCall } from '../client-command.ts';
import { watchOperation } from '../clusters/move-run.ts';
import { UsageError } from '../exit.ts';
import { print, printResult } from '../output.ts';
import { checkProcess } from '../queries/known-processes.ts';
import { count } from '../queries/text.ts';
import { startBatch } from '../start-batch.ts';
import { activeElements, countRunning, modelOf, untilHistoryIsCurrent, versionsOf } from './deployed-versions.ts';
import { MIGRATION_OVERRIDES, migrationChecks } from './migration-checks.ts';
import { strandingJoins } from './stranding-joins.ts';

/** Most refused instances that are printed. */
const REFUSED_SHOWN = 20;
const STRANDED_REMEDY = 'Migrate them when they have moved on, or add --allow-stranded and start missing branches with a modification';
const CATCHING: ReadonlySet<string> = new Set(['START_EVENT', 'BOUNDARY_EVENT', 'INTERMEDIATE_CATCH_EVENT', 'RECEIVE_TASK']);

/** What each id of the source becomes. */
type Mapping = ReadonlyMap<string, string>;

async function migrate(call: CommandCall): Promise<boolean> {
  const { client, options, json } = call;
  await untilHistoryIsCurrent(client);
  const [from, to] = await chosenVersions(call);
  const [source, target] = [await modelOf(client, from), await modelOf(client, to)];
  const mapping = mappingOf(source, target, options.list('mapping'));
  const { instances, isMore } = await countRunning(client, from);
  const stranding = options.isSet('allowStranded') ? [] : await strandingJoins(client, from, { source, target, mapping });
  const obstacles = [
    ...(await obstaclesOf(source, target, mapping, await activeElements(client, from))),
    ...stranding.map((sentence) => `${sentence}. ${STRANDED_REMEDY}`),
  ];
  const which = `${count(instances, 'running instance', isMore)} of ${source.id} v${from.version}`;
  const isStopped = obstacles.length > 0;
  if (isStopped || instances === 0 || options.isSet('dryRun')) {
    if (json) printResult({ from: from.version, to: to.version, instances, mapping: Object.fromEntries(mapping), obstacles }, true);
    else for (const line of [`${which} to migrate to v${to.version}.`, ...obstacles, 'Nothing was changed.']) print(line);
    return !isStopped;
  }
  const mappingInstructions = [...mapping].map(([sourceElementId, targetElementId]) => ({ sourceElementId, targetElementId }));
  const started = await startBatch(client, {
    type: 'MIGRATE_PROCESS_INSTANCE',
    instances: { processDefinitionKey: from.processDefinitionKey },
    plan: { targetProcessDefinitionKey: to.processDefinitionKey, mappingInstructions, ...migrationChecks(options) },
    limit: BATCH_ITEMS_MAX,
    actor: userInfo().username,
  });
  if (!json) print(`Migrating ${which} to v${to.version}. It goes on without this command.`);
  const { moved: migrated, ...outcome } = await watchOperation(call, started);
  const { refused, pending } = outcome;
  const isCut = started.total === BATCH_ITEMS_MAX;
  if (json) printResult({ from: from.version, to: to.version, migrated, ...outcome }, true);
  else {
    print(`${count(migrated, 'instance')} migrated, ${refused.length} refused${pending > 0 ? `, ${pending} not done` : ''}`);
    for (const { processInstanceKey, reason } of refused.slice(0, REFUSED_SHOWN)) print(`${processInstanceKey}  ${reason}`);
    if (refused.length > REFUSED_SHOWN) print(`${refused.length - REFUSED_SHOWN} more: --json lists all`);
    if (isCut) print('One command takes no more than these. Run it again for the others.');
    if (migrated > 0) print('Running timers, correlation keys and open jobs keep their values.');
  }
  return outcome.state === 'COMPLETED' && refused.length === 0 && !isCut;
}

async function chosenVersions({
  client,
  positional: [id = ''],
  options,
}: CommandCall): Promise<readonly [ProcessDefinition, ProcessDefinition]> {
  const versions = await versionsOf(client, id);
  if (versions.length === 0) {
    await checkProcess(client, id);
    throw new Error(`the process '${id}' belongs to another tenant. Name that with MILLRACE_TENANT_ID`);
  }
  const known = `The versions of ${id} are: ${versions.map(({ version }) => version).join(', ')}`;
  const chosen = (flag: string, text: string | undefined): ProcessDefinition => {
    if (text === undefined) throw new UsageError(`missing: ${flag}. ${known}`);
    const found = text === 'latest' ? versions.at(-1) : versions.find(({ version }) => String(version) === text.replace(/^v/, ''));
    if (found === undefined) throw new UsageError(`${flag} '${text}' is no version. ${known}`);
    return found;
  };
  const [from, to] = [chosen('--from', options.text('from')), chosen('--to', options.text('to') ?? 'latest')];
  if (from === to) throw new UsageError(`--from and --to both mean version ${to.version}. Deploy the new version first. ${known}`);
  return [from, to];
}

function awaitedBy({ type, trigger }: ExecutableElement): Comparable['awaited'] {
  if ((trigger?.kind !== 'message' && trigger?.kind !== 'signal') || !CATCHING.has(type)) return undefined;
  return { kind: trigger.kind, name: trigger.name.kind === 'text' ? trigger.name.text : `=${trigger.name.expression.text.trim()}` };
}

/**
 * The types by which elements and sequence flows are matched. Flows are included, because a token may wait on one at a join. Two flows have
 * the same type if they connect the same ids.
 */
function typesOf({ id, elements, flows }: ExecutableProcess): ReadonlyMap<string, Comparable> {
  return new Map<string, Comparable>([
    ...[...elements.values()].flatMap((one) =>
      one.id === id ? [] : [[one.id, { type: `${one.type} ${one.eventType}`, awaited: awaitedBy(one) }] as const],
    ),
    ...[...flows.values()].map((flow) => [flow.id, { type: `${flow.source.id} to ${flow.target.id}` }] as const),
  ]);
}

function mappingOf(source: ExecutableProcess, target: ExecutableProcess, pairs: readonly string[]): Mapping {
  const [before, after] = [typesOf(source), typesOf(target)];
  const mapping = new Map(equalElements(before, after).map((id) => [id, id]));
  for (const [from, to] of pairs.map((text) => pair(text, '--mapping'))) {
    if (!before.has(from)) throw new UsageError(`--mapping ${from}=${to}: the old version has no element '${from}'`);
    if (!after.has(to)) throw new UsageError(`--mapping ${from}=${to}: the new version has no element '${to}'`);
    mapping.set(from, to);
  }
  return mapping;
}

function withoutCounterpart(from: ExecutableElement, namesake: ExecutableElement | undefined): string {
  const { id } = from;
  if (namesake?.type !== from.type || namesake.eventType !== from.eventType)
    return `Instances are at '${id}', and the new version has no such element of that type. Add --mapping ${id}=ELEMENT`;
  const remedy = `Migrate them when they have moved on, or add --mapping ${id}=${id} if the old one will still be sent`;
  const [before, after] = [from, namesake].map(awaitedBy).map((awaited) => `the ${awaited?.kind} '${awaited?.name}'`);
  return `Instances at '${id}' would go on waiting for ${before}, while the new version has ${after}. ${remedy}`;
}

/** One sentence for each active element that the broker would refuse. */
async function obstaclesOf(
  source: ExecutableProcess,
  target: ExecutableProcess,
  mapping: Mapping,
  active: readonly string[],
): Promise<readonly string[]> {
  // Few commands need the engine.
  const { differenceOf } = await import('../../core/engine/bpmn/migration/plan.ts');
  return active.flatMap((id) => {
    const [from, to] = [source.elements.get(id), target.elements.get(mapping.get(id) ?? '')];
    if (from === undefined) return [];
    if (to === undefined) return withoutCounterpart(from, target.elements.get(id));
    const isInSameScope = (mapping.get(from.scope?.id ?? '') ?? target.id) === to.scope?.id;
    const ofOtherType = from.type === to.type && from.eventType === to.eventType ? undefined : 'of another type';
    const difference = ofOtherType ?? differenceOf(from, to) ?? (isInSameScope ? undefined : 'in another scope');
    return difference === undefined ? [] : `Instances are at '${id}', which cannot become '${to.id}', an element ${difference}`;
  });
}

export const migrateCommand: ClientCommand = {
  name: 'migrate',
  isBulk: true,
  description: 'move the running instances of one version of a process to another; elements with equal ids are mapped',
  arguments: '<process>',
  options: [
    ['--from <version>', 'the version that they run on'],
    ['--to <version>', "a version, or 'latest', which is the default"],
    ['--mapping <pairs...>', 'source=target, for elements whose id has changed'],
    ...MIGRATION_OVERRIDES,
    ['--dry-run', 'count the instances, name the elements that lack a counterpart, and change nothing'],
  ],
  run: migrate,
};
