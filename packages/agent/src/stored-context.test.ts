/** Long conversations in their variables, on a real broker. */
import type { Job } from '@millrace/worker';
import { expect, test } from 'vitest';
import { type AgentHandler, agent } from './agent.ts';
import { type AgentContext, openConversation, textContent, withMessages } from './conversation.ts';
import { COLLECTION, inputs, useShop } from './shop.suite.ts';
import { contextVariables, loadContext } from './stored-context.ts';
import { scriptedModel } from './testing.ts';
import { storable } from './window.ts';

const shop = useShop();
const find = { calls: [{ tool: 'find', input: { order: 'A-17' } }] };
const limits = { modelCalls: 100, tokens: 100_000_000 };
const finding = (turns: number) => scriptedModel(({ turn }) => (turn < turns ? find : 'Done'));

test('the log has each result a few times, and not once for each later turn', async () => {
  const [turns, length] = [24, 10_000];
  const run = await shop.start(agent({ model: finding(turns), limits, window: 6 }), {}, 'x'.repeat(length));
  expect((await run.context()).conversation.messages).toHaveLength(2 * turns + 2);
  // Storing all at each turn gives 46.
  expect(JSON.stringify(await shop.broker().records()).length / (turns * length)).toBeLessThan(28);
});

test('beyond 1 MiB the variables stay bounded, few are rewritten, and no message is lost uncounted', () => {
  let context = openConversation(undefined, { elementInstanceKey: '1', nowMs: 0, instructions: 'Serve', prompt: 'Help!' });
  const variables: Record<string, unknown> = {};
  const job = { elementInstanceKey: '1', variables } as Job;
  let written = 0;
  for (let turn = 0; turn < 60; turn++) {
    const next = withMessages(
      context,
      { role: 'assistant', content: textContent(`${turn}`.padEnd(50_000)) },
      { role: 'tool_call_result', results: [] },
    );
    const changed = contextVariables(job, next);
    written += JSON.stringify(changed).length;
    Object.assign(variables, changed);
    context = loadContext(job) as AgentContext;
    expect(context).toEqual(storable(next));
  }
  expect(JSON.stringify(variables).length).toBeLessThan(1.01 * 2 ** 20);
  expect(written / (60 * 50_000)).toBeLessThan(6);
});

/** Changes what a handler sees of its job's variables. */
function seeing(handler: AgentHandler, change: (variables: Readonly<Record<string, unknown>>) => object): AgentHandler {
  return (job, ctx) => handler({ ...job, variables: { ...change(job.variables) } }, ctx);
}

test('a task that fetches only some variables keeps its whole conversation', async () => {
  const model = finding(5);
  const handler = seeing(agent({ model }), ({ prompt, agentContext, toolCallResults, adHocSubProcessElements }) => ({
    prompt,
    agentContext,
    toolCallResults,
    adHocSubProcessElements,
  }));
  await (await shop.start(handler, {}, 'x'.repeat(40_000))).history();
  expect(model.requests[5]?.results).toHaveLength(5);
});

test('a missing part is an incident that names it', async () => {
  const handler = seeing(agent({ model: finding(6) }), ({ agentContext2: _, ...others }) => others);
  const { incidents } = await (await shop.start(handler, {}, 'x'.repeat(40_000))).history();
  expect(incidents).toMatchObject([{ message: expect.stringContaining("'agentContext2'") }]);
});

test('a running conversation that was stored in one variable goes on', async () => {
  const model = scriptedModel(({ results }) => (results.length < 3 ? find : 'Done'));
  const handler = agent({ model });
  const event = { role: 'user', origin: 'event', content: textContent('y'.repeat(40_000)) } as const;
  const stored = (elementInstanceKey: string): AgentContext =>
    withMessages(openConversation(undefined, { elementInstanceKey, nowMs: 0, instructions: '', prompt: 'Old' }), event, event);
  const run = await shop.start((job, ctx) =>
    seeing(handler, (all) => ({ agentContext: stored(job.elementInstanceKey), ...all }))(job, ctx),
  );
  const { messages } = (await run.context()).conversation;
  expect([messages.length, messages.slice(0, 3)]).toEqual([10, stored('').conversation.messages]);
});

test('an agent inside a tool, and a follow-up, keep their parts apart', async () => {
  const elements = `<adHocSubProcess id="expert"><extensionElements><zeebe:taskDefinition type="agent" />${COLLECTION}</extensionElements>
    <serviceTask id="look"><extensionElements><zeebe:taskDefinition type="find" /></extensionElements></serviceTask></adHocSubProcess>`;
  const look = { calls: [{ tool: 'look' }] };
  const inner = scriptedModel([look, { calls: [{ tool: 'nope' }] }, look, look, look, 'Because']);
  const outer = scriptedModel([find, find, find, { calls: [{ tool: 'expert' }] }, find, 'First', find, find, 'Second']);
  const handler = agent({ model: ({ elementId }) => (elementId === 'expert' ? inner : outer), window: 100, limits });
  const run = await shop.start(handler, { elements, twice: true, mappings: inputs({ agentContext: 'agent.context' }) }, 'x'.repeat(40_000));
  expect((await run.history()).variables).toMatchObject({ agent: { responseText: 'Second' } });
  expect(inner.requests[5]?.results.map(({ tool }) => tool).join()).toBe('look,nope,look,look,look');
  expect(outer.requests[8]?.results.map(({ tool }) => tool).join()).toBe('find,find,find,expert,find,find,find');
});

test('the records of an answer that fills several batches of the log are all read', async () => {
  const run = await shop.start(agent({ model: scriptedModel(['x'.repeat(400_000)]) }));
  expect((await run.history()).completed).toContain('answered');
  const positions = (await shop.broker().records()).map(({ position }) => position);
  expect(positions.filter((position, index) => index > 0 && position !== (positions[index - 1] ?? 0) + 1)).toEqual([]);
});
