/** `millrace deploy --check`: says what running instances still need, and the new files lack. It deploys nothing. */
import type { Client, ProcessDefinition } from '@millrace/client';
import { readResources } from '../../core/engine/bpmn/deployment/read-resources.ts';
import { evidentMistakes } from '../../core/engine/bpmn/deployment/strict-deployment.ts';
import type { ExecutableElement, ExecutableProcess } from '../../core/model/executable.ts';
import { print, printError, printResult } from '../output.ts';
import { count } from '../queries/text.ts';
import type { CommandOptions } from '../rpc-command.ts';
import { activeElements, countRunning, modelOf, type Running, untilHistoryIsCurrent, versionsOf } from './deployed-versions.ts';
import { type Need, needsOf, stillAhead } from './needs.ts';
import { openNeeds } from './open-needs.ts';
import type { Resource } from './process-modules.ts';

/** Something that running instances of one version need, and that none of the new processes has. */
interface Lack extends Need, Running {
  readonly processId: string;
  readonly version: number;
  /** Whether `--retired` names it, by which the user confirms that their programs still serve it. */
  readonly isRetired: boolean;
}

const REMEDY =
  'Keep serving them and name them with --retired, or deploy and move the instances to the new version with `millrace migrate`';

/** Prints the findings. Rejects if the broker would refuse the files, or if something lacks that `--retired` does not name. */
export async function checkDeployment(client: Client, files: readonly Resource[], options: CommandOptions): Promise<object | undefined> {
  const found = readResources(files.map(({ name, content }) => ({ resourceName: name, resource: Buffer.from(content) })));
  if (found.problems.length > 0) throw new Error(`The broker would refuse these files:\n${found.problems.join('\n')}`);
  const mistakes = options.isSet('allowMistakes')
    ? undefined
    : evidentMistakes(files.map(({ name, content }) => ({ name, content: Buffer.from(content) })));
  if (mistakes !== undefined) throw new Error(mistakes);
  for (const { resourceName, elementId, message } of found.warnings) printError(`Warning: ${resourceName}, ${elementId}: ${message}`);
  const retired = options.list('retired').flatMap((names) => [names, ...names.split(',')]);
  const processes = found.processes.map(({ process }) => process);
  await untilHistoryIsCurrent(client);
  const lacks = (await findLacks(client, processes)).map((lack) => ({ ...lack, isRetired: retired.includes(lack.name) }));
  const json = options.isSet('json');
  if (!json) for (const lack of lacks) print(sentenceOf(lack));
  if (lacks.some(({ isRetired }) => !isRetired)) {
    if (json) printResult({ lacks }, true);
    throw new Error(`Running instances need what the new files lack. ${REMEDY}`);
  }
  if (json) return { lacks };
  print(`Running instances need nothing${lacks.length > 0 ? ' else' : ''} that these files lack. Nothing was deployed.`);
  return undefined;
}

function sentenceOf({ instances, isMore, processId, version, kind, name, isRetired }: Lack): string {
  const who = `${count(instances, 'running instance', isMore)} of ${processId} v${version}`;
  return `${who} may still need the ${kind} ${name}, which ${isRetired ? 'is retired' : 'the new files lack'}`;
}

const nameOf = ({ kind, name }: Need): string => `${kind} ${name}`;

async function findLacks(client: Client, processes: readonly ExecutableProcess[]): Promise<readonly Omit<Lack, 'isRetired'>[]> {
  const elements = processes.flatMap(({ root, elements: all }) => [root, ...all.values()]);
  const offered = [...elements.flatMap(needsOf), ...processes.map(({ id }): Need => ({ kind: 'process', name: id }))];
  const lacks: Omit<Lack, 'isRetired'>[] = [];
  for (const { id } of processes)
    for (const definition of await versionsOf(client, id)) {
      const needs = await lackingNeeds(client, definition, offered);
      lacks.push(...needs.map((need) => ({ processId: id, version: definition.version, ...need })));
    }
  return lacks;
}

async function lackingNeeds(client: Client, definition: ProcessDefinition, offered: readonly Need[]): Promise<readonly (Need & Running)[]> {
  const all = await countRunning(client, definition);
  if (all.instances === 0) return [];
  const { root, elements } = await modelOf(client, definition);
  // An instance that waits for a listener of the process is at no element.
  const active = [root, ...(await activeElements(client, definition)).flatMap((id) => elements.get(id) ?? [])];
  const had = new Set(offered.map(nameOf));
  const byName = new Map<string, { readonly need: Need; readonly at: Set<ExecutableElement> }>();
  for (const element of active)
    for (const need of [...stillAhead(element)].flatMap(needsOf)) {
      const entry = byName.get(nameOf(need)) ?? { need, at: new Set() };
      if (!had.has(nameOf(need))) byName.set(nameOf(need), entry);
      entry.at.add(element);
    }
  const lacking: (Need & Running)[] = [];
  for (const { need, at } of byName.values()) {
    const ids = [...at].map(({ id }) => id);
    const running = at.has(root) ? all : await countRunning(client, definition, ids);
    if (running.instances > 0) lacking.push({ ...need, ...running });
  }
  return [...lacking, ...(await openNeeds(client, definition, [root, ...elements.values()], [...offered, ...lacking]))];
}
