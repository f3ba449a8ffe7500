/**
 * Keeps an agent's long conversation small. It chooses the "window", the recent messages that the model is sent, and removes the oldest
 * messages from the process variable that stores the conversation.
 */
import { type AgentContext, type Message, textContent, textOf } from './conversation.ts';
import { asText, shortened } from './json.ts';

/** Size from which the oldest messages are removed from the variable, in bytes. A job with its variables may have 4 MiB. */
const STORED_BYTES_MAX = 1024 * 1024;
/** The size of the messages after such a removal, in bytes. A removal rewrites all stored messages, so it makes room for many turns. */
const KEPT_BYTES_MAX = 0.75 * STORED_BYTES_MAX;
/** Tokenizers differ by model. English prose has about 4 bytes a token; JSON, code and Chinese have fewer. */
export const BYTES_PER_TOKEN = 3;
/** Characters of a result or an event that the smallest window keeps. */
const CUT_LENGTH_MIN = 200;

export function bytesOf(message: Message): number {
  return Buffer.byteLength(asText(message));
}

/** Tells by its index whether a message is in every window: the instructions and the latest prompt are. */
export function pinnedIn(messages: readonly Message[]): (index: number) => boolean {
  const prompt = promptIn(messages);
  return (index) => index === prompt || messages[index]?.role === 'system';
}

function promptIn(messages: readonly Message[]): number {
  return messages.findLastIndex((message) => message.role === 'user' && message.origin === undefined);
}

function unpinned(messages: readonly Message[]): readonly Message[] {
  const isPinned = pinnedIn(messages);
  return messages.filter((_, index) => !isPinned(index));
}

/** An estimate for the messages besides instructions and prompt. */
export function tokensOf(messages: readonly Message[]): number {
  return Math.ceil(unpinned(messages).reduce((sum, message) => sum + bytesOf(message), 0) / BYTES_PER_TOKEN);
}

/** How many of the latest messages fit. */
function countWithin(messages: readonly Message[], bytesMax: number): number {
  let bytes = 0;
  const over = messages.findLastIndex((message) => {
    bytes += bytesOf(message);
    return bytes > bytesMax;
  });
  return messages.length - 1 - over;
}

/** What the model is sent: a window within both limits. If the last reply with its results is larger, these are cut off. */
export function sentOf(transcript: readonly Message[], size: number, tokensMax: number): readonly Message[] {
  const messages = transcript.filter((message) => message.role !== 'assistant' || message.failure === undefined);
  const fitting = countWithin(unpinned(messages), tokensMax * BYTES_PER_TOKEN);
  // The model has not yet seen the messages after its last reply, so the token limit must not drop any of them.
  const unseen =
    messages.length -
    1 -
    Math.max(
      promptIn(messages),
      messages.findLastIndex(({ role }) => role === 'assistant'),
    );
  const window = windowOf(messages, Math.min(size, Math.max(1, fitting, unseen)));
  let sent = window;
  for (let length = tokensMax * BYTES_PER_TOKEN; tokensOf(sent) > tokensMax && length > CUT_LENGTH_MIN;) {
    length = Math.max(CUT_LENGTH_MIN, Math.floor(length * 0.75));
    sent = window.map((message) => cutTo(length, message));
  }
  return sent;
}

function cutTo(length: number, message: Message): Message {
  if (message.role === 'tool_call_result')
    return { ...message, results: message.results.map((result) => ({ ...result, content: shortened(result.content, length) })) };
  if (message.role !== 'user' || message.origin !== 'event') return message;
  return { ...message, content: textContent(asText(shortened(textOf(message.content), length))) };
}

/**
 * The instructions, the prompt, and at most `size` of the latest other messages. A reply is never parted from the results of its
 * calls, and the last reply is always kept, so a very small window can be exceeded.
 */
export function windowOf(messages: readonly Message[], size: number): readonly Message[] {
  const prompt = promptIn(messages);
  const isPinned = pinnedIn(messages);
  const others = [...messages.keys()].filter((index) => !isPinned(index));
  if (others.length <= size) return messages;
  const lastReply = messages.findLastIndex(({ role }) => role === 'assistant');
  let from = Math.min(others[others.length - size] ?? messages.length, lastReply > prompt ? lastReply : messages.length);
  // Providers want a user's message first, and no result without its call.
  while (from < prompt ? messages[from]?.role !== 'user' : messages[from]?.role === 'tool_call_result') from += 1;
  return messages.filter((_, index) => index >= from || isPinned(index));
}

/** Removes the oldest messages from a conversation that has become too large to store. */
export function storable(context: AgentContext): AgentContext {
  const { messages, removedMessages = 0 } = context.conversation;
  if (countWithin(messages, STORED_BYTES_MAX) === messages.length) return context;
  const kept = windowOf(messages, countWithin(messages, KEPT_BYTES_MAX));
  return { ...context, conversation: { messages: kept, removedMessages: removedMessages + messages.length - kept.length } };
}
