/** Conversations of the scripted model on a real broker. */
import { BpmnError } from '@millrace/worker';
import { createVirtualTiming, runHandler } from '@millrace/worker/testing';
import { APICallError } from 'ai';
import { describe, expect, test } from 'vitest';
import { type AgentOptions, agent } from './agent.ts';
import { reachedLimit, readLimits } from './limits.ts';
import { COLLECTION, inputs, useShop } from './shop.suite.ts';
import { type Replier, type ScriptedReply, scriptedModel } from './testing.ts';

const shop = useShop();
const call = (tool: string, input: object | string = {}) => ({ calls: [{ tool, input }] });
const find = call('find', { order: 'A-17' });
const news = () => shop.broker().client.publishMessage({ name: 'news', correlationKey: 'shop', variables: { toolCallResult: 'Hurry' } });

/** A reply that never comes. The scripted model ends the call when it is aborted. */
function hanging(onCall: () => void): Replier {
  return () => new Promise(onCall);
}

describe('tools', () => {
  test.each(['parallelGateway', 'inclusiveGateway'])('cannot be deployed if their paths meet at the join of a %s', async (gateway) => {
    const elements = `<${gateway} id="join" /><sequenceFlow id="j1" sourceRef="find" targetRef="join" />
      <sequenceFlow id="j2" sourceRef="refund" targetRef="join" />`;
    await expect(shop.start(agent({ model: scriptedModel([]) }), { elements })).rejects.toThrow('joins the paths of several tools');
  });

  test('are described from the diagram, and the model gets their results', async () => {
    const model = scriptedModel([find, { text: 'Done', tokens: { input: 7, output: 3 } }]);
    const run = await shop.start(agent({ model, instructions: ({ processId }) => `Serve the ${processId}` }));
    expect(await run.history()).toMatchObject({ variables: { agent: { responseText: 'Done', metrics: { modelCalls: 2, toolCalls: 1 } } } });
    expect(run.ran).toEqual(['find A-17']);
    expect(model.requests[1]).toMatchObject({ instructions: 'Serve the shop', prompt: 'Help!', results: [{ content: { price: 24 } }] });
    expect(model.requests[0]?.tools).toMatchObject([
      { name: 'find', description: 'About find', schema: { properties: { order: { type: 'string', description: 'Its number' } } } },
      { name: 'refund', schema: { properties: { amount: { type: 'number', minimum: 0 } }, required: ['amount'] } },
      { name: 'ask_person', description: 'Ask' },
    ]);
  });

  test.each<[string, ScriptedReply, string]>([
    ['a value below the minimum', call('refund', { amount: -5 }), 'wrong. amount: -5 is less than 0. Correct'],
    ['a wrong type', call('refund', { amount: '5' }), 'Expected "number"'],
    ['a missing argument', call('refund'), 'required property "amount"'],
    ['an unknown argument', call('refund', { amount: 1, _meta: 1 }), '"_meta"'],
    ['broken JSON', call('refund', '{"amount":'), 'not a JSON object'],
    ['an invented tool', call('constructor'), 'The tools are: find, refund, ask_person.'],
    ['a step behind an approval', call('pay'), "There is no tool 'pay'"],
  ])('%s goes back to the model, and costs no retry', async (_, wrong, told) => {
    const model = scriptedModel([wrong, wrong, wrong, call('refund', { amount: 5, note: null }), 'Done']);
    const run = await shop.start(agent({ model }));
    expect(await run.history()).toMatchObject({ completed: expect.arrayContaining(['shop']), incidents: [] });
    expect(run.ran).toEqual(['refund 5']);
    expect(model.requests[1]?.results).toMatchObject([{ isError: true, content: expect.stringContaining(told) }]);
  });

  test('get long integers with all digits', async () => {
    const run = await shop.start(agent({ model: scriptedModel([call('refund', '{"amount":9007199254740993}'), 'Done']) }));
    expect((await run.history()).completed).toContain('answered');
    expect(run.ran).toEqual(['refund 9007199254740993']);
  });

  test('run in parallel, a person approves one, and results keep the order of the calls', async () => {
    const model = scriptedModel([{ calls: [{ tool: 'ask_person' }, { tool: 'nope' }, ...find.calls, ...find.calls] }, 'Done']);
    const run = await shop.start(agent({ model }));
    const { userTaskKey } = await shop.broker().userTask(run.key);
    expect([run.ran, model.requests.length]).toEqual([['find A-17', 'find A-17'], 1]);
    await shop.broker().client.completeUserTask({ userTaskKey, variables: { approved: true } });
    await run.history();
    expect(run.ran.at(-1)).toBe('pay true');
    expect(model.requests[1]?.results.map(({ tool }) => tool)).toEqual(['ask_person', 'nope', 'find', 'find']);
  });

  test('can be agents themselves, with a conversation of their own', async () => {
    const elements = `<adHocSubProcess id="expert"><extensionElements><zeebe:taskDefinition type="agent" />${COLLECTION}
      <zeebe:ioMapping>${inputs({ prompt: 'fromAi(toolCall.question)' })}<zeebe:output source="=agent.responseText" target="toolCallResult" />
      </zeebe:ioMapping></extensionElements><task id="think" /></adHocSubProcess>`;
    const outer = scriptedModel([{ calls: [...find.calls, ...call('expert', { question: 'Why?' }).calls] }, 'Done']);
    const inner = scriptedModel([call('think'), 'Because']);
    const run = await shop.start(agent({ model: ({ elementId }) => (elementId === 'expert' ? inner : outer) }), { elements });
    expect((await run.history()).completed).toContain('shop');
    expect(inner.requests[0]?.options.prompt).toMatchObject([{ role: 'user', content: [{ text: 'Why?' }] }]);
    expect(outer.requests[1]?.results.map(({ content }) => content)).toEqual([{ price: 24 }, 'Because']);
  });

  test('end the agent with a BPMN error that its boundary event catches', async () => {
    const elements = '<serviceTask id="boom"><extensionElements><zeebe:taskDefinition type="boom" /></extensionElements></serviceTask>';
    const model = scriptedModel([call('boom'), 'Done']);
    shop
      .broker()
      .worker()
      .task('boom', () => Promise.reject(new BpmnError('GONE')))
      .run();
    const { completed, variables } = await (await shop.start(agent({ model }), { elements })).history();
    expect([completed.at(-2), variables['agent'], model.requests.length]).toEqual(['unanswered', null, 1]);
  });

  test("leave the process's toolCallResults alone if a sub-process around the agent declares its own", async () => {
    const content = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" targetNamespace="t">
      <process id="wrapped" isExecutable="true"><startEvent id="s" /><sequenceFlow id="f" sourceRef="s" targetRef="around" />
      <subProcess id="around"><extensionElements><zeebe:ioMapping>${inputs({ toolCallResults: 'null' })}</zeebe:ioMapping></extensionElements>
      <startEvent id="t" /><sequenceFlow id="g" sourceRef="t" targetRef="inner" /><adHocSubProcess id="inner"><extensionElements>
      <zeebe:taskDefinition type="wrapped" />${COLLECTION}</extensionElements><task id="think" /></adHocSubProcess></subProcess></process></definitions>`;
    const broker = shop.broker();
    await broker.client.deploy({ name: 'wrapped.bpmn', content });
    broker
      .worker()
      .task('wrapped', agent({ model: scriptedModel([call('think'), 'Done']), prompt: 'Hi' }))
      .run();
    const { processInstanceKey } = await broker.client.createInstance({ processId: 'wrapped', variables: { toolCallResults: 'mine' } });
    await broker.untilIdle();
    const { completed, variables } = await broker.history(processInstanceKey);
    expect([completed.at(-1), variables['toolCallResults']]).toEqual(['wrapped', 'mine']);
  });

  test('have their results cut off when these are huge', async () => {
    const model = scriptedModel([find, 'Done']);
    await (await shop.start(agent({ model }), {}, 'x'.repeat(100_005))).history();
    expect(model.requests[1]?.results[0]?.content).toBe(`${'x'.repeat(100_000)}\n[Cut off: 5 more characters]`);
  });

  test.each(['', '<zeebe:adHoc outputCollection="toolCallResults" outputElement="=toolCallResult" />'])(
    'whose results cannot be matched are an incident with the remedy: %s',
    async (collection) => {
      const run = await shop.start(agent({ model: scriptedModel([find]) }), { collection });
      expect((await run.history()).incidents).toMatchObject([{ message: expect.stringContaining(COLLECTION) }]);
    },
  );
});

describe('limits', () => {
  const greedy = { calls: [...find.calls, ...find.calls], tokens: { input: 40, output: 10 } };
  test.each([
    [{}, 'MAXIMUM_NUMBER_OF_MODEL_CALLS_REACHED', 10, 20],
    [{ modelCalls: 2 }, 'MAXIMUM_NUMBER_OF_MODEL_CALLS_REACHED', 2, 4],
    [{ toolCalls: 4 }, 'MAXIMUM_NUMBER_OF_TOOL_CALLS_REACHED', 3, 4],
    [{ tokens: 150 }, 'MAXIMUM_NUMBER_OF_TOKENS_REACHED', 3, 6],
  ])('%o ends in %s, with a whole transcript', async (limits, code, modelCalls, ran) => {
    const model = scriptedModel(() => greedy);
    const run = await shop.start(agent({ model, limits }));
    expect(await run.history()).toMatchObject({ completed: expect.arrayContaining(['shop']), variables: { agent: { error: { code } } } });
    expect([model.requests.length, run.ran.length]).toEqual([modelCalls, ran]);
    expect((await run.context()).conversation.messages.at(-1)).toMatchObject({ results: [{}, {}] });
  });

  test('end a model that is always wrong', async () => {
    const run = await shop.start(agent({ model: scriptedModel(() => call('nope')), limits: { modelCalls: 6 } }));
    expect((await run.history()).variables).toMatchObject({ agent: { error: {}, metrics: { modelCalls: 6 } } });
  });

  test('that nobody catches are an incident, after which a higher limit lets the conversation continue', async () => {
    let modelCalls = 1;
    const run = await shop.start(agent({ model: scriptedModel([find, 'Done']), limits: () => ({ modelCalls }) }), { uncaught: true });
    const [incident] = (await run.history()).incidents;
    modelCalls = 2;
    await shop.broker().client.resolveIncident({ incidentKey: incident?.key ?? '' });
    expect([(await run.history()).completed.at(-2), run.ran]).toEqual(['answered', ['find A-17']]);
  });

  test.each([
    [{ limits: () => ({ maxModelCalls: 1 }) }, 'maxModelCalls'],
    [{ limits: () => ({ duration: 'soon' }) }, '"soon"'],
    [{ limits: () => Promise.resolve({}) }, 'Promise'],
    [{ model: () => undefined }, 'option model'],
  ])('or a model that a function gets wrong are an incident at once: %#', async (options, text) => {
    const run = await shop.start(agent({ model: scriptedModel(['Done']), ...options } as AgentOptions));
    expect((await run.history()).incidents).toMatchObject([{ message: expect.stringContaining(text) }]);
  });

  test('say what was used, in whole units', async () => {
    const context = await (await shop.start(agent({ model: scriptedModel([call('nope'), call('nope'), 'Done']) }))).context();
    const message = (limits: object) => reachedLimit({ ...context, startedAtMs: 0 }, readLimits(limits), 6363.05)?.message;
    expect(message({ duration: '6s' })).toMatch(/within 6000 ms, .* after 6363 ms$/);
    expect(message({ toolCalls: 1 })).toMatch(/after 2 tool calls\. Calls that were refused/);
  });

  test('of time abort the model call', async () => {
    const timing = createVirtualTiming();
    const model = scriptedModel([find, hanging(() => void timing.advance(60_000))]);
    const run = await shop.start(agent({ model, timing, limits: { duration: '1m' } }));
    expect((await run.history()).variables).toMatchObject({ agent: { error: { code: 'MAXIMUM_DURATION_REACHED' } } });
  });
});

describe('answers', () => {
  test('that miss the schema go back to the model, which then has to keep the format', async () => {
    const answerSchema = { type: 'object', properties: { euros: { type: 'number' } }, required: ['euros'] };
    const model = scriptedModel(['Five', '{"euros":"5"}', { text: '{"eu', finishReason: 'length' }, '```json\n{"euros":5}\n```']);
    const run = await shop.start(agent({ model, answerSchema }));
    expect((await run.history()).variables).toMatchObject({ agent: { responseJson: { euros: 5 } } });
    expect(model.requests.map(({ prompt }) => prompt).join()).toMatch(/Help!.*not JSON.*euros: .*cut off/);
    expect(model.requests[0]?.instructions).toContain(JSON.stringify(answerSchema));
    expect(model.requests.slice(0, 2).map(({ options }) => options.responseFormat)).toEqual([
      undefined,
      { type: 'json', schema: answerSchema },
    ]);
  });

  test('can be followed up in the same conversation', async () => {
    const model = scriptedModel(['First', 'Second']);
    const run = await shop.start(agent({ model }), { twice: true, mappings: inputs({ agentContext: 'agent.context' }) });
    expect((await run.history()).variables).toMatchObject({ agent: { responseText: 'Second', metrics: { modelCalls: 2 } } });
  });

  test('come from a window, while the transcript stays whole', async () => {
    const model = scriptedModel([find, find, find, find, 'Done']);
    const run = await shop.start(agent({ model, instructions: 'Serve', window: 3 }));
    expect((await run.context()).conversation.messages).toHaveLength(11);
    expect(model.requests[4]?.options.prompt.map(({ role }) => role)).toEqual(['system', 'user', 'assistant', 'tool']);
  });
});

describe('events and cancellation', () => {
  test('an event waits for the running tools', async () => {
    const model = scriptedModel([call('ask_person'), 'Done']);
    const run = await shop.start(agent({ model }));
    const { userTaskKey } = await shop.broker().userTask(run.key);
    await news();
    await run.history();
    expect(model.requests).toHaveLength(1);
    await shop.broker().client.completeUserTask({ userTaskKey });
    await run.history();
    expect(model.requests[1]).toMatchObject({ prompt: 'Hurry', results: [{ content: 'paid' }] });
  });

  test('an event can interrupt them, also when the next reply is refused', async () => {
    const model = scriptedModel([call('ask_person'), call('nope'), 'Done']);
    const run = await shop.start(agent({ model, onEvent: 'interrupt' }));
    await shop.broker().userTask(run.key);
    await news();
    expect((await run.history()).completed).toContain('shop');
    expect(model.requests[1]).toMatchObject({ prompt: 'Hurry', results: [{ isError: true }] });
    expect(run.ran).toEqual([]);
  });

  test('cancelling the instance aborts the model call', async () => {
    const model = scriptedModel([hanging(() => {})]);
    const handler = agent({ model });
    const run = await shop.start((job, ctx) => {
      // A short lease makes the renewal, which finds the job gone, come soon. The cancellation may overtake the answer.
      ctx.lease.extend('1500ms').catch(() => undefined);
      return handler(job, ctx);
    });
    await expect.poll(() => model.requests.length, { timeout: 30_000 }).toBe(1);
    await shop.broker().client.cancelInstance({ processInstanceKey: run.key });
    await expect.poll(() => model.requests[0]?.options.abortSignal?.aborted, { timeout: 30_000 }).toBe(true);
  });
});

describe('failures of the model', () => {
  const variables = { prompt: 'Hi', adHocSubProcessElements: [], toolCallResults: [] };
  const once = (options: AgentOptions) => runHandler(agent(options), { kind: 'adHocSubProcess', variables });
  const refusing = (statusCode: number, responseHeaders = {}) =>
    scriptedModel(() => Promise.reject(new APICallError({ message: 'no', url: '', requestBodyValues: {}, statusCode, responseHeaders })));

  test('are repeated by the broker alone, when the provider allows it', async () => {
    const model = refusing(503, { 'retry-after': '7' });
    const failed = await once({ model });
    expect(failed).toMatchObject({ kind: 'fail', backoff: 7_000 });
    expect([model.requests.length, 'retries' in failed]).toEqual([1, false]);
    expect(await once({ model: refusing(401) })).toMatchObject({ kind: 'fail', retries: 0 });
  });

  test('include a call that takes too long, and a filtered reply', async () => {
    const timing = createVirtualTiming();
    const model = scriptedModel(hanging(() => void timing.advance(300_000)));
    expect(await once({ model, timing })).toMatchObject({ kind: 'fail', message: expect.stringContaining('modelTimeout') });
    expect(await once({ model: scriptedModel([{ text: 'I', finishReason: 'content-filter' }]) })).toMatchObject({ kind: 'fail' });
  });
});

test.each([
  [{ model: undefined }, 'option model'],
  [{ limits: { modelcalls: 1 } }, 'modelcalls'],
  [{ limits: { tokens: Number.NaN } }, 'limits.tokens'],
  [{ window: 0 }, 'window'],
  [{ onEvent: 'cancel' }, 'onEvent'],
  [{ answerSchema: new Map() }, 'plain JSON Schema'],
])('the option %o is refused at once', (options, text) => {
  expect(() => agent({ model: scriptedModel([]), ...options } as AgentOptions)).toThrow(text);
});
