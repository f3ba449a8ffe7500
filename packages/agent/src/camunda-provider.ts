/**
 * Reads the language model and its parameters from the variable `provider`, which Camunda's AI agent templates set in a BPMN diagram, and
 * translates them into settings of the AI SDK. The names are those of Camunda 8.10, "AI Agent model providers".
 */
import type { ProviderMetadata } from 'ai';
import { type DiagramSettings, durationSettingMs } from './camunda-settings.ts';
import type { ModelSettings } from './model-call.ts';

/** The model that a diagram asks for. */
export interface RequestedModel {
  /** Such as `anthropic`, `bedrock`, `openai`, `openaiCompatible` or `google-gemini`. */
  readonly provider: string;
  /** The model's id, or the name of its deployment on Azure. */
  readonly model: string;
}

interface Provider {
  readonly requested: RequestedModel;
  readonly settings: ModelSettings;
  readonly timeoutMs: number | undefined;
}

/** Settings that say how to reach a provider. They are skipped, because the worker's own model has its endpoint and credentials. */
const CONNECTION = ['authentication', 'endpoint', 'region', 'projectId', 'headers', 'queryParameters', 'backend'];

export function providerOf(diagram: DiagramSettings): Provider {
  const provider = diagram.text('provider.type') ?? '';
  // The settings of `google-gemini` are below `googleGemini`.
  const at = `provider.${provider.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase())}`;
  // The modeler leaves the fields of a previously chosen provider in the file, so they are skipped. The fields of a custom provider have no
  // common prefix, and cannot be told from such leftovers.
  if (provider !== 'custom') diagram.skip((path) => path.startsWith('provider.') && !path.startsWith(`${at}.`));
  diagram.skip((path) => CONNECTION.some((name) => `${path}.`.startsWith(`${at}.${name}.`)) && !path.includes('.bodyProperties.'));
  const api = diagram.text(`${at}.api.type`);
  const parameters = api === undefined ? `${at}.model.parameters` : `${at}.api.${api}`;
  if (api !== undefined) diagram.skip((path) => path.startsWith(`${at}.api.`) && !path.startsWith(`${parameters}.`));
  const parameter = (name: string) => diagram.number(`${parameters}.${name}`);
  const settings = defined({
    maxOutputTokens: ['maxTokens', 'maxCompletionTokens', 'maxOutputTokens'].map(parameter).find((one) => one !== undefined),
    temperature: parameter('temperature'),
    topP: parameter('topP'),
    topK: parameter('topK'),
    providerOptions: providerOptionsOf(diagram, provider, parameters),
  });
  const model = diagram.text(`${at}.model.model`) ?? diagram.text(`${at}.model.deploymentName`) ?? '';
  const timeoutMs = durationSettingMs(`${at}.timeouts.timeout`, diagram.text(`${at}.timeouts.timeout`));
  return { requested: { provider, model }, settings: settings ?? {}, timeoutMs };
}

/** Reasoning and caching, by the names of the AI SDK's package for the provider. */
function providerOptionsOf(diagram: DiagramSettings, provider: string, at: string): ProviderMetadata | undefined {
  const chosen = (name: string): string | undefined => {
    const value = diagram.text(`${at}.${name}`);
    return value === 'modelDefault' ? undefined : value;
  };
  if (provider === 'openai') {
    const options = defined({ reasoningEffort: chosen('effort') });
    return options && { openai: options, openaiCompatible: options };
  }
  if (provider === 'google-gemini') {
    const thinkingBudget = diagram.number(`${at}.thinking.thinkingBudget`);
    const thinkingConfig = defined({ thinkingBudget, thinkingLevel: chosen('thinking.thinkingLevel') });
    return thinkingConfig && { google: { thinkingConfig } };
  }
  if (provider !== 'anthropic') return undefined;
  const [type, display] = [chosen('thinking.mode'), chosen('thinking.display')];
  const budgetTokens = diagram.count(`${at}.thinking.budgetTokens`);
  const anthropic = defined({
    effort: chosen('effort'),
    thinking: defined({ type, ...(type === 'enabled' && { budgetTokens }), ...(type === 'adaptive' && { display }) }),
    cacheControl: diagram.flag(`${at}.promptCaching.enabled`) ? { type: 'ephemeral' } : undefined,
  });
  return anthropic && { anthropic };
}

/** The members that have a value; undefined if none has. */
function defined<T extends object>(members: T): { [Name in keyof T]?: Exclude<T[Name], undefined> } | undefined {
  const entries = Object.entries(members).filter(([, value]) => value !== undefined);
  return entries.length === 0 ? undefined : (Object.fromEntries(entries) as { [Name in keyof T]?: Exclude<T[Name], undefined> });
}
