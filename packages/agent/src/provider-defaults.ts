/**
 * Overrides defaults of the AI SDK's provider packages that do not suit an agent's conversation, which the broker stores and which may
 * pause for months. Provider options that the user has set are kept.
 */
import type { LanguageModelMiddleware } from 'ai';
import { isObject } from './conversation.ts';

type Transform = NonNullable<LanguageModelMiddleware['transformParams']>;
type Params = Parameters<Transform>[0]['params'];

export function withProviderDefaults(
  params: Params,
  { provider, modelId }: { readonly provider: string; readonly modelId: string },
): Params {
  const isResponses = provider.endsWith('.responses') || (provider === 'gateway' && modelId.startsWith('openai/'));
  const options = { ...params.providerOptions };
  // Azure reads the options of OpenAI only if it has none of its own.
  const name = provider.startsWith('xai') ? 'xai' : provider.includes('azure') && options['azure'] !== undefined ? 'azure' : 'openai';
  const own = options[name] ?? {};
  // Otherwise earlier replies go back as references, which OpenAI keeps for 30 days, and not at all under Zero Data Retention.
  if (isResponses && own['conversation'] === undefined && own['previousResponseId'] === undefined) options[name] = { store: false, ...own };
  if (params.responseFormat?.type === 'json' && !isStrict(params.responseFormat.schema))
    for (const one of [name, 'openaiCompatible']) options[one] = { strictJsonSchema: false, ...options[one] };
  // The Responses API makes tools strict by default, which would turn their optional arguments into required ones.
  const tools = isResponses && params.tools?.map((tool) => (tool.type === 'function' ? { ...tool, strict: false } : tool));
  return { ...params, ...(Object.keys(options).length > 0 && { providerOptions: options }), ...(tools && { tools }) };
}

/** OpenAI's strict mode refuses an object with optional or further members ("Structured outputs", "Supported schemas"). */
function isStrict(schema: unknown): boolean {
  if (Array.isArray(schema)) return schema.every(isStrict);
  if (!isObject(schema)) return true;
  const { type, properties, required, additionalProperties } = schema;
  if (['allOf', 'oneOf', 'not', 'if'].some((keyword) => keyword in schema)) return false;
  const names = Object.keys(isObject(properties) ? properties : {});
  const isClosed = additionalProperties === false && names.every((name) => Array.isArray(required) && required.includes(name));
  const describesObject = [type].flat().includes('object') || properties !== undefined || required !== undefined;
  return (isClosed || !describesObject) && Object.values(schema).every(isStrict);
}
