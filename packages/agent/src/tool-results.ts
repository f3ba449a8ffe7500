/**
 * Moves the results of an agent's tools and event sub-processes into its conversation. The ad-hoc sub-process collects them in the variable
 * `toolCallResults`.
 */
import { NonRetryable } from '@millrace/worker';
import { type AgentContext, isObject, type Message, type ToolCall, type ToolResult, textContent } from './conversation.ts';
import { asText, shortened } from './json.ts';

/** Characters of a result or an event that are kept. */
const RESULT_LENGTH_MAX = 100_000;

const INTERRUPTED = 'An event interrupted the tool. It is not known whether it had an effect.';

/** An item of the output collection. */
export interface Collected {
  readonly id: unknown;
  readonly content: unknown;
}

/** Reads the output collection. Throws `NonRetryable` if the diagram does not collect results with their ids. */
export function readCollected(value: unknown, elementId: string): readonly Collected[] {
  if (Array.isArray(value) && value.every((item) => isObject(item) && 'id' in item && 'content' in item)) return value as Collected[];
  throw new NonRetryable(
    `Expected '${elementId}' to collect the results of its tools with their ids, but it does not. Give it ` +
      '<zeebe:adHoc outputCollection="toolCallResults" outputElement="={id: toolCall._meta.id, content: toolCallResult}" />',
  );
}

/** The conversation with the results so far. `left` has the results of events, which are held back until all running tools have ended. */
export interface Taken {
  readonly context: AgentContext;
  readonly left: readonly Collected[];
}

/** Results are kept in the order of their calls, so the transcript does not depend on which tool was faster. */
export function takeResults(context: AgentContext, collected: readonly Collected[], interrupts: boolean): Taken {
  const { messages } = context.conversation;
  const ids = new Set<unknown>(messages.flatMap((message) => callsOf(message).map(({ id }) => id)));
  const events = collected.filter(({ id, content }) => !ids.has(id) && content !== null && content !== '');
  const told = events.map(
    ({ content }): Message => ({ role: 'user', origin: 'event', content: textContent(asText(shortened(content, RESULT_LENGTH_MAX))) }),
  );
  const withAll = (all: readonly Message[]) => ({ ...context, conversation: { ...context.conversation, messages: all } });
  const last = messages.at(-1);
  if (context.state !== 'WAITING_FOR_TOOL_CALL_RESULTS' || last?.role !== 'tool_call_result')
    return { context: told.length === 0 ? context : withAll([...messages, ...told]), left: [] };

  const calls = callsOf(messages.at(-2));
  const known = calls.map(({ id, name }): ToolResult | undefined => {
    const item = collected.find((one) => one.id === id);
    return last.results.find((one) => one.id === id) ?? (item && { id, name, content: shortened(item.content, RESULT_LENGTH_MAX) });
  });
  const before = messages.slice(0, -1);
  const isOpen = known.includes(undefined);
  if (isOpen && !(interrupts && events.length > 0))
    return { context: withAll([...before, { ...last, results: known.filter((one) => one !== undefined) }]), left: events };
  const results = calls.map(({ id, name }, index): ToolResult => known[index] ?? { id, name, content: INTERRUPTED, isError: true });
  const next = withAll([...before, { ...last, results }, ...told]);
  return { context: { ...next, state: 'WAITING_FOR_MODEL', ...(isOpen && { cancelsTools: true }) }, left: [] };
}

export function callsOf(message: Message | undefined): readonly ToolCall[] {
  return message?.role === 'assistant' ? (message.toolCalls ?? []) : [];
}
