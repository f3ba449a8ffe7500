/** Whether a reply is whole. The AI SDK's finish reason alone does not tell. */
import type { LanguageModelMiddleware } from 'ai';
import { isObject } from './conversation.ts';
import { asText } from './json.ts';

/** A reply as the provider package returns it. */
export type RawReply = Awaited<ReturnType<NonNullable<LanguageModelMiddleware['wrapGenerate']>>>;

export interface Ending {
  /** `window-full`: cut off, because the messages left no room for it. */
  readonly kind: 'whole' | 'cut-off' | 'window-full' | 'refused' | 'broken';
  /** In the provider's words. */
  readonly reason: string;
}

/** Unified reasons, and the raw ones that provider packages pass on as `other`. */
const KINDS: readonly (readonly [Ending['kind'], RegExp])[] = [
  ['window-full', /context_window|model_length/i],
  ['cut-off', /length|max_\w*tokens|token_limit/i],
  ['refused', /content.filter|refus|safety|guardrail|sensitive|prohibited|recitation/i],
  ['broken', /error|abort|cancel|insufficient|incomplete|malformed/i],
];

const listOf = (value: unknown): readonly Readonly<Record<string, unknown>>[] => (Array.isArray(value) ? value.filter(isObject) : []);

export function endingOf({ finishReason, usage, response, providerMetadata }: RawReply, maxOutputTokens: number | undefined): Ending {
  const body = isObject(response?.body) ? response.body : {};
  const details = providerMetadata?.['anthropic']?.['stopDetails'];
  const reason = `${finishReason.raw ?? finishReason.unified}${isObject(details) ? ` ${asText(details)}` : ''}`;
  // Beside a tool call, the packages for OpenAI's protocols report a refusal as a wish to call it.
  const parts = [
    ...listOf(listOf(body['choices']).map(({ message }) => message)),
    ...listOf(body['output']).flatMap(({ content }) => listOf(content)),
  ];
  if (parts.some(({ refusal }) => typeof refusal === 'string' && refusal !== '')) return { kind: 'refused', reason: 'refusal' };
  const kind = KINDS.find(([, words]) => words.test(`${finishReason.unified} ${finishReason.raw ?? ''}`))?.[0];
  if (kind !== undefined) return { kind, reason };
  if (body['status'] === 'incomplete') return { kind: 'cut-off', reason: 'incomplete' };
  // Some servers say `tool_calls` for any reply that has begun a call.
  const isAtLimit = finishReason.unified === 'tool-calls' && maxOutputTokens !== undefined && usage.outputTokens.total === maxOutputTokens;
  return isAtLimit ? { kind: 'cut-off', reason: 'maxOutputTokens' } : { kind: 'whole', reason };
}
