/** The budget of an AI agent's conversation. An exhausted budget throws a BPMN error, so the diagram decides what happens then. */
import { type Duration, parseDuration } from '@millrace/client';
import { checkNames, type NamesOf } from '@millrace/client/internal';
import type { AgentContext } from './conversation.ts';

/** What one conversation may use. A continued conversation keeps its counts; its time begins anew. */
export interface AgentLimits {
  /** Replies of the model, including those that were sent back to it; default 10. */
  readonly modelCalls?: number;
  /** Tool calls that the model asks for, including refused ones; default 100. If a reply exceeds the limit, none of its calls runs. */
  readonly toolCalls?: number;
  /** Input and output tokens together; default 1,000,000. It is checked before each model call, so the last one may exceed it. */
  readonly tokens?: number;
  /**
   * Time since the first job, including waits for tools and people; default none. It aborts a model call, but takes effect only after
   * running tools have ended: a timer boundary event interrupts those.
   */
  readonly duration?: Duration;
}

/** The code of the BPMN error for each limit. */
export const limitErrorCodes = {
  modelCalls: 'MAXIMUM_NUMBER_OF_MODEL_CALLS_REACHED',
  toolCalls: 'MAXIMUM_NUMBER_OF_TOOL_CALLS_REACHED',
  tokens: 'MAXIMUM_NUMBER_OF_TOKENS_REACHED',
  duration: 'MAXIMUM_DURATION_REACHED',
} as const;

export interface Limits {
  readonly modelCalls: number;
  readonly toolCalls: number;
  readonly tokens: number;
  readonly durationMs: number;
}

const names: NamesOf<AgentLimits> = { modelCalls: true, toolCalls: true, tokens: true, duration: true };

/** Fills in the defaults. Throws for an unknown name or a value that is no limit. */
export function readLimits(limits: AgentLimits = {}): Limits {
  // A promise, as from an async function, has no own properties, and would silently get all the defaults.
  if (typeof limits !== 'object' || limits === null || limits instanceof Promise)
    throw new TypeError(
      `Expected limits such as { modelCalls: 5 }, but got ${limits instanceof Promise ? 'a Promise' : JSON.stringify(limits)}`,
    );
  checkNames('limits of the agent', limits, names);
  return {
    modelCalls: positive('limits.modelCalls', limits.modelCalls ?? 10),
    toolCalls: positive('limits.toolCalls', limits.toolCalls ?? 100),
    tokens: positive('limits.tokens', limits.tokens ?? 1_000_000),
    durationMs: limits.duration === undefined ? Infinity : positive('limits.duration', parseDuration(limits.duration)),
  };
}

/** Throws a `RangeError` for anything but a whole number from 1. */
export function positive(name: string, value: unknown): number {
  if (typeof value === 'number' && Number.isInteger(value) && value >= 1) return value;
  throw new RangeError(`Expected ${name} to be a whole number of 1 or more, but got ${typeof value} ${String(value)}`);
}

/** The limit that forbids another model call; undefined if none does. */
export function reachedLimit(
  { metrics, startedAtMs }: AgentContext,
  limits: Limits,
  nowMs: number,
): { readonly code: string; readonly message: string } | undefined {
  const tokens = metrics.tokenUsage.inputTokenCount + metrics.tokenUsage.outputTokenCount;
  const reached = (name: keyof AgentLimits, limit: number, used: number, unit: string, remark = '') => ({
    code: limitErrorCodes[name],
    message: `Expected the agent to answer within ${limit} ${unit}, but it has no answer after ${Math.round(used)} ${unit}${remark}`,
  });
  if (metrics.toolCalls > limits.toolCalls)
    return reached('toolCalls', limits.toolCalls, metrics.toolCalls, 'tool calls', '. Calls that were refused and did not run count too');
  if (metrics.modelCalls >= limits.modelCalls) return reached('modelCalls', limits.modelCalls, metrics.modelCalls, 'model calls');
  if (tokens >= limits.tokens) return reached('tokens', limits.tokens, tokens, 'tokens');
  if (nowMs - startedAtMs >= limits.durationMs) return reached('duration', limits.durationMs, nowMs - startedAtMs, 'ms');
  return undefined;
}
