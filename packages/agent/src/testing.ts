/** The public API of @millrace/agent/testing: a model that follows a script, for tests without a network. */
import type { LanguageModel } from 'ai';
import type { JsonSchema } from './json.ts';

type Model = Extract<LanguageModel, { readonly specificationVersion: 'v3' }>;
type CallOptions = Parameters<Model['doGenerate']>[0];

/** Requests that a scripted model remembers. */
const REQUESTS_MAX = 1_000;

/** A reply of a scripted model. A string is a text without tool calls. */
export type ScriptedReply =
  | string
  | {
      readonly text?: string;
      /** Tools to run in parallel. `input` is sent as JSON, or as it is if it is a string; default `{}`. */
      readonly calls?: readonly { readonly tool: string; readonly input?: object | string }[];
      /** Tokens to report; default a quarter of the characters. */
      readonly tokens?: { readonly input: number; readonly output: number };
      /** Default `tool-calls` or `stop`. */
      readonly finishReason?: 'length' | 'content-filter';
    };

/** What a scripted model was asked. */
export interface ScriptedRequest {
  /** Replies that the conversation has had so far, from 0. */
  readonly turn: number;
  /** The system prompt; empty if there is none. */
  readonly instructions: string;
  /** The last message in the user's role. */
  readonly prompt: string;
  /** The tool results in the window, oldest first. Text that is JSON is parsed. */
  readonly results: readonly { readonly tool: string; readonly content: unknown; readonly isError: boolean }[];
  readonly tools: readonly { readonly name: string; readonly description: string; readonly schema: JsonSchema }[];
  /** All that the AI SDK passed: messages, settings and the abort signal. */
  readonly options: CallOptions;
}

/** Finds a reply. What it throws is a failed model call. */
export type Replier = (request: ScriptedRequest) => ScriptedReply | Promise<ScriptedReply>;

/** A model for the AI SDK that also tells what it was asked. */
export type ScriptedModel = Model & {
  /** The last 1,000 requests, oldest first. */
  readonly requests: readonly ScriptedRequest[];
};

/**
 * Makes a model that gives the replies of a list in turn, or those of a function. It finds its place from the conversation, so one
 * model serves many instances and survives a restart. A call beyond the end of the list fails, and so does an aborted one.
 *
 * @example
 * const model = scriptedModel([{ calls: [{ tool: 'find-order', input: { order: 'A-17' } }] }, 'It is on its way.']);
 */
export function scriptedModel(script: readonly (ScriptedReply | Replier)[] | Replier): ScriptedModel {
  const requests: ScriptedRequest[] = [];
  const model: ScriptedModel = {
    specificationVersion: 'v3',
    provider: 'millrace',
    modelId: 'scripted',
    supportedUrls: {},
    requests,
    async doGenerate(options) {
      const request = requestOf(options);
      if (requests.push(request) > REQUESTS_MAX) requests.shift();
      const entry = typeof script === 'function' ? script : script[request.turn];
      if (entry === undefined) throw new RangeError(`Expected a script with reply ${request.turn + 1}, but it has only ${script.length}`);
      return resultOf(typeof entry === 'function' ? await replyOf(entry, request) : entry, request);
    },
    doStream: async (options) => streamOf(await model.doGenerate(options)),
  };
  return model;
}

/** The text comes word by word. */
function streamOf({ content, finishReason, usage }: Awaited<ReturnType<Model['doGenerate']>>): Awaited<ReturnType<Model['doStream']>> {
  return {
    stream: new ReadableStream({
      start(parts) {
        for (const part of content) {
          if (part.type === 'tool-call') parts.enqueue(part);
          if (part.type !== 'text') continue;
          parts.enqueue({ type: 'text-start', id: '' });
          for (const delta of part.text.split(/(?= )/)) parts.enqueue({ type: 'text-delta', id: '', delta });
          parts.enqueue({ type: 'text-end', id: '' });
        }
        parts.enqueue({ type: 'finish', finishReason, usage });
        parts.close();
      },
    }),
  };
}

/** Rejects when the call is aborted, as a provider does, even if the function goes on. */
async function replyOf(replier: Replier, request: ScriptedRequest): Promise<ScriptedReply> {
  const signal = request.options.abortSignal;
  signal?.throwIfAborted();
  let abort = (): void => {};
  const aborted = new Promise<never>((_, reject) => {
    abort = () => reject(signal?.reason as Error);
  });
  signal?.addEventListener('abort', abort);
  try {
    return await Promise.race([aborted, replier(request)]);
  } finally {
    signal?.removeEventListener('abort', abort);
  }
}

function requestOf(options: CallOptions): ScriptedRequest {
  let [turn, instructions, prompt] = [0, '', ''];
  const results: ScriptedRequest['results'][number][] = [];
  for (const message of options.prompt) {
    if (message.role === 'system') instructions = message.content;
    if (message.role === 'user') prompt = message.content.map((part) => (part.type === 'text' ? part.text : '')).join('');
    if (message.role === 'assistant') turn += 1;
    for (const part of message.role === 'tool' ? message.content : []) {
      if (part.type !== 'tool-result' || !('value' in part.output)) continue;
      // The window may have dropped earlier replies, so the id of a call carries its turn.
      turn = Number(/^call-(\d+)-/.exec(part.toolCallId)?.[1] ?? turn);
      results.push({ tool: part.toolName, content: parsed(part.output.value), isError: part.output.type.startsWith('error') });
    }
  }
  const tools = (options.tools ?? []).flatMap((tool) =>
    tool.type === 'function' ? [{ name: tool.name, description: tool.description ?? '', schema: tool.inputSchema as JsonSchema }] : [],
  );
  return { turn, instructions, prompt, results, tools, options };
}

function parsed(value: unknown): unknown {
  try {
    return typeof value === 'string' ? JSON.parse(value) : value;
  } catch {
    return value;
  }
}

function resultOf(reply: ScriptedReply, { turn, options }: ScriptedRequest): Awaited<ReturnType<Model['doGenerate']>> {
  const {
    text = '',
    calls = [],
    tokens,
    finishReason,
  }: Exclude<ScriptedReply, string> = typeof reply === 'string' ? { text: reply } : reply;
  const content = [
    ...(text === '' ? [] : [{ type: 'text', text } as const]),
    ...calls.map(({ tool, input = {} }, index) => ({
      type: 'tool-call' as const,
      toolCallId: `call-${turn + 1}-${index + 1}`,
      toolName: tool,
      input: typeof input === 'string' ? input : JSON.stringify(input),
    })),
  ];
  const estimate = (value: unknown): number => Math.ceil(JSON.stringify(value).length / 4);
  return {
    content,
    finishReason: { unified: finishReason ?? (calls.length > 0 ? 'tool-calls' : 'stop'), raw: undefined },
    usage: {
      inputTokens: { total: tokens?.input ?? estimate(options.prompt), noCache: undefined, cacheRead: undefined, cacheWrite: undefined },
      outputTokens: { total: tokens?.output ?? estimate(content), text: undefined, reasoning: undefined },
    },
    warnings: [],
  };
}
