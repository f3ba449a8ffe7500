/** Diagrams with the settings of Camunda's template, on a real broker. */
import { expect, test } from 'vitest';
import { camundaAgent } from './camunda.ts';
import type { RequestedModel } from './camunda-provider.ts';
import { COLLECTION, inputs, useShop } from './shop.suite.ts';
import { scriptedModel } from './testing.ts';

const shop = useShop();
const find = { calls: [{ tool: 'find', input: { order: 'A-17' } }] };

const settings = (more: Readonly<Record<string, string>> = {}): string =>
  inputs({
    'provider.type': '"openai"',
    'provider.openai.authentication.apiKey': '"{{secrets.KEY}}"',
    'provider.openai.model.model': '"small"',
    'provider.openai.model.parameters.temperature': '0.2',
    'provider.openai.model.parameters.maxCompletionTokens': '50',
    'provider.openai.timeouts.timeout': '"PT1M"',
    'provider.bedrock.region': '"left over"',
    'data.systemPrompt.prompt': '{role: "clerk"}',
    'data.userPrompt.prompt': 'prompt',
    'data.userPrompt.documents': '[]',
    'data.memory.storage.type': '"in-process"',
    'data.memory.contextWindowSize': '20',
    'data.events.behavior': '"WAIT_FOR_TOOL_CALL_RESULTS"',
    agentContext: 'agent.context',
    ...more,
  });

test('the diagram chooses model, prompts and the form of the response', async () => {
  const model = scriptedModel([find, '{"a":1}', '{"a":2}']);
  const requested: RequestedModel[] = [];
  const mappings = settings({
    'data.response.format.parseJson': 'true',
    'data.response.includeAgentContext': 'true',
    'data.response.includeAssistantMessage': 'true',
  });
  const handler = camundaAgent({
    model(one) {
      requested.push(one);
      return model;
    },
  });
  const run = await shop.start(handler, { mappings, twice: true, headers: '<zeebe:header key="retryBackoff" value="PT0S" />' });
  expect((await run.history()).variables['agent']).toMatchObject({
    responseText: '{"a":2}',
    responseJson: { a: 2 },
    responseMessage: { role: 'assistant', content: [{ type: 'text', text: '{"a":2}' }] },
    context: { metrics: { modelCalls: 3 } },
  });
  expect(requested[0]).toEqual({ provider: 'openai', model: 'small' });
  expect(model.requests[0]).toMatchObject({
    instructions: '{"role":"clerk"}',
    prompt: 'Help!',
    options: { temperature: 0.2, maxOutputTokens: 50 },
  });
});

test('a JSON response is checked against its schema', async () => {
  const mappings = settings({ 'data.response.format.type': '"json"', 'data.response.format.schema': '{required: ["a"]}' });
  const run = await shop.start(camundaAgent({ model: scriptedModel(['{}', '{"a":1}']) }), { mappings });
  expect((await run.history()).variables['agent']).toEqual({ responseJson: { a: 1 } });
});

test.each([
  [{}, 12],
  [{ modelCalls: 2 }, 2],
])("the diagram's limit counts unless the worker's is lower: %o", async (limits, modelCalls) => {
  const mappings = settings({ 'data.limits.maxModelCalls': '12' });
  const run = await shop.start(camundaAgent({ model: scriptedModel(() => find), limits }), { mappings });
  expect((await run.history()).variables['agent']).toMatchObject({ error: {}, metrics: { modelCalls } });
});

const unsupported = {
  mappings: settings({ 'data.memory.storage.type': '"custom"', 'data.memory.storage.token': '"hush"', 'data.userPrompt.documents': '[1]' }),
  headers: '<zeebe:header key="errorExpression" value="=null" />',
  elements: `<task id="mcp"><extensionElements><zeebe:properties>
    <zeebe:property name="io.camunda.agenticai.gateway.type" value="mcpClient" /></zeebe:properties></extensionElements></task>`,
};

