/**
 * The state of an agent, which is the variable `agentContext` of its sub-process. Messages and metrics have the names that Camunda's
 * agents use, because expressions in diagrams read them.
 */
import { NonRetryable } from '@millrace/worker';

/** Data of a provider that it wants back in later calls, such as the signature of a model's reasoning. */
export type ProviderData = Readonly<Record<string, Readonly<Record<string, unknown>>>>;

/** A part of a message. */
export interface Content {
  readonly type: 'text' | 'reasoning';
  readonly text: string;
  readonly providerData?: ProviderData;
}

/** A model's request to run a tool. */
export interface ToolCall {
  /** Unique in its conversation. */
  readonly id: string;
  readonly name: string;
  /** As the model sent them: a string if they were not JSON. */
  readonly arguments: unknown;
  readonly providerData?: ProviderData;
}

/** What the model is told about a tool call. */
export interface ToolResult {
  readonly id: string;
  readonly name: string;
  readonly content: unknown;
  /** The call was refused or interrupted, and `content` says why. */
  readonly isError?: true;
}

/** Tokens as the provider reported them. */
export interface TokenUsage {
  readonly inputTokenCount: number;
  readonly outputTokenCount: number;
}

/** A reply of the model. */
export interface AssistantMessage {
  readonly role: 'assistant';
  readonly content: readonly Content[];
  readonly toolCalls?: readonly ToolCall[];
  readonly tokenUsage?: TokenUsage;
  /** Why the provider refused this reply or broke it off. None of its calls ran, and the model is not sent it again. */
  readonly failure?: string;
  /** Identifies what the model was sent, if the reply has reasoning that is signed for that. */
  readonly requestDigest?: string;
}

/** One entry of a transcript. `origin` marks messages in the user's role that are not the prompt. */
export type Message =
  | { readonly role: 'system'; readonly content: readonly Content[] }
  | { readonly role: 'user'; readonly content: readonly Content[]; readonly origin?: 'event' | 'correction' }
  | AssistantMessage
  | { readonly role: 'tool_call_result'; readonly results: readonly ToolResult[] };

/** What a conversation has used so far. */
export interface AgentMetrics {
  readonly modelCalls: number;
  /** Calls that the model asked for, including refused ones. */
  readonly toolCalls: number;
  readonly tokenUsage: TokenUsage;
}

/** The variable `agentContext`: all that an agent remembers between two jobs. */
export interface AgentContext {
  /**
   * The sub-process instance that owns this context. An agent nested in a tool also sees the outer agent's variable, and must ignore it.
   */
  readonly elementInstanceKey: string;
  /** `READY`: the model has answered. */
  readonly state: 'WAITING_FOR_MODEL' | 'WAITING_FOR_TOOL_CALL_RESULTS' | 'READY';
  /** Milliseconds since 1970, by the worker's clock. */
  readonly startedAtMs: number;
  /** The model that replied last. */
  readonly model?: string;
  /** Tools were interrupted by an event, and the broker has yet to end them. */
  readonly cancelsTools?: boolean;
  /**
   * The reduced limit, in estimated tokens, on the recent messages that the model is sent. Set once the provider finds a request too long.
   */
  readonly windowTokens?: number;
  /** How many rate-limit errors the pending model call has received so far. */
  readonly rateLimits?: number;
  readonly metrics: AgentMetrics;
  readonly conversation: {
    readonly messages: readonly Message[];
    /** Old messages that were removed to keep the variable small. */
    readonly removedMessages?: number;
    /**
     * Set while a long conversation runs, never in an answer. The transcript is then the variables `agentContext1` to
     * `agentContext<count>`, followed by `messages` without the first `repeated`, which are copies of instructions and prompt.
     */
    readonly parts?: { readonly count: number; readonly repeated: number };
  };
}

export function textContent(text: string): readonly Content[] {
  return [{ type: 'text', text }];
}

export function textOf(content: readonly Content[]): string {
  return content.map((part) => (part.type === 'text' ? part.text : '')).join('');
}

export function withMessages(context: AgentContext, ...added: readonly Message[]): AgentContext {
  return { ...context, conversation: { ...context.conversation, messages: [...context.conversation.messages, ...added] } };
}

export function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Reads the variable. Undefined: there is none. Throws `NonRetryable` for a value that no agent wrote. */
export function readContext(value: unknown): AgentContext | undefined {
  if (value === undefined || value === null || value === '') return undefined;
  const { conversation, metrics } = isObject(value) ? value : ({} as Readonly<Record<string, unknown>>);
  if (isObject(conversation) && Array.isArray(conversation['messages']) && isObject(metrics) && isObject(metrics['tokenUsage']))
    return value as AgentContext;
  throw new NonRetryable(
    "Expected the variable 'agentContext' to be empty or the context of an earlier answer, but it has no messages or no metrics. " +
      'Map null or agent.context to it in the inputs of the sub-process',
  );
}

/** How a conversation begins. */
export interface Opening {
  readonly elementInstanceKey: string;
  readonly nowMs: number;
  readonly instructions: string;
  readonly prompt: string;
}

/** Begins a conversation, or continues an earlier one that has ended with an answer. */
export function openConversation(earlier: AgentContext | undefined, opening: Opening): AgentContext {
  const { elementInstanceKey, nowMs, instructions, prompt } = opening;
  const continued = earlier?.state === 'READY' ? earlier : undefined;
  const messages: readonly Message[] = [
    ...(instructions === '' ? [] : [{ role: 'system', content: textContent(instructions) } as const]),
    ...(continued?.conversation.messages.filter(({ role }) => role !== 'system') ?? []),
    { role: 'user', content: textContent(prompt) },
  ];
  return {
    elementInstanceKey,
    state: 'WAITING_FOR_MODEL',
    startedAtMs: nowMs,
    metrics: { modelCalls: 0, toolCalls: 0, tokenUsage: { inputTokenCount: 0, outputTokenCount: 0 }, ...continued?.metrics },
    conversation: { ...continued?.conversation, messages },
  };
}
