/**
 * Parses the conversation of an AI agent, which it stores in the variable `agentContext`, into turns for display. A long conversation is
 * split over several variables, its *parts*. Anybody can write a variable, so nothing about its shape is taken for granted.
 */
import { jsonWithAllDigits, longNumbersIn, parseWithAllDigits } from './long-numbers.ts';

export interface Tokens {
  readonly input: number;
  readonly output: number;
}

export interface Call {
  readonly name: string;
  /** JSON. */
  readonly arguments: string;
  /** Undefined while the tool runs. */
  readonly result: string | undefined;
  readonly isError: boolean;
}

export interface Turn {
  readonly speaker: 'system' | 'user' | 'event' | 'correction' | 'assistant';
  readonly text: string;
  readonly reasoning: string;
  /** Why the provider refused the reply or broke it off; empty if it did not. */
  readonly failure: string;
  readonly calls: readonly Call[];
  readonly tokens: Tokens | undefined;
}

export interface Transcript {
  readonly model: string;
  readonly modelCalls: number;
  readonly toolCalls: number;
  readonly tokens: Tokens | undefined;
  readonly removedMessages: number;
  readonly turns: readonly Turn[];
}

/** Most parts of one conversation that are read. An agent writes about 32. */
const PARTS_MAX = 100;

type Members = Readonly<Record<string, unknown>>;

const membersOf = (value: unknown): Members => (typeof value === 'object' && value !== null ? (value as Members) : {});
const listOf = (value: unknown): readonly Members[] => (Array.isArray(value) ? value.map(membersOf) : []);
const numberOf = (value: unknown): number => (typeof value === 'number' ? value : 0);
const stringOf = (value: unknown): string => (typeof value === 'string' ? value : '');

function tokensOf(usage: unknown): Tokens | undefined {
  const { inputTokenCount, outputTokenCount } = membersOf(usage);
  return usage === undefined ? undefined : { input: numberOf(inputTokenCount), output: numberOf(outputTokenCount) };
}

function textOf(content: unknown, type: string): string {
  return listOf(content)
    .map((part) => (part['type'] === type ? stringOf(part['text']) : ''))
    .join('');
}

function speakerOf({ role, origin }: Members): Turn['speaker'] | undefined {
  if (origin === 'event' || origin === 'correction') return origin;
  return role === 'system' || role === 'user' || role === 'assistant' ? role : undefined;
}

/** The variables of the same scope that hold the earlier messages of a long conversation, oldest first. */
export function partNamesOf(json: string): readonly string[] {
  const { parts } = membersOf(membersOf(parseWithAllDigits(json))['conversation']);
  return Array.from({ length: Math.min(numberOf(membersOf(parts)['count']), PARTS_MAX) }, (_, index) => `agentContext${index + 1}`);
}

/** `parts`: the values of {@link partNamesOf}. Undefined if the value is no conversation, or a copy of one from another scope. */
export function readTranscript(latest: string, parts: readonly string[], scopeKey: string): Transcript | undefined {
  const json = `[${[latest, ...parts].join()}]`;
  const [context, ...earlier] = parseWithAllDigits(json) as readonly unknown[];
  const { elementInstanceKey = scopeKey, conversation, metrics, model } = membersOf(context);
  const repeated = parts.length === 0 ? 0 : numberOf(membersOf(membersOf(conversation)['parts'])['repeated']);
  const messages = [...earlier.flatMap(listOf), ...listOf(membersOf(conversation)['messages']).slice(repeated)];
  if (elementInstanceKey !== scopeKey || messages.length === 0) return undefined;
  const longNumbers = longNumbersIn(json);
  const shown = (value: unknown): string =>
    typeof value === 'string' && !longNumbers.has(value) ? value : jsonWithAllDigits(value ?? null, longNumbers);
  const turns = messages.flatMap((message, index): readonly Turn[] => {
    const speaker = speakerOf(message);
    const results = listOf(messages[index + 1]?.['results']);
    const calls = listOf(message['toolCalls']).map((call) => {
      const result = results.find(({ id }) => id === call['id']);
      const isError = result?.['isError'] === true;
      return { name: stringOf(call['name']), arguments: shown(call['arguments']), result: result && shown(result['content']), isError };
    });
    const { content, tokenUsage } = message;
    const texts = { text: textOf(content, 'text'), reasoning: textOf(content, 'reasoning'), failure: stringOf(message['failure']) };
    return speaker === undefined ? [] : [{ speaker, ...texts, calls, tokens: tokensOf(tokenUsage) }];
  });
  const { modelCalls, toolCalls, tokenUsage } = membersOf(metrics);
  return {
    model: stringOf(model),
    modelCalls: numberOf(modelCalls),
    toolCalls: numberOf(toolCalls),
    tokens: tokensOf(tokenUsage),
    removedMessages: numberOf(membersOf(conversation)['removedMessages']),
    turns,
  };
}
