/** A real provider package against a stand-in that speaks the chat completions protocol. */
import { setTimeout as sleep } from 'node:timers/promises';
import { createOpenAICompatible } from '@ai-sdk/openai-compatible';
import { runHandler } from '@millrace/worker/testing';
import { describe, expect, test } from 'vitest';
import { type AgentOptions, agent } from './agent.ts';
import type { AgentContext } from './conversation.ts';
import { type Answer, chat, chatCall, chatServer, refused, type StandIn } from './providers.suite.ts';
import { inputs, useShop } from './shop.suite.ts';

const shop = useShop();
const modelOf = ({ baseURL }: StandIn, name = 'local') => createOpenAICompatible({ name, baseURL })('small');
const inTurn = (...answers: readonly Answer[]) => chatServer((turn) => answers[turn] ?? chat({ content: 'Done' }));
const find = chatCall('find', '{"order":"A"}');

/** One job without a broker. */
async function once(server: StandIn, options: Partial<AgentOptions> = {}, agentContext?: AgentContext) {
  const variables = { prompt: 'Hi', adHocSubProcessElements: [], toolCallResults: [], ...(agentContext && { agentContext }) };
  const job = { kind: 'adHocSubProcess', elementInstanceKey: '7', retries: 3, variables } as const;
  const ended = await runHandler(agent({ model: modelOf(server), ...options }), job);
  return ended as { kind: string; message?: string; retries?: number; backoff?: number; variables: { agentContext: AgentContext } };
}

test("calls that all have one id get their own results, and the provider's signature comes back", async () => {
  const signature = { google: { thought_signature: 'signed' } };
  const call = (order: string) => ({ ...chatCall('find', `{"order":"${order}"}`, 'same'), extra_content: signature });
  const server = await inTurn(chat({ tool_calls: [call('A'), call('B')] }), chat({ tool_calls: [call('C')] }));
  const run = await shop.start(agent({ model: modelOf(server, 'google') }));
  expect((await run.history()).variables['agent']).toMatchObject({
    responseText: 'Done',
    metrics: { tokenUsage: { inputTokenCount: 30, outputTokenCount: 6 } },
  });
  expect(run.ran.toSorted()).toEqual(['find A', 'find B', 'find C']);
  expect(new Set(server.asked[2]?.messages.flatMap((message) => message['tool_call_id'] ?? [])).size).toBe(3);
  expect(server.asked[2]?.messages[1]).toMatchObject({ tool_calls: [{ extra_content: signature }, {}] });
});

describe('a reply that is not whole', () => {
  test.each([
    ['length', 2],
    ['max_tokens', 2],
    ['model_length', 2],
    // github.com/vllm-project/vllm/issues/58228
    ['tool_calls', 50],
  ])('runs none of its calls, and the model is told: %s', async (reason, tokens) => {
    const server = await inTurn(chat({ tool_calls: [find, chatCall('ask_person', '', 'second')] }, reason, tokens));
    const run = await shop.start(agent({ model: modelOf(server), settings: { maxOutputTokens: 50 } }));
    expect([(await run.history()).completed.at(-2), run.ran]).toEqual(['answered', []]);
    const told = { role: 'tool', content: expect.stringContaining('cut off') };
    expect(server.asked[1]?.messages.slice(-2)).toMatchObject([told, told]);
  });

  test.each([
    ['refusal', chat({ refusal: 'I will not', tool_calls: [find] }, 'tool_calls')],
    ['content_filter', chat({ content: 'I will not', tool_calls: [find] }, 'content_filter')],
  ])('is an incident with its text at once, and is kept but not sent again: %s', async (reason, answer) => {
    const server = await inTurn(answer);
    const run = await shop.start(agent({ model: modelOf(server) }));
    const [incident] = (await run.history()).incidents;
    expect([incident?.message, server.asked.length]).toEqual([expect.stringContaining(`'${reason}': "I will not"`), 1]);
    const failed = (await shop.broker().records()).findLast(({ intent }) => intent === 'FAILED');
    await shop.broker().client.updateJobRetries({ jobKey: failed?.key ?? '', retries: 1 });
    await shop.broker().client.resolveIncident({ incidentKey: incident?.key ?? '' });
    const { state, conversation } = await run.context();
    expect([state, run.ran, server.asked[1]]).toEqual(['READY', [], server.asked[0]]);
    expect(conversation.messages[1]).toMatchObject({ failure: reason, content: [{ text: 'I will not' }] });
  });

  test('costs a retry if the provider broke it off', async () => {
    const failed = await once(await inTurn(chat({ content: 'Half' }, 'insufficient_system_resource')));
    expect([failed.message, failed.retries]).toEqual([expect.stringContaining('insufficient_system_resource'), undefined]);
  });
});

