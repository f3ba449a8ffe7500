/** Calls a model in streaming mode, passes its text on piece by piece, and assembles the reply that a plain call would have returned. */

import type { LanguageModelMiddleware } from 'ai';
import { isObject } from './conversation.ts';
import type { RawReply } from './ending.ts';
import { errorOfStream } from './provider-errors.ts';
import { askingForUsage } from './token-usage.ts';

type Asking = Parameters<NonNullable<LanguageModelMiddleware['wrapGenerate']>>[0];
type Part = Awaited<ReturnType<Asking['doStream']>>['stream'] extends ReadableStream<infer One> ? One : never;
type Written = Extract<RawReply['content'][number], { type: 'text' | 'reasoning' }>;
type WrittenPart = Extract<Part, { type: `${Written['type']}-${'start' | 'delta' | 'end'}` }>;

/** Gets each piece of the answer's text. */
export type OnText = (text: string) => Promise<void>;

const isWritten = (part: Part): part is WrittenPart => /^(text|reasoning)-(start|delta|end)$/.test(part.type);

/** Rejects with the provider's error, and if the stream ends before the reply does. */
export async function streamedReply({ model, params }: Asking, onText: OnText): Promise<RawReply> {
  const { stream } = await openStream(model, { ...params, includeRawChunks: true });
  const content: RawReply['content'] = [];
  const open = new Map<string, Written>();
  let response: NonNullable<RawReply['response']> = {};
  let finish: Extract<Part, { type: 'finish' }> | undefined;
  for await (const part of stream) {
    if (isWritten(part)) write(part, open, content);
    if (part.type === 'text-delta' && part.delta !== '') await onText(part.delta);
    else if (part.type === 'tool-call') content.push(part);
    else if (part.type === 'response-metadata') response = { ...response, ...part };
    else if (part.type === 'raw') response.body = bodyOf(part.rawValue) ?? response.body;
    else if (part.type === 'finish') finish = part;
    else if (part.type === 'error') throw errorOfStream(part.error);
  }
  if (finish === undefined) throw new Error('Expected the end of the reply, but the stream of the model broke off');
  return { ...finish, content, response, warnings: [] };
}

async function openStream(model: Asking['model'], params: Asking['params']): Promise<Awaited<ReturnType<Asking['doStream']>>> {
  const counting = askingForUsage(model);
  try {
    return await (counting ?? model).doStream(params);
  } catch (error) {
    // Some servers refuse the members of a request that they do not know.
    if (!counting || !isObject(error) || (error['statusCode'] !== 400 && error['statusCode'] !== 422)) throw error;
    return await model.doStream(params);
  }
}

function write(part: WrittenPart, open: Map<string, Written>, content: RawReply['content']): void {
  const type = part.type.startsWith('text') ? 'text' : 'reasoning';
  const id = `${type}:${part.id}`;
  const written: Written = open.get(id) ?? { type, text: '' };
  if (!open.has(id)) content.push(written);
  if (part.type.endsWith('end')) open.delete(id);
  else open.set(id, written);
  if ('delta' in part) written.text += part.delta;
  // The signature of reasoning comes with one of its last parts.
  if (part.providerMetadata !== undefined) written.providerMetadata = part.providerMetadata;
}

/** Rebuilds, from a stream chunk of either OpenAI protocol, the fields of a response body that show a refused or incomplete reply. */
function bodyOf(chunk: unknown): object | undefined {
  if (!isObject(chunk)) return undefined;
  if (isObject(chunk['response'])) return chunk['response'];
  const [choice]: unknown[] = Array.isArray(chunk['choices']) ? chunk['choices'] : [];
  const message = isObject(choice) ? choice['delta'] : undefined;
  return isObject(message) && message['refusal'] ? { choices: [{ message }] } : undefined;
}
