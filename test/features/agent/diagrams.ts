/**
 * Runs a diagram written for Camunda, unchanged. The scripted model calls each tool once and answers. Stand-ins do all other work, and
 * the requests of HTTP tasks go to a local server, so no address in the diagram is ever called.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { camundaAgent, camundaAgentJobType, camundaAgentV2JobType, type JsonSchema } from '@millrace/agent';
import { type ScriptedModel, scriptedModel } from '@millrace/agent/testing';
import { type ExecutableElement, readBpmn } from '@millrace/broker/model';
import { httpJobType } from '@millrace/http-tasks';
import { NonRetryable } from '@millrace/worker';
import { createTestBroker, type InstanceHistory, type TestBroker } from '@millrace/worker/testing';
import { startLocalApi } from '../http-tasks/local-api.ts';

export const agentJobTypes: readonly string[] = [camundaAgentJobType, camundaAgentV2JobType];

/** Times that waiting user tasks, messages and timers are moved on. */
const ROUNDS_MAX = 20;
/** Jobs that the stand-ins do for one diagram. A loop that waits for a certain result would never end. */
const JOBS_MAX = 200;

/** What the world outside gives a diagram: the optional file NAME.json beside NAME.bpmn. */
interface World {
  /** Variables of the instance at its start. */
  readonly variables?: object;
  /** The variables that a job, a user task or a message brings, by element id. */
  readonly results?: Readonly<Record<string, object>>;
  /** What the local server answers to HTTP tasks. See {@link startLocalApi}. */
  readonly responses?: Readonly<Record<string, unknown>>;
}

export interface Verdict {
  /** Undefined: every agent that began has answered, and the instance has ended without an incident. */
  readonly problem: string | undefined;
  readonly notes: readonly string[];
}

/** Paths of the diagrams below a folder that have a job of this type. */
export function diagramsIn(folder: string, types: readonly string[]): readonly string[] {
  const paths = readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((name) => join(folder, name));
  return paths.filter((path) => path.endsWith('.bpmn') && types.some((type) => readFileSync(path, 'utf8').includes(type))).sort();
}

/** Deploys the diagram with the files beside it, and runs one instance. */
export async function runDiagram(path: string, servesHttp: boolean): Promise<Verdict> {
  const files = readdirSync(dirname(path)).flatMap((name) => (/\.(bpmn|dmn|form)$/.test(name) ? [join(dirname(path), name)] : []));
  const worldPath = path.replace(/\.bpmn$/, '.json');
  const world = existsSync(worldPath) ? (JSON.parse(readFileSync(worldPath, 'utf8')) as World) : {};
  const broker = await createTestBroker({ timeout: '60s' });
  const model = callingEachTool();
  const standIns = new Set<string>();
  let jobs = 0;
  let builder = broker.worker().task(camundaAgentJobType, camundaAgent({ model })).task(camundaAgentV2JobType, camundaAgent({ model }));
  const api = servesHttp ? await startLocalApi(files, world.responses ?? {}) : undefined;
  if (api !== undefined) builder = builder.task(httpJobType, api.handler);
  for (const type of new Set(files.flatMap(jobTypesOf))) {
    if (agentJobTypes.includes(type) || (type === httpJobType && servesHttp)) continue;
    builder = builder.task(type, ({ elementId, kind }) => {
      standIns.add(type);
      if (++jobs > JOBS_MAX) throw new NonRetryable(`Expected at most ${JOBS_MAX} jobs: give '${elementId}' a result that ends its loop`);
      return world.results?.[elementId] ?? (kind === 'element' ? { toolCallResult: 'done' } : {});
    });
  }
  const running = builder.run();
  let problem: string | undefined;
  try {
    await broker.client.deploy(files);
    problem = await moveOn(
      broker,
      await start(broker, path, world),
      world,
      jobTypesOf(path).some((type) => agentJobTypes.includes(type)),
    );
  } catch (error) {
    problem = String(error);
  } finally {
    await running.drain({ deadline: '2s' });
    await broker.close();
    api?.close();
  }
  const results = model.requests.at(-1)?.results ?? [];
  const refused = results.find(({ isError }) => isError);
  problem ??= refused && `the call of ${refused.tool} was refused: ${String(refused.content)}`;
  const counts = `${model.requests.length} model calls, ${results.length} tool results`;
  if (api?.requests.length === 0) problem ??= 'no HTTP task ran';
  return { problem, notes: [counts, ...(api?.requests ?? []), `stand-ins: ${[...standIns].join(', ') || 'none'}`] };
}