// platform.claude.com/docs/en/api/rate-limits and platform.openai.com/docs/guides/error-codes
describe('a rate limit', () => {
  test('costs no retry, and the waits grow until a reply comes', async () => {
    const server = await chatServer((turn) => (turn < 8 ? refused(429, 'Too many tokens, please wait') : chat({ content: 'Done' })));
    let last = await once(server);
    const waits = [last.backoff];
    while (last.kind === 'fail') {
      expect(last.retries).toBe(3);
      last = await once(server, {}, last.variables.agentContext);
      waits.push(last.backoff);
    }
    expect(waits[0]).toBeLessThanOrEqual(2_000);
    expect(waits[7]).toBeGreaterThanOrEqual(30_000);
    expect(last.variables.agentContext).not.toHaveProperty('rateLimits');
  });

  test.each([
    [{ 'retry-after': '7' }, {}, 7_000],
    [{ 'retry-after': '7', 'retry-after-ms': '6500' }, {}, 6_500],
    [{ 'retry-after': 'Fri, 01 Jan 2100 00:00:00 GMT' }, {}, 3_600_000],
    [{ 'retry-after': '3000' }, { duration: '10m' }, expect.closeTo(600_000, -5)],
  ] as const)('waits as asked, within the time of the agent: %o', async (headers, limits, backoff) => {
    expect(await once(await inTurn(refused(429, 'Rate limit', headers)), { limits })).toMatchObject({ retries: 3, backoff });
  });

  test('costs retries if it never ends, or if the credit is used up', async () => {
    const server = await chatServer(() => refused(429, 'Rate limit'));
    const { agentContext } = (await once(server)).variables;
    expect((await once(server, {}, { ...agentContext, rateLimits: 2_000 })).retries).toBeUndefined();
    expect((await once(await inTurn([429, { error: { message: 'Pay', code: 'insufficient_quota' } }]))).retries).toBeUndefined();
  });
});

describe('a request that is too long', () => {
  // platform.claude.com/docs/en/build-with-claude/context-windows
  const small = (calls: number) => {
    let called = 0;
    return chatServer((_, { messages }) => {
      if (JSON.stringify(messages).length > 10_000) return refused(400, 'prompt is too long');
      return chat(called++ < calls ? { tool_calls: [find] } : { content: 'Done' });
    });
  };

  test.each([
    ['many results', 8, 3_000],
    ['one large result', 1, 90_000],
  ])('shortens the window and not the transcript: %s', async (_, calls, length) => {
    const run = await shop.start(agent({ model: modelOf(await small(calls)) }), {}, 'x'.repeat(length));
    const { state, metrics, conversation } = await run.context();
    expect([state, metrics.modelCalls]).toEqual(['READY', calls + 1]);
    expect(conversation.messages[2]).toMatchObject({ results: [{ content: 'x'.repeat(length) }] });
  });

  test('is never sent with windowTokens', async () => {
    const server = await small(5);
    const run = await shop.start(agent({ model: modelOf(server), windowTokens: 2_000 }), {}, '漢'.repeat(3_000));
    expect([(await run.context()).state, server.asked.length]).toEqual(['READY', 6]);
  });

  // Most of these: github.com/openclaw/openclaw/issues/58839
  test.each([
    [400, "This model's maximum context length is 8192 tokens"],
    [400, "Your input exceeds this model's context window"],
    [400, 'request (9 tokens) exceeds the available context size (8 tokens)'],
    [400, 'The input token count (9) exceeds the maximum number of tokens allowed (8)'],
    [400, 'ValidationException: Input is too long for requested model'],
    [400, 'Input exceeds the max input token limit'],
    [400, "total tokens exceeds the model's max of 4096"],
    [400, 'maximum number of input tokens'],
    [500, 'ollama: context length exceeded for llama3'],
    [429, 'Request too large for gpt-4o on tokens per min'],
    [413, 'Payload'],
  ])('is an incident with the remedy if only the prompt is left: %i %s', async (status, text) => {
    const failed = await once(await inTurn(refused(status, text)));
    expect(failed).toMatchObject({ retries: 0, message: expect.stringContaining(`${text}. The window cannot be shorter`) });
  });
});

