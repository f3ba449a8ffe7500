/** Reads the versions of a process, their models and their running instances from the history. */
import { setTimeout as wait } from 'node:timers/promises';
import type { Client, ProcessDefinition } from '@millrace/client';
import type { ExecutableProcess } from '../../core/model/executable.ts';
import { firstPage } from '../queries/first-page.ts';
import { span } from '../queries/text.ts';

const PAGE_SIZE = 1_000;
/** A client without a tenant deploys to this one, while its searches find all that it may read. */
const DEFAULT_TENANT = '<default>';

/** Longest wait for the history, and the time between two polls, ms. */
const BEHIND_MS_MAX = 60_000;
const POLL_MS = 100;

/** Waits until the history has all that happened before this call, such as a deployment by the command before. */
export async function untilHistoryIsCurrent(client: Client): Promise<void> {
  for (const startedAtMs = Date.now(); ; await wait(POLL_MS)) {
    const waitedMs = Date.now() - startedAtMs;
    // A search for instances asks every partition.
    const { behindMs = 0 } = await firstPage(client.instances.search({ filter: { processDefinitionId: '-' }, pageSize: 1 }));
    if (behindMs <= waitedMs) return;
    if (waitedMs > BEHIND_MS_MAX)
      throw new Error(
        `Expected a current history, but it is ${span(behindMs)} behind. Try again when \`millrace instances\` shows no delay`,
      );
  }
}

/** The versions in the tenant of the client, oldest first. */
export async function versionsOf(client: Client, processDefinitionId: string): Promise<readonly ProcessDefinition[]> {
  const filter = { processDefinitionId, tenantId: client.tenantId || DEFAULT_TENANT };
  const versions: ProcessDefinition[] = [];
  for await (const definition of client.processDefinitions.search({ filter, pageSize: PAGE_SIZE })) versions.push(definition);
  return versions.sort((left, right) => left.version - right.version);
}

export async function modelOf(client: Client, definition: ProcessDefinition): Promise<ExecutableProcess> {
  const { processDefinitionKey, processDefinitionId, version } = definition;
  // Few commands need the reader of models.
  const { readBpmn } = await import('../../core/model/bpmn-model.ts');
  const model = readBpmn(await client.processDefinitions.xml(processDefinitionKey));
  const process = 'processes' in model ? model.processes.find(({ id }) => id === processDefinitionId) : undefined;
  if (process !== undefined) return process;
  throw new Error(`Expected to read ${processDefinitionId} v${version}, but this program cannot. Use the broker's version of millrace`);
}

/** The ids of the elements at which instances of a version are, without the process itself. */
export async function activeElements(client: Client, definition: ProcessDefinition): Promise<readonly string[]> {
  const { items } = await client.statistics('elements', { processDefinitionKey: definition.processDefinitionKey });
  return items.flatMap(({ elementId, active, incidents }) =>
    active + incidents > 0 && elementId !== definition.processDefinitionId ? elementId : [],
  );
}

/** A number of instances. `isMore`: the history has stopped counting there. */
export interface Running {
  readonly instances: number;
  readonly isMore: boolean;
}

/** Counts the instances of a version that have not ended, suspended ones too; with `at`, those at one of these elements. */
export async function countRunning(client: Client, { processDefinitionKey }: ProcessDefinition, at?: readonly string[]): Promise<Running> {
  const where = at === undefined ? {} : ({ elementId: { $in: at }, elementInstanceState: 'ACTIVE' } as const);
  const filter = { processDefinitionKey, endDate: { $exists: false }, ...where };
  const { totalItems, hasMoreTotalItems } = await firstPage(client.instances.search({ filter, pageSize: 1 }));
  return { instances: totalItems, isMore: hasMoreTotalItems };
}
