/** Warns of BPMN models that misbehave while the fleet of clusters includes a foreign one: a cluster that speaks only Zeebe's protocol. */
import type { Client } from '@millrace/client';
import type { ExecutableElement, ExecutableProcess } from '../../core/model/executable.ts';
import { printError } from '../output.ts';
import { firstPage } from '../queries/first-page.ts';

/** Most processes of a fleet that are looked at. */
const PROCESSES_MAX = 1_000;

const CATCHING: ReadonlySet<ExecutableElement['type']> = new Set([
  'START_EVENT',
  'INTERMEDIATE_CATCH_EVENT',
  'BOUNDARY_EVENT',
  'RECEIVE_TASK',
]);

/** One warning for each message or signal that both starts a process and is awaited by one, and one for all timer start events. */
export function foreignWarnings(processes: readonly ExecutableProcess[], clusterId: number): readonly string[] {
  const starting = new Set(processes.flatMap(({ root }) => root.startEvents.flatMap(nameOf)));
  const lines = processes.flatMap(({ id, root, elements }) => {
    const waits = [...elements.values()].filter((element) => CATCHING.has(element.type) && !root.startEvents.includes(element));
    return [...new Set(waits.flatMap(nameOf))]
      .filter((name) => starting.has(name))
      .map(
        (name) =>
          `The ${name} starts a process, so it is not copied to the foreign cluster ${clusterId}. Instances of '${id}' that wait for it there miss it, ` +
          'and it starts a new instance instead. Send it to that cluster at its own address until they have ended.',
      );
  });
  const timed = processes.filter(({ root }) => root.startEvents.some(({ trigger }) => trigger?.kind === 'timer'));
  if (timed.length === 0) return lines;
  return [
    ...lines,
    `The timer start events of ${timed.map(({ id }) => `'${id}'`).join(', ')} also fire in the foreign cluster ${clusterId} if it has these processes. ` +
      'Delete all their versions there, the oldest first: deleting the latest one starts the timers of the one before it.',
  ];
}

/** After a deployment of these files. It says nothing if the gateway knows no fleets, or the caller may not see the list. */
export async function warnOfFiles(client: Client, files: readonly Uint8Array[]): Promise<void> {
  const fleet = await client.listClusters({ localOnly: true }).catch(() => undefined);
  const foreign = fleet?.clusters.filter((cluster) => cluster.foreign && cluster.state !== 'lost') ?? [];
  for (const { clusterId } of foreign) await warn(files, clusterId);
}

/** Looks at the latest version of each process of the fleet. */
export async function warnOfDeployed(client: Client, clusterId: number): Promise<void> {
  try {
    const filter: object = { isLatestVersion: true };
    const { items } = await firstPage(client.processDefinitions.search({ filter, pageSize: PROCESSES_MAX }));
    const texts = new Set<string>();
    for (const { processDefinitionKey } of items) texts.add(await client.processDefinitions.xml(processDefinitionKey));
    await warn(
      [...texts].map((text) => Buffer.from(text)),
      clusterId,
    );
  } catch (error) {
    printError(`Warning: the deployed models were not checked against the foreign cluster ${clusterId}: ${(error as Error).message}`);
  }
}

async function warn(files: readonly Uint8Array[], clusterId: number): Promise<void> {
  // Few commands need the reader of models.
  const { readBpmn } = await import('../../core/model/bpmn-model.ts');
  const processes = files.map((file) => readBpmn(file)).flatMap((model) => ('processes' in model ? model.processes : []));
  const distinct = [...new Map(processes.map((process) => [process.id, process])).values()];
  for (const line of foreignWarnings(distinct, clusterId)) printError(`Warning: ${line.replace(/\p{Cc}/gu, ' ')}`);
}

function nameOf({ trigger }: ExecutableElement): readonly string[] {
  if (trigger?.kind !== 'message' && trigger?.kind !== 'signal') return [];
  return [`${trigger.kind} '${trigger.name.kind === 'text' ? trigger.name.text : `=${trigger.name.expression.text}`}'`];
}