test("modelTimeout holds beyond fetch's own time-out, which stays for other requests", async () => {
  await fetch('data:,');
  // In Node 26, version 1 is only a wrapper of version 2.
  const dispatcherOf = (version: number): unknown => Reflect.get(globalThis, Symbol.for(`undici.globalDispatcher.${version}`));
  const usual = (dispatcherOf(2) ?? dispatcherOf(1)) as object;
  const dispatcher: unknown = Reflect.construct(usual.constructor, [{ headersTimeout: 1 }]);
  const impatient: typeof fetch = (url, init) => fetch(url, { ...init, dispatcher } as RequestInit);
  const never = await chatServer(() => new Promise(() => {}));
  // The model answers only when another request, which began later, has been given up.
  const server = await chatServer(async () => {
    const error: unknown = await impatient(never.baseURL, { method: 'POST', body: '{}' }).catch((thrown: Error) => thrown.cause);
    await sleep(100);
    return chat({ content: String(error) });
  });
  const model = createOpenAICompatible({ name: 'local', baseURL: server.baseURL, fetch: impatient })('small');
  expect(await once(server, { model })).toMatchObject({
    variables: { agent: { responseText: expect.stringContaining('HeadersTimeout') } },
  });
});

describe('strict providers accept', () => {
  test('lists, objects and names of any kind as arguments', async () => {
    const mappings = inputs({
      a: 'fromAi(toolCall.orders, "All", "array")',
      b: 'fromAi(toolCall.more, "More", "context", {properties: {rows: {type: ["array", "null"], items: {type: "list"}}}})',
      amount: 'fromAi(toolCall.größe, "Size", "number")',
    });
    const elements = `<serviceTask id="list"><extensionElements><zeebe:taskDefinition type="refund" />
      <zeebe:ioMapping>${mappings}</zeebe:ioMapping></extensionElements></serviceTask>`;
    const call = (name: string, size: number) => chatCall('list', `{"orders":[1,"a"],"more":{"any":1},"${name}":${size}}`);
    const server = await inTurn(chat({ tool_calls: [call('gro_e', 4), call('größe', 5)] }));
    const run = await shop.start(agent({ model: modelOf(server) }), { elements });
    expect([(await run.history()).incidents, run.ran.toSorted()]).toEqual([[], ['refund 4', 'refund 5']]);
  });

  test('a history in which the model has invented a name', async () => {
    const server = await inTurn(chat({ tool_calls: [chatCall('multi_tool_use.parallel', '{}'), chatCall('', '{}')] }));
    expect((await (await shop.start(agent({ model: modelOf(server) }))).history()).incidents).toEqual([]);
  });
});

// openrouter.ai/docs/api/reference/errors-and-debugging
test.each([
  [502, undefined],
  ['server_error', undefined],
  [429, 3],
  [402, 0],
])('an error with the code %s under the status 200 counts as that error', async (code, retries) => {
  const failed = await once(await inTurn([200, { error: { code, message: 'Upstream says no' } }]));
  expect([failed.message, failed.retries]).toEqual([expect.stringContaining('Upstream says no'), retries]);
});

describe('a long number', () => {
  test('reaches a tool with its digits, or goes back to the model', async () => {
    const amounts = ['9007199254740993.0', '123456789012345678901234', '18446744073709551615', '12345678901234567.89', '1e400'];
    const server = await inTurn(chat({ tool_calls: amounts.map((amount) => chatCall('refund', `{"amount":${amount}}`)) }));
    const run = await shop.start(agent({ model: modelOf(server) }));
    expect([(await run.history()).incidents, run.ran]).toEqual([[], ['refund 9007199254740993']]);
    const told = { content: expect.stringMatching(/too many digits|largest integer/) };
    expect(server.asked[1]?.messages.slice(-4)).toMatchObject([told, told, told, told]);
  });

  test('keeps its digits in an answer', async () => {
    const content = '[9007199254740993.00, 123456789012345678901234, 12345678901234567.89, 6.020e23, 0.33333333333333333333]';
    expect(await once(await inTurn(chat({ content })), { answerSchema: { type: 'array' } })).toMatchObject({
      variables: { agent: { responseJson: [9007199254740993n, '123456789012345678901234', '12345678901234567.89', 6.02e23, 1 / 3] } },
    });
  });
});
