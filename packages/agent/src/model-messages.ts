/**
 * Converts an agent's transcript into messages for the AI SDK.
 *
 * Claude signs its reasoning together with the instructions, the tools and all earlier messages, and refuses a request in which these have
 * changed ("Preserved thinking" in its documentation). So each reply stores a digest of the request that produced it, and its signed
 * reasoning is sent back only if everything before the reply still has that digest.
 */
import { createHash } from 'node:crypto';
import type { ModelMessage, ProviderMetadata } from 'ai';
import { type Content, isObject, type Message, type ProviderData, type ToolResult, textOf } from './conversation.ts';
import { asText, withoutBigInt } from './json.ts';
import { acceptedToolName } from './tools.ts';

/** Which reasoning goes back. `valid`: what is unsigned, or signed for these very messages. */
export type SentReasoning = 'all' | 'valid' | 'none';

export interface Rendered {
  readonly messages: ModelMessage[];
  /** Of the preamble and all messages. */
  readonly digest: string;
}

/** `preamble` is what a signature covers besides the messages: the instructions and the tool definitions. */
export function renderMessages(preamble: unknown, transcript: readonly Message[], reasoning: SentReasoning): Rendered {
  const hash = createHash('sha256').update(asText(preamble));
  const digest = (): string => hash.copy().digest('base64url');
  const messages = transcript.flatMap((message) => {
    const isValid = reasoning === 'all' || (message.role === 'assistant' && message.requestDigest === digest());
    const rendered = toModelMessages(message, (part) => part.type === 'text' || (reasoning !== 'none' && (isValid || !isSigned(part))));
    for (const one of rendered) hash.update(asText(one));
    return rendered;
  });
  return { messages, digest: digest() };
}

/**
 * Recognizes signed reasoning by the fields that the packages for Anthropic, Bedrock and Vertex use. Other providers, such as DeepSeek,
 * need all their reasoning sent back.
 */
export function isSigned({ type, providerData = {} }: Content): boolean {
  return type === 'reasoning' && Object.values(providerData).some((data) => 'signature' in data || 'redactedData' in data);
}

function toModelMessages(message: Message, isSent: (part: Content) => boolean): readonly ModelMessage[] {
  if (message.role === 'system') return [];
  if (message.role === 'user') return [{ role: 'user', content: textOf(message.content) }];
  if (message.role === 'tool_call_result') return [{ role: 'tool', content: message.results.map(toResultPart) }];
  const parts = (message.content ?? []).filter(isSent).map(({ type, text, providerData }) => ({ type, text, ...optionsOf(providerData) }));
  const calls = (message.toolCalls ?? []).map(({ id, name, arguments: given, providerData }) => ({
    type: 'tool-call' as const,
    toolCallId: id,
    // An invented name can have characters for which providers refuse the history.
    toolName: acceptedToolName(name),
    // Providers refuse a history whose arguments are no object.
    input: isObject(given) ? withoutBigInt(given) : {},
    ...optionsOf(providerData),
  }));
  return calls.length === 0 && textOf(parts).trim() === '' ? [] : [{ role: 'assistant', content: [...parts, ...calls] }];
}

function toResultPart({ id, name, content, isError }: ToolResult) {
  const value = content === null || content === '' ? 'The tool has run, and returned nothing.' : asText(content);
  const output = { type: isError ? 'error-text' : 'text', value } as const;
  return { type: 'tool-result', toolCallId: id, toolName: acceptedToolName(name), output } as const;
}

function optionsOf(data: ProviderData | undefined): { readonly providerOptions?: ProviderMetadata } {
  return data === undefined ? {} : { providerOptions: data as ProviderMetadata };
}
