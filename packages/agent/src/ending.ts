/**
 * Classifies how a model's reply ended: complete (`whole`), cut off, refused or broken by an error. The AI SDK's finish reason alone is not
 * enough, because providers report these cases in different ways.
 */
import type { LanguageModelMiddleware } from 'ai';
import { isObject } from './conversation.ts';
import { asText } from './json.ts';

/** A reply as the provider package returns it. */
export type RawReply = Awaited<ReturnType<NonNullable<LanguageModelMiddleware['wrapGenerate']>>>;

export interface Ending {
  /** `window-full`: the reply was cut off, because the input messages had filled the model's context window. */
  readonly kind: 'whole' | 'cut-off' | 'window-full' | 'refused' | 'broken';
  /** In the provider's words. */
  readonly reason: string;
}

/** Patterns for the AI SDK's unified finish reasons, and for the providers' raw reasons that the SDK only classifies as `other`. */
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
  // If a reply has both a refusal and a tool call, the SDK's packages for OpenAI's protocols report only the call. So read the raw body.
  const parts = [
    ...listOf(listOf(body['choices']).map(({ message }) => message)),
    ...listOf(body['output']).flatMap(({ content }) => listOf(content)),
  ];
  if (parts.some(({ refusal }) => typeof refusal === 'string' && refusal !== '')) return { kind: 'refused', reason: 'refusal' };
  const kind = KINDS.find(([, words]) => words.test(`${finishReason.unified} ${finishReason.raw ?? ''}`))?.[0];
  if (kind !== undefined) return { kind, reason };
  if (body['status'] === 'incomplete') return { kind: 'cut-off', reason: 'incomplete' };
  // Some servers report `tool_calls` for any reply that has begun a call, even if the token limit has cut it off.
  const isAtLimit = finishReason.unified === 'tool-calls' && maxOutputTokens !== undefined && usage.outputTokens.total === maxOutputTokens;
  return isAtLimit ? { kind: 'cut-off', reason: 'maxOutputTokens' } : { kind: 'whole', reason };
}
