/**
 * The MCP tools that list, read, check and deploy BPMN, DMN and form models. They take and give text, and never read a file of the server.
 */
import { checkResource } from '@millrace/broker/commands';
import type { Client, ProcessDefinition } from '@millrace/client';
import { stringifyJson } from '@millrace/client/internal';
import { PART_BYTES_MAX, partsOf, withoutShapes } from './model-parts.ts';
import { connected, object, READS, type Tool, text, writes } from './tool.ts';

const PROCESSES_MAX = 200;

const file = object({ name: text('Name of the file, which ends with .bpmn, .dmn or .form'), content: text('The text of the file') }, [
  'name',
  'content',
]);

/** The latest version of a process that the caller may read, or that version. Rejects if there is none. */
export async function latestDefinition(client: Client, processDefinitionId: string, version?: number): Promise<ProcessDefinition> {
  const request = {
    filter: { processDefinitionId, ...(version === undefined ? {} : { version }), ...ofTenant(client) },
    sort: [{ field: 'version', order: 'DESC' }],
    pageSize: 1,
  } as const;
  for await (const definition of client.processDefinitions.search(request)) return definition;
  const which = version === undefined ? '' : ` in version ${version}`;
  throw new Error(`Expected a deployed process '${processDefinitionId}'${which}, but there is none that the caller may read`);
}

function ofTenant({ tenantId }: Client): { readonly tenantId?: string } {
  return tenantId === '' ? {} : { tenantId };
}

async function listProcesses(client: Client): Promise<string> {
  const lines: string[] = [];
  const filter: object = { isLatestVersion: true, ...ofTenant(client) };
  for await (const { processDefinitionId, name, version, tenantId } of client.processDefinitions.search({ filter })) {
    if (lines.length === PROCESSES_MAX) return [...lines, `Only the first ${PROCESSES_MAX} are shown.`].join('\n');
    lines.push(JSON.stringify({ process: processDefinitionId, name, version, tenantId }));
  }
  return lines.join('\n') || 'no processes are deployed';
}

interface ModelRequest {
  readonly process?: string;
  readonly version?: number;
  readonly shapes?: boolean;
  readonly part?: number;
}

async function readModel(client: Client, { process = '', version, shapes, part = 1 }: ModelRequest): Promise<string> {
  const definition = await latestDefinition(client, process, version);
  const xml = await client.processDefinitions.xml(definition.processDefinitionKey);
  const hasShapes = shapes ?? Buffer.byteLength(xml) <= PART_BYTES_MAX;
  const parts = partsOf(hasShapes ? xml : withoutShapes(xml));
  const shown = parts[part - 1];
  if (shown === undefined) throw new Error(`Expected a part from 1 to ${parts.length}, but got ${part}`);
  if (part === parts.length) return shown;
  // With the version, a deployment in between cannot mix two models.
  const next = JSON.stringify({ process, version: definition.version, shapes: hasShapes, part: part + 1 });
  return `${shown}\n[Part ${part} of ${parts.length}. For the next, call get_model with ${next}]`;
}

export const modelTools: readonly Tool[] = [
  {
    name: 'list_processes',
    title: 'List deployed processes',
    description: 'Lists the deployed processes with their latest versions.',
    schema: object({}),
    annotations: READS,
    run: async (_input, connection) => ({ text: await connected(connection, listProcesses), succeeded: true }),
  },
  {
    name: 'get_model',
    title: 'Get the model of a process',
    description:
      'Returns the BPMN XML of a process. A large model comes without its shapes, and in parts that each say how to get the next.',
    schema: object(
      {
        process: text('Id of a process'),
        version: { type: 'integer', minimum: 1, description: 'Default: the latest' },
        shapes: { type: 'boolean', description: 'Include the layout of the diagram. Default: only if the model then fits into one part' },
        part: { type: 'integer', minimum: 1, description: 'Default 1' },
      },
      ['process'],
    ),
    annotations: READS,
    run: async (input, connection) => ({ text: await connected(connection, (client) => readModel(client, input)), succeeded: true }),
  },
  {
    name: 'check_model',
    title: 'Check a model',
    description: 'Checks a BPMN, DMN or form file as a deployment would, and deploys nothing. Returns problems, warnings and job types.',
    schema: file,
    annotations: READS,
    run({ name, content }) {
      const check = checkResource(String(name), String(content));
      return Promise.resolve({ text: JSON.stringify({ valid: check.problems.length === 0, ...check }), succeeded: true });
    },
  },
  {
    name: 'deploy_model',
    title: 'Deploy a model',
    description: 'Deploys a BPMN, DMN or form file. New instances use the new version, and its start events replace those of the old one.',
    schema: file,
    annotations: writes({ destructive: true, idempotent: true, openWorld: true }),
    run: ({ name, content }, connection) =>
      connected(connection, async (client) => {
        const deployed = await client.deploy({ name: String(name), content: String(content) });
        return { text: stringifyJson(deployed) ?? '', succeeded: true };
      }),
  },
];
