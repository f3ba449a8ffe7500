/**
 * Makes the job handler of an AI agent whose settings are given in code. An agent is a BPMN ad-hoc sub-process: a language model chooses
 * which of its elements run, as tools. This file checks the options, and `step.ts` does the work of each job.
 */
import { type Duration, parseDuration } from '@millrace/client';
import { checkNames, type NamesOf } from '@millrace/client/internal';
import {
  type Emits,
  type Job,
  type JobContext,
  NonRetryable,
  type Outcome,
  realTiming,
  type Timing,
  type Variables,
} from '@millrace/worker';
import type { LanguageModel } from 'ai';
import type { AgentContext, AgentMetrics } from './conversation.ts';
import type { JsonSchema } from './json.ts';
import { type AgentLimits, positive, readLimits } from './limits.ts';
import { type ModelSettings, requireSdk } from './model-call.ts';
import { type Plan, step } from './step.ts';

/** A value, or a function that finds it for a job. */
export type PerJob<T, V = Variables> = T | ((job: Job<V>) => T);

/** A handler for `worker().task(type, handler)`. */
export type AgentHandler<V = Variables> = (job: Job<V>, ctx: JobContext) => Promise<Outcome>;

/** How an agent works. Its tools are the elements of its sub-process. */
export interface AgentOptions<V = Variables> {
  /** A model of any provider for the AI SDK 6 or 7. */
  readonly model: PerJob<LanguageModel, V>;
  /** The system prompt; default none. It is read once, when the conversation begins. */
  readonly instructions?: PerJob<string, V>;
  /** The user's message; default the variable `prompt`. It is read once, when the conversation begins. */
  readonly prompt?: PerJob<string, V>;
  readonly limits?: PerJob<AgentLimits, V>;
  /** Latest messages that the model is sent besides instructions and prompt; default 20. */
  readonly window?: number;
  /**
   * Most tokens of those messages, estimated at 3 bytes each; default no limit. Older messages are left out first, then the latest
   * results are cut off. If the provider finds a request too long, the conversation lowers this by itself.
   */
  readonly windowTokens?: number;
  /** The answer must be JSON that matches this schema. Another answer goes back to the model. */
  readonly answerSchema?: JsonSchema;
  /** Whether the result of an event sub-process waits for running tools or cancels them; default `wait`. */
  readonly onEvent?: 'wait' | 'interrupt';
  /** Longest time for one model call, after which the job fails and is retried; default '5m'. */
  readonly modelTimeout?: Duration;
  readonly settings?: ModelSettings;
  /** Emits the model's text as it comes, as the output `token` with `text`, for `client.runs.events`; default false. */
  readonly stream?: boolean;
  /** The clock, for tests. */
  readonly timing?: Timing;
}

/** The variable `agent`, local to the sub-process when it completes. An output mapping passes it on. */
export interface AgentResponse {
  readonly responseText: string;
  /** The answer as a value, if there is an `answerSchema`. */
  readonly responseJson?: unknown;
  readonly metrics: AgentMetrics;
  /** Map it to `agentContext` in the inputs of an agent to continue the conversation. */
  readonly context: AgentContext;
}

export const defaults = { window: 20, modelTimeout: '5m' } as const;

const optionNames: NamesOf<AgentOptions> = {
  model: true,
  instructions: true,
  prompt: true,
  limits: true,
  window: true,
  windowTokens: true,
  answerSchema: true,
  onEvent: true,
  modelTimeout: true,
  settings: true,
  stream: true,
  timing: true,
};

/**
 * Makes the handler for the job of an ad-hoc sub-process. Throws for invalid options.
 *
 * @example
 * worker().task('support-agent', agent({ model, instructions: 'You answer the customers of a shop.' })).run();
 */
export function agent<V = Variables>(options: AgentOptions<V>): AgentHandler<V> {
  checkNames('options of the agent', options, optionNames);
  const { model, instructions = '', prompt, limits = {}, answerSchema, onEvent = 'wait' } = options;
  requireModel(model);
  if (typeof limits !== 'function') readLimits(limits);
  if (onEvent !== 'wait' && onEvent !== 'interrupt')
    throw new RangeError(`Expected onEvent to be 'wait' or 'interrupt', but got ${JSON.stringify(onEvent)}`);
  if (answerSchema !== undefined && Object.getPrototypeOf(answerSchema)?.constructor?.name !== 'Object')
    throw new TypeError('Expected answerSchema to be a plain JSON Schema, but it is not. Convert a Zod schema with z.toJSONSchema');
  const fixed = {
    settings: options.settings ?? {},
    window: positive('window', options.window ?? defaults.window),
    windowTokens: options.windowTokens === undefined ? Infinity : positive('windowTokens', options.windowTokens),
    modelTimeoutMs: positive('modelTimeout', parseDuration(options.modelTimeout ?? defaults.modelTimeout)),
    json: answerSchema && { schema: answerSchema },
    eventsInterrupt: onEvent === 'interrupt',
    backoff: undefined,
    timing: options.timing ?? realTiming,
    response: ({ text, json, context }): AgentResponse => ({ responseText: text, responseJson: json, metrics: context.metrics, context }),
  } satisfies Partial<Plan>;
  return async (job, ctx) => {
    const of = <T>(value: PerJob<T, V>): T => (typeof value === 'function' ? (value as (job: Job<V>) => T)(job) : value);
    const opening = () => ({
      instructions: of(instructions),
      prompt: requirePrompt(prompt === undefined ? (job as Job).variables['prompt'] : of(prompt), "the option or the variable 'prompt'"),
    });
    const onText = options.stream ? (text: string) => (ctx as JobContext & Emits).emit('token', { text }) : undefined;
    return await step(job as Job, ctx.signal, { ...fixed, ...checkedForJob(of(model), of(limits)), opening, onText });
  };
}

/** Checks what the functions among the options have returned. Throws `NonRetryable`, because a retry would get the same. */
function checkedForJob(model: LanguageModel, limits: AgentLimits): Pick<Plan, 'model' | 'limits'> {
  try {
    requireModel(model);
    return { model, limits: readLimits(limits) };
  } catch (error) {
    throw new NonRetryable(`The agent's function for ${model ? 'limits' : 'model'} returned an invalid value. ${(error as Error).message}`);
  }
}

export function requireModel(model: unknown): void {
  requireSdk();
  if (!model) throw new TypeError("Expected the option model, such as openai('gpt-5') or scriptedModel([...]), but got none");
}

export function requirePrompt(prompt: unknown, source: string): string {
  if (typeof prompt === 'string' && prompt.trim() !== '') return prompt;
  throw new NonRetryable(`Expected a text for the model in ${source}, but it is ${prompt ? 'no text' : 'empty'}`);
}
