/** An agent that streams: with the scripted model, and with a real provider package. */

import { createOpenAICompatible } from '@ai-sdk/openai-compatible';
import { type LanguageModel, simulateReadableStream } from 'ai';
import { expect, test } from 'vitest';
import { agent } from './agent.ts';
import { callModel } from './model-call.ts';
import { readProviderError } from './provider-errors.ts';
import { useShop } from './shop.suite.ts';
import { scriptedModel } from './testing.ts';

const shop = useShop();
const events = (chunks: readonly object[]) => ({
  apiKey: 'none',
  baseURL: 'http://127.0.0.1',
  fetch: () => Promise.resolve(new Response(chunks.map((chunk) => `data: ${JSON.stringify(chunk)}\n\n`).join(''))),
});
const chat = (deltas: readonly object[], finish_reason?: string) =>
  createOpenAICompatible({
    name: 'local',
    ...events([...deltas.map((delta) => ({ choices: [{ delta }] })), { choices: [{ finish_reason }] }]),
  })('small');

async function ask(model: LanguageModel) {
  const texts: string[] = [];
  const messages = [{ role: 'user', content: [{ type: 'text', text: 'Hi' }] }] as const;
  const onText = (text: string) => Promise.resolve(void texts.push(text));
  const { signal } = new AbortController();
  return { texts, ...(await callModel({ model, settings: {}, messages, tools: new Map(), json: undefined, signal, onText })) };
}

test('a reader of the instance gets the text of each model call as an execution', async () => {
  const model = scriptedModel([{ text: 'One moment', calls: [{ tool: 'find', input: { order: 'A' } }] }, 'It costs 24']);
  const run = await shop.start(agent({ model, stream: true }));
  const tokens: string[] = [];
  for await (const { name, execution, data } of shop.broker().client.runs.events(run.key))
    if (name === 'token') tokens.push(`${execution}${String(data['text'])}`);
  expect(tokens).toEqual(['1One', '1 moment', '2It', '2 costs', '2 24']);
  expect((await run.history()).variables['agent']).toMatchObject({ responseText: 'It costs 24' });
});

test('text and a call are put together, with all digits', async () => {
  const call = (part: object) => ({ tool_calls: [{ index: 0, id: 'a', function: part }] });
  const deltas = [{ content: 'A' }, { content: 'B' }, call({ name: 'find', arguments: '{"n":90071992' }), call({ arguments: '54740993}' })];
  const { texts, message, ending } = await ask(chat(deltas, 'tool_calls'));
  expect([texts, message.content, ending.kind]).toEqual([['A', 'B'], [{ type: 'text', text: 'AB' }], 'whole']);
  expect(message.toolCalls).toMatchObject([{ name: 'find', arguments: { n: 9007199254740993n } }]);
});

test('a refusal and a stream that breaks off are no answers', async () => {
  expect((await ask(chat([{ refusal: 'No' }], 'stop'))).ending.kind).toBe('refused');
  expect(await ask(chat([{ content: 'A' }])).then(({ ending }) => ending.kind, String)).not.toBe('whole');
});

test('reasoning keeps its signature, and is not emitted', async () => {
  const providerMetadata = { anthropic: { signature: 's' } };
  const scripted = scriptedModel(['']);
  const { finishReason, usage } = await scripted.doGenerate({ prompt: [] });
  const chunks = [
    { type: 'response-metadata', modelId: 'claude' },
    { type: 'reasoning-delta', id: '0', delta: 'Hm' },
    { type: 'reasoning-delta', id: '0', delta: '', providerMetadata },
    { type: 'reasoning-end', id: '0' },
    { type: 'text-delta', id: '0', delta: 'Yes' },
    { type: 'finish', finishReason, usage },
  ] as const;
  const doStream = () => Promise.resolve({ stream: simulateReadableStream({ chunks: [...chunks] }) });
  expect(await ask({ ...scripted, doStream })).toMatchObject({
    texts: ['Yes'],
    model: 'claude',
    message: { content: [{ text: 'Hm', providerData: providerMetadata }, { text: 'Yes' }] },
  });
});

test.each([
  ['counts on request', 2],
  ['refuses the request for a count', 1],
  ['never counts', 0],
])('the tokens of a stream count with a server that %s', async (_, level) => {
  const fetch = (_url: unknown, request?: RequestInit) => {
    const isAsked = typeof request?.body === 'string' && request.body.includes('"include_usage":true');
    if (isAsked && level === 1) return Promise.resolve(new Response('unknown field stream_options', { status: 422 }));
    const usage = isAsked && level === 2 ? [{ choices: [], usage: { prompt_tokens: 31, completion_tokens: 2 } }] : [];
    return events([{ choices: [{ delta: { content: 'x'.repeat(3_000) }, finish_reason: 'stop' }] }, ...usage]).fetch();
  };
  const { tokenUsage } = (await ask(createOpenAICompatible({ name: 'local', ...events([]), fetch })('small'))).message;
  if (level === 2) expect(tokenUsage).toEqual({ inputTokenCount: 31, outputTokenCount: 2 });
  else expect([tokenUsage.inputTokenCount > 0, Math.round(tokenUsage.outputTokenCount / 100)]).toEqual([true, 10]);
});

test.each([
  [{ code: 402, message: 'No credits' }, 'final'],
  [{ code: 429, message: 'Slow down' }, 'rate-limit'],
  [{ type: 'rate_limit_error', message: 'Slow down' }, 'rate-limit'],
  [{ type: 'authentication_error', message: 'Wrong key' }, 'final'],
  [{ type: 'overloaded_error', message: 'Overloaded' }, 'passing'],
  [{ type: 'invalid_request_error', code: 'context_length_exceeded', message: 'Shorten it' }, 'too-long'],
])('the error %o in a stream is %s', async (error, kind) => {
  const thrown = await ask(createOpenAICompatible({ name: 'local', ...events([{ error }]) })('small')).catch((one: unknown) => one);
  expect(readProviderError(thrown, 0)).toMatchObject({ kind, message: expect.stringContaining(error.message) });
});
