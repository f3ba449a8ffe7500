/** Makes one call of a language model through the AI SDK. The SDK neither runs tools nor retries: the broker does both, durably. */

import * as sdk from 'ai';
import {
  type CallSettings,
  generateText,
  jsonSchema,
  type LanguageModel,
  type LanguageModelMiddleware,
  Output,
  type ProviderMetadata,
  wrapLanguageModel,
} from 'ai';
import { type AssistantMessage, type Content, isObject, type Message, type TokenUsage, type ToolCall, textOf } from './conversation.ts';
import { type Ending, endingOf, type RawReply } from './ending.ts';
import { withoutFetchTimeouts } from './fetch-timeouts.ts';
import { asText, type JsonSchema, jsonIn } from './json.ts';
import { isSigned, renderMessages, type SentReasoning } from './model-messages.ts';
import { withProviderDefaults } from './provider-defaults.ts';
import { readProviderError } from './provider-errors.ts';
import { type OnText, streamedReply } from './streamed-reply.ts';
import { usageOf } from './token-usage.ts';
import type { Tool } from './tools.ts';

/** Settings that the AI SDK passes to the provider, such as `temperature`, `maxOutputTokens` and `providerOptions`. */
export type ModelSettings = Omit<CallSettings, 'abortSignal' | 'maxRetries' | 'timeout'> & { readonly providerOptions?: ProviderMetadata };

/** The JSON that an answer must be. Without a schema it is any JSON. */
export interface JsonAnswer {
  readonly schema?: JsonSchema;
  readonly name?: string;
}

export interface ModelRequest {
  readonly model: LanguageModel;
  readonly settings: ModelSettings;
  readonly messages: readonly Message[];
  readonly tools: ReadonlyMap<string, Tool>;
  readonly json: JsonAnswer | undefined;
  readonly signal: AbortSignal;
  /** With it, the model is asked for a stream. */
  readonly onText?: OnText | undefined;
}

export interface Reply {
  readonly message: AssistantMessage & { readonly toolCalls: readonly ToolCall[]; readonly tokenUsage: TokenUsage };
  readonly ending: Ending;
  readonly model: string;
}

/**
 * Throws if the AI SDK is too old. Millrace can be installed beside any version of it, for projects without agents, so the check happens
 * here. The SDK does not export its version, so this looks for a class that version 6 added.
 */
export function requireSdk(): void {
  if (!('ToolLoopAgent' in sdk)) throw new TypeError("Expected version 6 or 7 of the package 'ai', but it is older. Install ai@6 or ai@7");
}

/** Rejects with the provider's error. */
export async function callModel(request: ModelRequest): Promise<Reply> {
  // With a thinking budget, Claude requires the reasoning of its last reply in the request, so all reasoning is sent back.
  const { anthropic, bedrock } = request.settings.providerOptions ?? {};
  const hasBudget = [anthropic?.['thinking'], bedrock?.['reasoningConfig']].some((one) => isObject(one) && one['type'] === 'enabled');
  return await withoutFetchTimeouts(() =>
    generate(request, hasBudget ? 'all' : 'valid').catch((error: unknown) => {
      // An AI gateway can change the request or the signatures of the reasoning. If Claude rejects them, retry without any reasoning.
      if (readProviderError(error, 0).kind === 'thinking') return generate(request, 'none');
      throw error;
    }),
  );
}

async function generate(
  { model, settings, messages, tools, json, signal, onText }: ModelRequest,
  reasoning: SentReasoning,
): Promise<Reply> {
  const system = messages.flatMap((message) => (message.role === 'system' ? [textOf(message.content)] : []));
  if (json !== undefined) system.push(formatInstruction(json));
  // Many servers cannot call tools while they enforce a format. So it is enforced only after the model has tried to answer.
  const last = messages.at(-1);
  const enforces = json !== undefined && (tools.size === 0 || (last?.role === 'user' && last.origin === 'correction'));
  const described = [...tools].map(([name, { description, schema }]) => [name, { description, inputSchema: jsonSchema(schema as object) }]);
  const preamble = [system, [...tools].map(([name, { description, schema }]) => [name, description, schema])];
  const rendered = renderMessages(preamble, messages, reasoning);
  const replies: RawReply[] = [];
  const result = await generateText({
    ...settings,
    model,
    ...(system.length > 0 && { system: system.join('\n\n') }),
    messages: rendered.messages,
    tools: Object.fromEntries(described),
    // The SDK's own parser would throw for a wrong answer, and the reply and its tokens would be lost.
    ...(enforces && { toolChoice: 'none', output: { ...Output.text(), responseFormat: Promise.resolve({ type: 'json', ...json }) } }),
    prepareStep: (step) => ({ model: wrapLanguageModel({ model: step.model as Wrappable, middleware: keeping(replies, onText) }) }),
    maxRetries: 0,
    abortSignal: signal,
  });
  const raw = replies[0] as RawReply;
  const content: Content[] = [];
  for (const part of result.content) {
    const data = 'providerMetadata' in part && part.providerMetadata !== undefined && { providerData: part.providerMetadata };
    if (part.type === 'text' || part.type === 'reasoning') content.push({ type: part.type, text: part.text, ...data });
  }
  const tokenUsage = usageOf(raw, [preamble, rendered.messages]);
  const signed = content.some(isSigned) && { requestDigest: rendered.digest };
  return {
    message: { role: 'assistant', content, toolCalls: callsIn(raw), tokenUsage, ...signed },
    ending: endingOf(raw, settings.maxOutputTokens),
    model: result.response.modelId,
  };
}

type Wrappable = Parameters<typeof wrapLanguageModel>[0]['model'];

/** Keeps the reply as the provider sent it. The SDK would round long integers, and replace a call by an earlier one with its id. */
function keeping(replies: RawReply[], onText: OnText | undefined): LanguageModelMiddleware {
  return {
    specificationVersion: 'v3',
    transformParams: ({ params, model }) => Promise.resolve(withProviderDefaults(params, model)),
    async wrapGenerate(asking) {
      const result = await (onText ? streamedReply(asking, onText) : asking.doGenerate());
      replies.push(result);
      return result;
    },
  };
}

function callsIn({ content }: RawReply): readonly ToolCall[] {
  return content.flatMap((part) => {
    if (part.type !== 'tool-call') return [];
    const { toolCallId: id, toolName: name, input, providerMetadata: providerData } = part;
    return [{ id, name, arguments: jsonIn(input.trim() || '{}') ?? input, ...(providerData && { providerData }) }];
  });
}

function formatInstruction({ schema }: JsonAnswer): string {
  return `Your final answer must be only JSON${schema === undefined ? '.' : ` that matches this JSON Schema: ${asText(schema)}`}`;
}
