/** Begins the stories of process instances on a release, and brings them to their end on this build. */
import assert from 'node:assert/strict';
import type { Client } from '@millrace/client';
import { until } from '../features/cluster/until.ts';
import type { Contents, Waiting } from './fixture.ts';
import { Stages } from './stages.ts';
import { FURTHER_MODELS, PAYLOAD, stories } from './stories.ts';

const WAIT_MS_MAX = 30_000;

export async function deployModels(client: Client): Promise<void> {
  const models = new Set([...Object.values(stories).map(({ model }) => `${model}.bpmn`), ...FURTHER_MODELS, 'pass-through.bpmn']);
  for (const model of models) await client.deploy(new URL(`../models/${model}`, import.meta.url));
}

/** `round` tells the instances from those of another call. */
export async function beginStories(client: Client, round: string): Promise<readonly Waiting[]> {
  const stages = new Stages(client);
  const waiting: Waiting[] = [];
  for (const [name, story] of Object.entries(stories)) {
    const orderId = `${name}-${round}`;
    const variables = { ...story.variables, orderId, payload: PAYLOAD };
    const { processInstanceKey: key } = await client.createInstance({ processId: story.model, variables });
    await story.begin?.(stages.of(key, orderId));
    waiting.push({ story: name, orderId, key });
  }
  return waiting;
}

/**
 * The clocks must have moved by `WAITED`. `rest`: the address of the REST API.
 * Resolves when the history has all instances as completed, with the keys of the active ones.
 */
export async function endStories(client: Client, rest: string, { waiting, finished }: Contents): Promise<readonly (string | undefined)[]> {
  const search = async (collection: string, filter: object): Promise<readonly Record<string, string>[]> => {
    const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify({ filter }) };
    const answer = await fetch(`http://${rest}/v2/${collection}/search`, request);
    return ((await answer.json()) as { items?: Record<string, string>[] }).items ?? [];
  };
  const keysIn = async (state: string) => (await search('process-instances', { state })).map((item) => item['processInstanceKey']);
  assert.ok(waiting.length > 0, 'Expected waiting instances in the fixture');
  const stages = new Stages(client);
  for (const { story, key, orderId } of waiting) {
    const keyIn = (collection: string, member: string): Promise<string> =>
      until(async () => (await search(collection, { processInstanceKey: key }))[0]?.[member], WAIT_MS_MAX, `${collection} of ${orderId}`);
    await stories[story]?.end?.({ ...stages.of(key, orderId), keyIn });
  }
  const all = new Set([...finished, ...waiting.map(({ key }) => key)]);
  await until(async () => all.isSubsetOf(new Set(await keysIn('COMPLETED'))), WAIT_MS_MAX, 'all instances to be completed');
  return keysIn('ACTIVE');
}