function callingEachTool(): ScriptedModel {
  return scriptedModel(({ turn, tools, instructions }) => {
    if (turn === 0 && tools.length > 0)
      return { calls: tools.map(({ name, schema }) => ({ tool: name, input: exampleOf(schema) as object })) };
    const schema = /JSON Schema: (.*)$/.exec(instructions)?.[1];
    return JSON.stringify(schema === undefined ? { answer: 'done' } : exampleOf(JSON.parse(schema) as JsonSchema));
  });
}

/** A value that fits a simple schema. */
function exampleOf(schema: JsonSchema): unknown {
  const { type, enum: choices, minimum = 1, properties = {}, items = {} } = schema;
  if (Array.isArray(choices)) return choices[0];
  if (type === 'number' || type === 'integer') return minimum;
  if (type === 'array') return [exampleOf(items as JsonSchema)];
  if (type !== 'object') return type === 'boolean' ? true : 'text';
  return Object.fromEntries(Object.entries(properties as Record<string, JsonSchema>).map(([name, one]) => [name, exampleOf(one)]));
}

function processesOf(path: string) {
  const model = path.endsWith('.bpmn') ? readBpmn(readFileSync(path)) : undefined;
  return model !== undefined && 'processes' in model ? model.processes : [];
}

function typeOf({ job }: ExecutableElement): string | undefined {
  return job?.type.kind === 'text' ? job.type.text : undefined;
}

function jobTypesOf(path: string): readonly string[] {
  return processesOf(path).flatMap(({ elements }) => [...elements.values()].flatMap((element) => typeOf(element) ?? []));
}

/** Starts behind the start event, which may belong to an inbound connector. */
async function start(broker: TestBroker, path: string, { variables }: World): Promise<string> {
  const process = processesOf(path).find(({ elements }) =>
    [...elements.values()].some((one) => [...agentJobTypes, httpJobType].includes(typeOf(one) ?? '')),
  );
  const startInstructions = process?.root.startEvents[0]?.outgoing.map(({ target }) => ({ elementId: target.id }));
  return (await broker.client.createInstance({ processId: process?.id, startInstructions, variables })).processInstanceKey;
}

/** Plays people, messages and time until the instance ends. Returns why it does not. */
async function moveOn(broker: TestBroker, key: string, { results = {} }: World, hasAgent: boolean): Promise<string | undefined> {
  let waiting: InstanceHistory['elements'] = [];
  for (let round = 0; round < ROUNDS_MAX; round++) {
    await broker.untilIdle();
    const incident = (await broker.records()).find(({ valueType }) => valueType === 'INCIDENT')?.value;
    if (incident !== undefined) return `incident at ${String(incident['elementId'])}: ${String(incident['errorMessage'])}`;
    const { elements, messages } = await broker.history(key);
    waiting = elements.filter(({ state }) => state === 'active');
    const agents = elements.filter(({ type }) => type === 'AD_HOC_SUB_PROCESS');
    if (waiting.length === 0)
      return (agents.length > 0 || !hasAgent) && agents.every(({ state }) => state === 'completed')
        ? undefined
        : 'it ended without an answer of its agent';
    const task = waiting.find(({ type }) => type === 'USER_TASK');
    const message = messages.find(({ elementId }) => waiting.some((one) => one.elementId === elementId));
    if (task !== undefined) {
      const { userTaskKey } = await broker.userTask(key, task.elementId);
      await broker.client.completeUserTask({ userTaskKey, variables: results[task.elementId] });
    } else if (message === undefined) await broker.advance('1 hour');
    else
      await broker.client.publishMessage({
        name: message.name,
        correlationKey: message.correlationKey,
        variables: results[message.elementId],
      });
  }
  return `it still waits at ${waiting.at(-1)?.elementId}`;
}
