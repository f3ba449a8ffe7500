/**
 * The handler for diagrams made with Camunda's "AI Agent Sub-process" template, whose settings are the variables `provider` and `data`.
 * Camunda 8.8 documentation, "AI Agent connector".
 */
import { parseDuration } from '@millrace/client';
import { checkNames, type NamesOf } from '@millrace/client/internal';
import { type Job, NonRetryable, realTiming } from '@millrace/worker';
import type { LanguageModel } from 'ai';
import { type AgentHandler, defaults, requireModel, requirePrompt } from './agent.ts';
import { providerOf, type RequestedModel } from './camunda-provider.ts';
import { DiagramSettings, durationSettingMs } from './camunda-settings.ts';
import { jsonIn } from './json.ts';
import { type AgentLimits, readLimits } from './limits.ts';
import { elementsOf, type Plan, step } from './step.ts';

/** The job type of Camunda's "AI Agent Sub-process" of 8.8 and 8.9. */
export const camundaAgentJobType = 'io.camunda.agenticai:aiagent-job-worker:1';

/** The job type of the template that replaces it in Camunda 8.10. The same handler serves both. */
export const camundaAgentV2JobType = 'io.camunda.agenticai:aiagent:subprocess:2';

/** What the operator of the worker decides, and a diagram cannot. */
export interface CamundaAgentOptions {
  /** The model for all diagrams, or a function that chooses it. Endpoints and credentials in a diagram are never used. */
  readonly model: LanguageModel | ((requested: RequestedModel, job: Job) => LanguageModel);
  /** Limits for all diagrams. Of `modelCalls` and a diagram's `maxModelCalls`, the lower one counts. */
  readonly limits?: AgentLimits;
  /** Unsupported settings to run without, by the names in the incident, such as `data.memory.storage`; default none. */
  readonly ignore?: readonly string[];
}

const optionNames: NamesOf<CamundaAgentOptions> = { model: true, limits: true, ignore: true };

/** Headers with expressions that only Camunda's connector runtime evaluates. */
const EXPRESSION_HEADERS = ['errorExpression', 'resultExpression'];
/** Marks an element that stands for the tools of an MCP server or a remote agent. */
const GATEWAY_PROPERTY = 'io.camunda.agenticai.gateway.type';

/**
 * Makes the handler for {@link camundaAgentJobType} and {@link camundaAgentV2JobType}. A setting that it does not support raises an
 * incident that names it, before the model is called. Throws for invalid options.
 *
 * @example
 * worker().task(camundaAgentJobType, camundaAgent({ model: ({ model }) => anthropic(model) })).run();
 */
export function camundaAgent(options: CamundaAgentOptions): AgentHandler {
  checkNames('options of camundaAgent', options, optionNames);
  requireModel(options.model);
  readLimits(options.limits);
  return async (job, { signal }) => await step(job, signal, planOf(job, options));
}

function planOf(job: Job, options: CamundaAgentOptions): Plan {
  const diagram = new DiagramSettings({ provider: job.variables['provider'], data: job.variables['data'] });
  const { requested, settings, timeoutMs } = providerOf(diagram);
  const instructions = diagram.prompt('data.systemPrompt.prompt') ?? '';
  const prompt = diagram.prompt('data.userPrompt.prompt');
  const limits = readLimits(options.limits);
  const asked = diagram.count('data.limits.maxModelCalls') ?? limits.modelCalls;
  diagram.choice('data.memory.storage.type', ['in-process']);
  const onEvent = diagram.choice('data.events.behavior', ['WAIT_FOR_TOOL_CALL_RESULTS', 'INTERRUPT_TOOL_CALLS']);
  const plan = {
    ...answerOf(diagram),
    settings,
    opening: () => ({ instructions, prompt: requirePrompt(prompt, 'data.userPrompt.prompt') }),
    limits: { ...limits, modelCalls: Math.min(asked, options.limits?.modelCalls ?? asked) },
    window: diagram.count('data.memory.contextWindowSize') ?? defaults.window,
    windowTokens: Infinity,
    modelTimeoutMs: timeoutMs ?? parseDuration(defaults.modelTimeout),
    eventsInterrupt: onEvent === 'INTERRUPT_TOOL_CALLS',
    backoff: durationSettingMs('retryBackoff', job.headers['retryBackoff'] || undefined),
    timing: realTiming,
  };
  refuseUnsupported(job, diagram, options.ignore ?? []);
  return { ...plan, model: typeof options.model === 'function' ? options.model(requested, job) : options.model };
}

function answerOf(diagram: DiagramSettings): Pick<Plan, 'json' | 'response'> {
  const isJson = diagram.choice('data.response.format.type', ['text', 'json']) === 'json';
  const schema = diagram.object('data.response.format.schema');
  const name = diagram.text('data.response.format.schemaName');
  const parses = diagram.flag('data.response.format.parseJson');
  const hasMessage = diagram.flag('data.response.includeAssistantMessage');
  const hasContext = diagram.flag('data.response.includeAgentContext');
  return {
    json: isJson ? { ...(schema && { schema }), ...(name && { name }) } : undefined,
    response: ({ text, json, context }) => ({
      ...(isJson ? { responseJson: json } : { responseText: text, responseJson: parses ? jsonIn(text) : undefined }),
      ...(hasMessage && { responseMessage: context.conversation.messages.at(-1) }),
      ...(hasContext && { context }),
    }),
  };
}

function refuseUnsupported(job: Job, diagram: DiagramSettings, ignored: readonly string[]): void {
  const unsupported = [
    ...diagram.unsupported(),
    ...EXPRESSION_HEADERS.filter((name) => job.headers[name]?.trim()).map((name) => ({ name, detail: ' (a header)' })),
    ...elementsOf(job)
      .filter(({ properties }) => properties?.[GATEWAY_PROPERTY] !== undefined)
      .map(({ elementId }) => ({ name: GATEWAY_PROPERTY, detail: ` (on '${elementId}')` })),
  ].filter(({ name }) => !ignored.some((one) => `${name}.`.startsWith(`${one}.`)));
  if (unsupported.length === 0) return;
  throw new NonRetryable(
    `Expected only settings that @millrace/agent supports, but '${job.elementId}' has: ` +
      `${unsupported.map(({ name, detail }) => name + detail).join(', ')}. ` +
      'Remove them from the diagram, or name them in the option `ignore` of camundaAgent to run without them',
  );
}
