/**
 * Handles one job of an AI agent. The agent is a BPMN ad-hoc sub-process whose elements are the model's tools, and the broker creates a job
 * for it at the start and after tools have ended. The job collects their results, calls the model at most once, and ends with one command
 * that both stores the reply and starts its tools. A crash can therefore repeat a model call, but never start a tool twice.
 *
 * The "window" is the part of the conversation that is sent to the model.
 */
import { backoffMs, type Job, NonRetryable, type Outcome, outcome, type Timing } from '@millrace/worker';
import type { LanguageModel } from 'ai';
import { type AgentContext, type Message, openConversation, textOf, withMessages } from './conversation.ts';
import { asText, shortened } from './json.ts';
import { type Limits, reachedLimit } from './limits.ts';
import { callModel, type JsonAnswer, type ModelSettings, type Reply } from './model-call.ts';
import { readProviderError } from './provider-errors.ts';
import { counted, type Decision, decide } from './reply.ts';
import { contextVariables, loadContext } from './stored-context.ts';
import type { OnText } from './streamed-reply.ts';
import { type Collected, readCollected, takeResults } from './tool-results.ts';
import { type AdHocElement, type Tool, toolsOf } from './tools.ts';
import { sentOf, storable, tokensOf } from './window.ts';

/** How many consecutive rate-limit errors use up no retry of the job. Their waits add up to about a day, which outlasts a daily quota. */
const RATE_LIMITS_MAX = 2_000;
/** Waits after rate limits, in milliseconds. */
const RATE_LIMIT_BACKOFF = { baseMs: 2_000, factor: 2, ceilingMs: 60_000 } as const;
/** Characters of a refusal in the message of a failure. The transcript has all. */
const REFUSAL_LENGTH_MAX = 500;

/** The agent's configuration, from options in code or from the settings of a diagram. */
export interface Plan {
  readonly model: LanguageModel;
  readonly settings: ModelSettings;
  /** Called for the first job only. */
  opening(): { readonly instructions: string; readonly prompt: string };
  readonly limits: Limits;
  readonly window: number;
  readonly windowTokens: number;
  readonly modelTimeoutMs: number;
  readonly json: JsonAnswer | undefined;
  readonly eventsInterrupt: boolean;
  /** Wait after a failed model call, in milliseconds; undefined: the task's policy. */
  readonly backoff: number | undefined;
  readonly timing: Timing;
  readonly onText?: OnText | undefined;
  /** The variable `agent` for an answer. */
  response(answer: Extract<Decision, { readonly kind: 'answer' }>): object;
}

/** The elements that the job's sub-process offers. Throws `NonRetryable` for the job of another element. */
export function elementsOf({ kind, elementId, variables }: Job): readonly AdHocElement[] {
  const elements = variables['adHocSubProcessElements'];
  if (kind !== 'adHocSubProcess')
    throw new NonRetryable(`Expected the agent '${elementId}' to be an ad-hoc sub-process, but it is another element`);
  if (Array.isArray(elements)) return elements as AdHocElement[];
  throw new NonRetryable("Expected the variable 'adHocSubProcessElements', but the job has none. Leave out the task's option `fetch`");
}

/** Does the work of one job. `signal` aborts the model call. */
export async function step(job: Job, signal: AbortSignal, plan: Plan): Promise<Outcome> {
  const { elementInstanceKey, variables } = job;
  const tools = toolsOf(elementsOf(job));
  const collected = readCollected(variables['toolCallResults'], job.elementId);
  const stored = loadContext(job);
  const begun =
    stored?.elementInstanceKey === elementInstanceKey
      ? stored
      : openConversation(stored, { elementInstanceKey, nowMs: plan.timing.now(), ...plan.opening() });
  const { context, left } = takeResults(begun, collected, plan.eventsInterrupt);
  if (context.state === 'WAITING_FOR_TOOL_CALL_RESULTS') return outcome.complete(stateOf(job, context, left), { type: 'adHocSubProcess' });

  const limit = reachedLimit(context, plan.limits, plan.timing.now());
  if (limit === undefined) return askModel(job, signal, plan, { context, tools });
  // A BPMN error stores nothing in the sub-process, so the last results are stored first.
  if (context !== stored) return again(job, context, limit.message);
  return outcome.error(limit.code, limit.message, { agent: { error: limit, metrics: context.metrics } });
}

interface Turn {
  readonly context: AgentContext;
  readonly tools: ReadonlyMap<string, Tool>;
}

async function askModel(job: Job, signal: AbortSignal, plan: Plan, { context, tools }: Turn): Promise<Outcome> {
  const { model, settings, json, limits, timing, modelTimeoutMs, onText } = plan;
  const leftMs = context.startedAtMs + limits.durationMs - timing.now();
  const timeout = new AbortController();
  const cancelTimer = timing.after(Math.min(leftMs, modelTimeoutMs), () => timeout.abort());
  const messages = windowFor(context, plan);
  let reply: Reply;
  try {
    reply = await callModel({ model, settings, messages, tools, json, onText, signal: AbortSignal.any([signal, timeout.signal]) });
  } catch (error) {
    signal.throwIfAborted();
    if (onText && error instanceof NonRetryable) throw error;
    if (!timeout.signal.aborted) return afterError(job, plan, context, error, leftMs);
    if (leftMs <= modelTimeoutMs) return again(job, context, 'The time of the agent ended during a model call');
    return failure(
      job,
      context,
      `Expected a reply of the model within ${modelTimeoutMs} ms, but got none. Raise modelTimeout`,
      plan.backoff,
    );
  } finally {
    cancelTimer();
  }
  const spent = counted(context, reply);
  const { kind } = reply.ending;
  if (kind === 'refused' || kind === 'broken') return afterFailedReply(job, plan, spent, reply);
  const next = kind === 'window-full' ? (withSmallerWindow(spent, plan) ?? spent) : spent;
  return outcomeOf(job, plan, decide(next, reply, { tools, json, toolCallsMax: limits.toolCalls }));
}

