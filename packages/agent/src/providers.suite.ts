/**
 * Stand-ins for model providers on loopback. Each refuses what the named public page says that the service refuses.
 * None of the services was called for these tests.
 */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { onTestFinished } from 'vitest';

type Members = Readonly<Record<string, unknown>>;
export type Answer = readonly [status: number, body: object, headers?: Readonly<Record<string, string>>];

/** The members of a request that the stand-ins read, in any of the three protocols. */
export interface Asked {
  readonly system?: unknown;
  readonly store?: boolean;
  readonly include?: readonly string[];
  readonly tools?: readonly Members[];
  readonly messages: readonly Members[];
  readonly input: readonly Members[];
  readonly text?: { readonly format?: { readonly strict?: boolean; readonly schema?: Members } };
}

export interface StandIn {
  readonly baseURL: string;
  /** All requests, also the refused ones. */
  readonly asked: readonly Asked[];
}

async function serve(answer: (asked: Asked) => Answer | Promise<Answer>): Promise<StandIn> {
  const asked: Asked[] = [];
  const server = createServer((request, response) => {
    void json(request).then(async (body) => {
      asked.push(body as Asked);
      const [status, sent, headers] = await answer(body as Asked);
      response.writeHead(status, { 'content-type': 'application/json', ...headers }).end(JSON.stringify(sent));
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return { baseURL: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, asked };
}

export const refused = (status: number, message: string, headers = {}): Answer => [
  status,
  { type: 'error', error: { type: 'invalid_request_error', message } },
  headers,
];

/** Every object in a value, at any depth. */
function objectsIn(value: unknown): readonly Members[] {
  if (typeof value !== 'object' || value === null) return [];
  return [...(Array.isArray(value) ? [] : [value as Members]), ...Object.values(value).flatMap(objectsIn)];
}

/**
 * Incomplete schemas: OpenAI's pages do not list these errors, but its users quote them, such as "array schema missing items".
 * Names of functions in the history: github.com/NousResearch/hermes-agent/issues/51944.
 * Names of arguments, at Anthropic: github.com/567-labs/instructor/issues/1539.
 */
function faultOfTools({ tools, messages, input }: Asked): string | undefined {
  const schemas = objectsIn(tools);
  if (schemas.some(({ type, items }) => [type].flat().includes('array') && items === undefined)) return 'array schema missing items';
  if (schemas.some(({ type, properties }) => type === 'object' && properties === undefined)) return 'object schema missing properties';
  if (schemas.some(({ properties }) => Object.keys(properties ?? {}).some((name) => !/^[\w.-]{1,64}$/.test(name))))
    return 'Property keys should match pattern';
  const isWrong = objectsIn([messages, input]).some(({ name }) => typeof name === 'string' && !/^[\w-]{1,64}$/.test(name));
  return isWrong ? 'function.name: string does not match pattern' : undefined;
}

export function chat(message: object, reason = 'stop', tokens = 2): Answer {
  return [200, { choices: [{ index: 0, message, finish_reason: reason }], usage: { prompt_tokens: 10, completion_tokens: tokens } }];
}

export const chatCall = (name: string, input: string, id = 'call') => ({ id, type: 'function', function: { name, arguments: input } });

/** Chat completions. `reply` gets the number of the request, from 0. */
export function chatServer(reply: (turn: number, asked: Asked) => Answer | Promise<Answer>): Promise<StandIn> {
  let turn = 0;
  return serve((asked) => {
    const fault = faultOfTools(asked);
    return fault === undefined ? reply(turn++, asked) : refused(400, fault);
  });
}

/**
 * Claude's messages, each reply with signed thinking. platform.claude.com/docs/en/build-with-claude/preserved-thinking: a block is
 * refused if the system prompt, the tools or a message before it have changed.
 */
export function claudeServer(reply: (turn: number) => readonly [block: object, stopReason: string]): Promise<StandIn> {
  let turn = 0;
  return serve((asked) => {
    const { system, tools, messages } = asked;
    const signed = (count: number) =>
      createHash('sha256')
        .update(JSON.stringify([system, tools, messages.slice(0, count)]))
        .digest('hex');
    const isBroken = messages.some((message, at) =>
      objectsIn(message).some((one) => one['type'] === 'thinking' && one['signature'] !== signed(at)),
    );
    const fault = isBroken
      ? 'Invalid `signature` in `thinking` block. The block is bound to a different conversation'
      : faultOfTools(asked);
    if (fault !== undefined) return refused(400, fault);
    const [block, reason] = reply(turn++);
    const content = [{ type: 'thinking', thinking: '', signature: signed(messages.length) }, block];
    return [200, { type: 'message', content, stop_reason: reason, usage: { input_tokens: 10, output_tokens: 2 } }];
  });
}

/**
 * OpenAI's responses under Zero Data Retention. platform.openai.com/docs/guides/reasoning, "Encrypted reasoning items": nothing is
 * stored, so reasoning has to come back encrypted. platform.openai.com/docs/guides/structured-outputs, "Supported schemas": a strict
 * schema has to forbid further members.
 */
export function responsesServer(reply: (turn: number) => readonly object[]): Promise<StandIn> {
  let turn = 0;
  return serve((asked) => {
    if (asked.input.some((item) => item['type'] === 'item_reference' || (item['type'] === 'reasoning' && !item['encrypted_content'])))
      return refused(404, 'Item not found. Items are not persisted for Zero Data Retention organizations');
    const { strict, schema } = asked.text?.format ?? {};
    const fault =
      strict && schema?.['additionalProperties'] !== false ? "'additionalProperties' is required to be false" : faultOfTools(asked);
    if (fault !== undefined) return refused(400, fault);
    const sealed = asked.include?.includes('reasoning.encrypted_content') && { encrypted_content: 'sealed' };
    const output = [{ type: 'reasoning', id: `rs_${turn}`, summary: [], ...sealed }, ...reply(turn++)];
    return [200, { id: 'resp', created_at: 1, model: 'gpt-5', output, usage: { input_tokens: 10, output_tokens: 2 } }];
  });
}