test('every unsupported setting is named before the model is called', async () => {
  const model = scriptedModel([]);
  const [incident] = (await (await shop.start(camundaAgent({ model }), unsupported)).history()).incidents;
  for (const name of ['storage.type = custom', 'storage.token', 'data.userPrompt.documents', 'errorExpression', "gateway.type (on 'mcp')"])
    expect(incident?.message).toContain(name);
  expect(incident?.message).not.toContain('hush');
  expect(model.requests).toEqual([]);
});

test('the operator can run without them', async () => {
  const ignore = ['data.memory.storage', 'data.userPrompt.documents', 'errorExpression', 'io.camunda.agenticai.gateway.type'];
  const run = await shop.start(camundaAgent({ model: scriptedModel(['Done']), ignore }), unsupported);
  expect((await run.history()).variables['agent']).toEqual({ responseText: 'Done' });
});

test.each([
  ['data.limits.maxModelCalls', '"ten"'],
  ['data.userPrompt.prompt', 'missing'],
  ['provider.openai.backend.custom.bodyProperties', '{seed: 1}'],
  ['data.systemPrompt.prompt', '"Use {{secrets.KEY}}"'],
  ['provider.openai.timeouts.timeout', '"soon"'],
  ['agentContext', '{conversation: {type: "custom"}}'],
])('a wrong %s is an incident that names it', async (name, source) => {
  const run = await shop.start(camundaAgent({ model: scriptedModel([]) }), { mappings: settings({ [name]: source }) });
  expect((await run.history()).incidents).toMatchObject([{ message: expect.stringContaining(name) }]);
});

// The names are those that Camunda's template of 8.10 writes into diagrams.
test.each([
  [
    'anthropic',
    {
      'anthropic.backend.type': '"anthropic-api"',
      'anthropic.backend.anthropic.apiKey': 'camunda.secrets.KEY',
      'anthropic.model.model': '"large"',
      'anthropic.model.parameters.effort': '"modelDefault"',
      'anthropic.model.parameters.thinking': '{mode: "enabled", budgetTokens: 2048, display: "summarized"}',
      'anthropic.model.parameters.promptCaching.enabled': 'true',
    },
    { providerOptions: { anthropic: { thinking: { type: 'enabled', budgetTokens: 2048 }, cacheControl: { type: 'ephemeral' } } } },
  ],
  [
    'openai',
    {
      'openai.backend.custom.endpoint': '"http://127.0.0.1:1"',
      'openai.model.model': '"large"',
      'openai.api': '{type: "responses", responses: {effort: "low", maxOutputTokens: 99}, completions: {temperature: 1}}',
    },
    { maxOutputTokens: 99, temperature: undefined, providerOptions: { openai: { reasoningEffort: 'low' } } },
  ],
  [
    'google-gemini',
    { 'googleGemini.model': '{model: "large", parameters: {maxTokens: 99, thinking: {thinkingLevel: "high"}}}' },
    { maxOutputTokens: 99, providerOptions: { google: { thinkingConfig: { thinkingLevel: 'high' } } } },
  ],
])('the template of 8.10 chooses model, reasoning and caching for %s', async (provider, fields, options) => {
  const model = scriptedModel([find, 'Done']);
  const own = Object.fromEntries(Object.entries(fields).map(([name, source]) => [`provider.${name}`, String(source)]));
  const mappings = inputs({ 'provider.type': `"${provider}"`, 'data.userPrompt.prompt': 'prompt', ...own });
  const handler = camundaAgent({ model: (requested) => (requested.model === 'large' ? model : scriptedModel([])) });
  const collection = COLLECTION.replace('}"', ', completedAt: now()}"') + '<zeebe:agentDefinition agentType="aiAgentSubProcess" />';
  const run = await shop.start(handler, { mappings, collection });
  expect(await run.history()).toMatchObject({ incidents: [], variables: { agent: { responseText: 'Done' } } });
  expect(model.requests[0]?.options).toMatchObject(options);
});
