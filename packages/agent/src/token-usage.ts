/** Finds out how many tokens a model call has used. A budget must hold even if the server does not say. */
import { isObject, type TokenUsage } from './conversation.ts';
import type { RawReply } from './ending.ts';
import { asText } from './json.ts';
import { BYTES_PER_TOKEN } from './window.ts';

/**
 * A chat completions server reports the tokens of a stream only on request. `@ai-sdk/openai-compatible` has no per-call option for that, so
 * this derives a model with `includeUsage` set. Returns undefined for other models, and if the user has set that option.
 */
export function askingForUsage<Model extends object>(model: Model): Model | undefined {
  const { config } = model as { readonly config?: unknown };
  if (!isObject(config) || !('includeUsage' in config) || config['includeUsage'] !== undefined) return undefined;
  return Object.create(model, { config: { value: { ...config, includeUsage: true } } }) as Model;
}

let hasWarned = false;

/** Estimates what the provider has not reported. `request` is all that the model was sent. */
export function usageOf({ usage, content }: RawReply, request: unknown): TokenUsage {
  const [input, output] = [usage.inputTokens.total, usage.outputTokens.total];
  // No request has 0 tokens, so such counts are placeholders.
  if (input) return { inputTokenCount: input, outputTokenCount: output ?? estimateOf(content) };
  if (!hasWarned)
    process.emitWarning('The provider reports no token usage, so the budget and the metrics of agents use an estimate', {
      code: 'millrace-tokens-estimated',
    });
  hasWarned = true;
  return { inputTokenCount: estimateOf(request), outputTokenCount: output || estimateOf(content) };
}

function estimateOf(value: unknown): number {
  return Math.ceil(Buffer.byteLength(asText(value)) / BYTES_PER_TOKEN);
}
