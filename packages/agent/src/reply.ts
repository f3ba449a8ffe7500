/** What follows from a reply of the model: tools start, the agent has its answer, or the model must try again. */
import { type AgentContext, type ToolCall, type ToolResult, textContent, textOf, withMessages } from './conversation.ts';
import { jsonIn, violationsOf } from './json.ts';
import type { JsonAnswer, Reply } from './model-call.ts';
import { callsOf } from './tool-results.ts';
import { type Activation, checkCall, type Tool } from './tools.ts';

export type Decision = { readonly context: AgentContext } & (
  | { readonly kind: 'tools'; readonly activations: readonly Activation[] }
  | { readonly kind: 'answer'; readonly text: string; readonly json: unknown }
  | { readonly kind: 'again'; readonly reason: string }
);

export interface Rules {
  readonly tools: ReadonlyMap<string, Tool>;
  readonly toolCallsMax: number;
  readonly json: JsonAnswer | undefined;
}

/** Counts a reply in the metrics. */
export function counted({ rateLimits: _, ...context }: AgentContext, { message, model }: Reply): AgentContext {
  const { modelCalls, toolCalls, tokenUsage } = context.metrics;
  const metrics = {
    modelCalls: modelCalls + 1,
    toolCalls: toolCalls + message.toolCalls.length,
    tokenUsage: {
      inputTokenCount: tokenUsage.inputTokenCount + message.tokenUsage.inputTokenCount,
      outputTokenCount: tokenUsage.outputTokenCount + message.tokenUsage.outputTokenCount,
    },
  };
  return { ...context, model, metrics };
}

/** Adds a complete or cut-off reply to the conversation, and decides what happens next. `counted` has already added it to the metrics. */
export function decide(before: AgentContext, { message, ending }: Reply, rules: Rules): Decision {
  const calls = withUniqueIds(before, message.toolCalls);
  const context = withMessages(before, { ...message, toolCalls: calls });
  const isCutOff = ending.kind !== 'whole';
  // No call of a cut-off reply runs: truncated arguments can still be valid, and a complete call can depend on a missing one.
  const cutOff = `The tool did not run, because your reply was cut off (${ending.reason}). Call it again, with fewer or shorter calls.`;
  if (calls.length > 0) return startTools(context, calls, rules, isCutOff ? cutOff : undefined);
  const text = textOf(message.content);
  const json = rules.json === undefined ? undefined : jsonIn(text);
  const reason = isCutOff ? 'Your answer was cut off. Answer more briefly.' : faultOfAnswer(text, json, rules.json);
  if (reason === undefined) return { kind: 'answer', context: { ...context, state: 'READY' }, text, json };
  return { kind: 'again', reason, context: withMessages(context, { role: 'user', origin: 'correction', content: textContent(reason) }) };
}

/** Results find their call by its id, and some servers give every call the same one. */
function withUniqueIds({ conversation, metrics }: AgentContext, calls: readonly ToolCall[]): readonly ToolCall[] {
  const used = new Set(['', ...conversation.messages.flatMap((message) => callsOf(message).map(({ id }) => id))]);
  return calls.map((call, index) => {
    const id = used.has(call.id) ? `${call.id}_${metrics.modelCalls}_${index}` : call.id;
    used.add(id);
    return { ...call, id };
  });
}

function startTools(
  context: AgentContext,
  calls: readonly ToolCall[],
  { tools, toolCallsMax }: Rules,
  refusal: string | undefined,
): Decision {
  const activations: Activation[] = [];
  const results: ToolResult[] = [];
  for (const call of calls) {
    const isOver = context.metrics.toolCalls > toolCallsMax;
    const checked = isOver ? `The tool did not run, because the limit is ${toolCallsMax} tool calls.` : (refusal ?? checkCall(tools, call));
    if (typeof checked === 'string') results.push({ id: call.id, name: call.name, content: checked, isError: true });
    else activations.push(checked);
  }
  const next = withMessages(context, { role: 'tool_call_result', results });
  if (activations.length === 0) return { kind: 'again', context: next, reason: String(results[0]?.content) };
  return { kind: 'tools', activations, context: { ...next, state: 'WAITING_FOR_TOOL_CALL_RESULTS' } };
}

function faultOfAnswer(text: string, json: unknown, format: JsonAnswer | undefined): string | undefined {
  if (text.trim() === '') return 'Your answer was empty. Answer in words, or call a tool.';
  if (format === undefined) return undefined;
  if (json === undefined) return 'Your answer is not JSON. Answer with only the JSON.';
  const wrong = format.schema === undefined ? undefined : violationsOf(format.schema, json);
  return wrong === undefined ? undefined : `Your answer does not match the schema. ${wrong} Answer with only the corrected JSON.`;
}