function windowFor({ conversation, windowTokens = Infinity }: AgentContext, plan: Plan): readonly Message[] {
  return sentOf(conversation.messages, plan.window, Math.min(plan.windowTokens, windowTokens));
}

/** Halves the window. Returns undefined if the window cannot get any smaller. */
function withSmallerWindow(context: AgentContext, plan: Plan): AgentContext | undefined {
  const tokens = tokensOf(windowFor(context, plan));
  const next = { ...context, windowTokens: Math.ceil(tokens / 2) };
  return tokensOf(windowFor(next, plan)) < tokens ? next : undefined;
}

function afterError(job: Job, plan: Plan, context: AgentContext, error: unknown, leftMs: number): Outcome {
  const { kind, askedMs, message: cause } = readProviderError(error, plan.timing.now());
  const message = `The model call failed: ${cause}`;
  const { rateLimits = 0 } = context;
  if (kind === 'rate-limit' && rateLimits < RATE_LIMITS_MAX) {
    const waitMs = Math.max(
      askedMs ?? plan.backoff ?? 0,
      backoffMs(rateLimits, () => plan.timing.random(), RATE_LIMIT_BACKOFF),
    );
    return again(job, { ...context, rateLimits: rateLimits + 1 }, message, Math.ceil(Math.max(0, Math.min(waitMs, leftMs))));
  }
  if (kind === 'too-long') {
    const smaller = withSmallerWindow(context, plan);
    if (smaller !== undefined) return again(job, smaller, `The window is shortened. ${message}`);
    // Reset the reduced window size: whatever resolves the incident may leave room for the full window.
    const { windowTokens: _, ...unlimited } = context;
    const remedy = 'The window cannot be shorter. Shorten instructions, prompt or tools, lower maxOutputTokens, or use a larger model';
    return incident(job, unlimited, `${message}. ${remedy}`);
  }
  return kind === 'final' || kind === 'thinking'
    ? incident(job, context, message)
    : failure(job, context, message, askedMs ?? plan.backoff);
}

/** Keeps the reply for people to read. A refusal is not retried, because the same request would get the same. */
function afterFailedReply(job: Job, plan: Plan, spent: AgentContext, { message, ending }: Reply): Outcome {
  const context = withMessages(spent, { ...message, toolCalls: [], failure: ending.reason });
  const text = asText(shortened(textOf(message.content), REFUSAL_LENGTH_MAX));
  const cause = `Expected a reply of the model, but the provider ended it with the reason '${ending.reason}'${text && `: "${text}"`}`;
  if (ending.kind === 'broken') return failure(job, context, cause, plan.backoff);
  return incident(job, context, `${cause}. No tool ran. Resolve the incident to ask again, for example with another model`);
}

function outcomeOf(job: Job, plan: Plan, decision: Decision): Outcome {
  if (decision.kind === 'again') return again(job, decision.context, `The reply goes back to the model: ${decision.reason}`);
  const { cancelsTools = false, ...context } = storable(decision.context);
  const result = { type: 'adHocSubProcess', cancelRemainingInstances: cancelsTools } as const;
  if (decision.kind === 'tools') return outcome.complete(stateOf(job, context), { ...result, activateElements: decision.activations });
  const agent = plan.response({ ...decision, context });
  return outcome.complete({ ...stateOf(job, context), agent }, { ...result, completionConditionFulfilled: true });
}

/**
 * The variables to store. Overwriting `toolCallResults` loses nothing: if a tool's result arrives meanwhile, the broker replaces the job
 * and rejects this outcome.
 */
function stateOf(job: Job, context: AgentContext, left: readonly Collected[] = []): object {
  return { ...contextVariables(job, context), toolCallResults: left };
}

/**
 * Stores the conversation and has the job delivered again. Completing a job without starting a tool would create no further job, so this
 * fails the job without using a retry. The loop ends at the limit on model calls, at `RATE_LIMITS_MAX`, or at the smallest window.
 */
function again(job: Job, context: AgentContext, reason: string, backoff = 0): Outcome {
  return outcome.fail(reason, { retries: Math.max(1, job.retries), backoff, variables: stateOf(job, context) });
}

/** A failure that costs a retry. */
function failure(job: Job, context: AgentContext, message: string, backoff: number | undefined): Outcome {
  return outcome.fail(message, { variables: stateOf(job, context), ...(backoff !== undefined && { backoff }) });
}

function incident(job: Job, context: AgentContext, message: string): Outcome {
  return outcome.fail(message, { variables: stateOf(job, context), retries: 0 });
}
