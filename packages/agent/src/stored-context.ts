/**
 * Stores an agent's conversation in process variables, and loads it again. The broker's log records the entire variable at each change, so
 * the older messages of a long conversation move into parts that are written once: `agentContext1`, `agentContext2` and so on.
 * `agentContext` itself stays a valid, shorter conversation.
 */
import { type Job, NonRetryable } from '@millrace/worker';
import { type AgentContext, type Message, readContext } from './conversation.ts';
import { asText } from './json.ts';
import { bytesOf, pinnedIn, storable } from './window.ts';

/** Size from which messages become a part, in bytes. */
const PART_BYTES_MIN = 32 * 1024;

const partName = (index: number): string => `agentContext${index + 1}`;

/** The job's conversation with all its parts. Undefined: there is none. Throws `NonRetryable` if a part is missing. */
export function loadContext(job: Job): AgentContext | undefined {
  const stored = readContext(job.variables['agentContext']);
  if (stored?.elementInstanceKey !== job.elementInstanceKey || stored.conversation.parts === undefined) return stored;
  const { parts, messages, ...conversation } = stored.conversation;
  const earlier = ownParts(job).flatMap((part, index) => {
    if (Array.isArray(part)) return part as Message[];
    throw new NonRetryable(
      `Expected earlier messages in the variable '${partName(index)}', but the job has none. ` +
        "Leave out the task's option `fetch`, or set the variable to [] to go on without them",
    );
  });
  return { ...stored, conversation: { ...conversation, messages: [...earlier, ...messages.slice(parts.repeated)] } };
}

/** The variables that have to change to store a conversation. One that has its answer is stored whole, since it changes no more. */
export function contextVariables(job: Job, unlimited: AgentContext): Readonly<Record<string, unknown>> {
  const context = storable(unlimited);
  const { messages } = context.conversation;
  const parts = context.state === 'READY' ? [] : partsOf(messages);
  if (parts.length === 0) return { agentContext: context };
  // If the task's option `fetch` limits the job's variables, parts would never come back. So write an empty part first, and split only once
  // a job arrives with it.
  if (!(partName(0) in job.variables)) return { agentContext: context, [partName(0)]: [] };

  const before = ownParts(job);
  const changed = Array.from({ length: Math.max(parts.length, before.length) }, (_, index) => parts[index] ?? []).flatMap((part, index) =>
    asText(part) === asText(before[index]) ? [] : [[partName(index), part] as const],
  );
  const moved = parts.flat().length;
  const isPinned = pinnedIn(messages);
  const repeated = messages.slice(0, moved).filter((_, index) => isPinned(index));
  const conversation = {
    ...context.conversation,
    messages: [...repeated, ...messages.slice(moved)],
    parts: { count: parts.length, repeated: repeated.length },
  };
  return { ...Object.fromEntries(changed), agentContext: { ...context, conversation } };
}

/** An agent inside a tool also sees the parts of the outer agent, which are not its own. */
function ownParts({ variables, elementInstanceKey }: Job): readonly unknown[] {
  const stored = readContext(variables['agentContext']);
  const count = stored?.elementInstanceKey === elementInstanceKey ? (stored.conversation.parts?.count ?? 0) : 0;
  // A job cannot have more parts than variables. Capping a wrong count at that number still reveals a missing part.
  return Array.from({ length: Math.min(count, Object.keys(variables).length) }, (_, index) => variables[partName(index)]);
}

/**
 * Splits the older messages into parts, such that appending messages never changes an existing part. The last reply is in no part, because
 * its tool results are still to come.
 */
function partsOf(messages: readonly Message[]): readonly (readonly Message[])[] {
  const parts: (readonly Message[])[] = [];
  const lastReply = messages.findLastIndex(({ role }) => role === 'assistant');
  let [from, bytes] = [0, 0];
  for (const [index, message] of messages.slice(0, Math.max(0, lastReply)).entries()) {
    bytes += bytesOf(message);
    if (bytes < PART_BYTES_MIN || messages[index + 1]?.role === 'tool_call_result') continue;
    parts.push(messages.slice(from, index + 1));
    [from, bytes] = [index + 1, 0];
  }
  return parts;
}
