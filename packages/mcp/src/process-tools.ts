/** Offers a deployed process as a tool: a call starts an instance, and waits a short time for its result. */
import { setTimeout as wait } from 'node:timers/promises';
import { type CommandOutput, runCommand } from '@millrace/broker/commands';
import { describeProcess } from '@millrace/broker/model';
import type { Client, CreatedInstance, ProcessInstance } from '@millrace/client';
import { parseJson, stringifyJson } from '@millrace/client/internal';
import { describeToolArguments, type ToolArguments } from '@millrace/client/tool-schema';
import { latestDefinition } from './model-tools.ts';
import { type Connection, connected, type Schema, type Tool, writes } from './tool.ts';

/** How long a call waits for the end of its instance, ms. MCP clients commonly give up after 60 s. */
const RESULT_WAIT_MS = 20_000;
const POLL_INTERVAL_MS = 200;
const VARIABLES_MAX = 1_000;
/** Model providers accept no longer names of tools. */
const NAME_LENGTH_MAX = 64;
/** OpenAI refuses an object without `properties`. */
const ANY_VARIABLES: Schema = { type: 'object', description: 'The variables of the instance', properties: {}, additionalProperties: true };

export function processToolName(processId: string): string {
  return `start_${processId.replace(/[^\w-]/g, '_')}`.slice(0, NAME_LENGTH_MAX);
}

/** Describes the latest version of a process. Rejects if the caller cannot read it, or it cannot be a tool. */
export async function processTool(client: Client, processId: string): Promise<Tool> {
  const { processDefinitionKey, name, tenantId } = await latestDefinition(client, processId);
  const described = describeProcess(await client.processDefinitions.xml(processDefinitionKey), processId);
  if (described === undefined) throw new Error(`Expected '${processId}' to have a start event without a trigger, but it has none`);
  const { documentation, parameters } = described;
  const marked = parameters.length === 0 ? undefined : describeToolArguments(processId, parameters);
  const title = name || processId;
  return {
    name: processToolName(processId),
    title,
    description: `${documentation || `Runs the process '${title}'.`}\nEach call starts a new process instance.`,
    schema: marked === undefined ? ANY_VARIABLES : schemaOf(marked),
    annotations: writes({ destructive: true, idempotent: false, openWorld: true }),
    run: (input, connection, signal) =>
      connected(connection, async (caller) => {
        // The version whose schema the arguments were checked with.
        const variables = marked === undefined ? input : { toolCall: toolCallOf(marked, input) };
        const created = await caller.createInstance({ processDefinitionKey, tenantId, variables });
        return await reportOf(caller, created, connection, signal).catch((error: unknown) => {
          // An error would make the assistant start another instance.
          const reason = error instanceof Error ? error.message : String(error);
          return { text: `Started the instance ${created.processInstanceKey}. Its state cannot be read: ${reason}`, succeeded: true };
        });
      }),
  };
}

/** An argument that had to be renamed is also taken by its name in the diagram, so the schema cannot require either name. */
function schemaOf({ schema, renamed }: ToolArguments): Schema {
  if (renamed.size === 0) return schema;
  const patterns = [...renamed].map(([name, member]) => [`^${member.replace(/[\\^$*+?()[\]{}|]/g, '\\$&')}$`, schema.properties[name]]);
  return { ...schema, required: schema.required.filter((name) => !renamed.has(name)), patternProperties: Object.fromEntries(patterns) };
}

function toolCallOf({ schema, renamed }: ToolArguments, input: Readonly<Record<string, unknown>>): object {
  const toolCall = Object.fromEntries(Object.entries(input).map(([name, value]) => [renamed.get(name) ?? name, value]));
  const missing = schema.required.find((name) => !Object.hasOwn(toolCall, renamed.get(name) ?? name));
  if (missing !== undefined) throw new Error(`Expected the argument '${missing}', but the call has none. No instance was started`);
  return toolCall;
}

/** Polls the history for the instance's end. A creation that awaits its result would not reveal the instance's key if it timed out. */
async function reportOf(client: Client, created: CreatedInstance, connection: Connection, signal: AbortSignal): Promise<CommandOutput> {
  const { processInstanceKey } = created;
  let instance: ProcessInstance | undefined;
  for (const untilMs = Date.now() + RESULT_WAIT_MS; Date.now() < untilMs; await wait(POLL_INTERVAL_MS, undefined, { signal })) {
    for await (const found of client.instances.search({ filter: { processInstanceKey } })) instance = found;
    if (instance !== undefined && (instance.state !== 'ACTIVE' || instance.hasIncident)) break;
  }
  if (instance?.state === 'COMPLETED') {
    const variables = await variablesOf(client, created);
    return { text: stringifyJson({ processInstanceKey, state: 'completed', variables }) ?? '', succeeded: true };
  }
  const { text } = await runCommand({ name: 'show', arguments: [processInstanceKey], options: { variables: true } }, connection);
  const head = `Started the instance ${processInstanceKey}, which has not completed. Do not start it again: follow it with explain_instance.`;
  return { text: `${head}\n${text}`, succeeded: true };
}

async function variablesOf(client: Client, { processInstanceKey }: CreatedInstance): Promise<object> {
  const entries: [string, unknown][] = [];
  const filter: object = { processInstanceKey, scopeKey: processInstanceKey };
  for await (const { name, value, isTruncated, variableKey } of client.variables.search({ filter })) {
    if (entries.length === VARIABLES_MAX) throw new Error(`it has completed, with more than ${VARIABLES_MAX} variables`);
    if (name !== 'toolCall')
      entries.push([name, parseJson(isTruncated === true ? (await client.variables.get(variableKey)).value : value)]);
  }
  return Object.fromEntries(entries);
}
