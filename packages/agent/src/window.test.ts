/** Every window is a conversation that providers accept. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { type Message, openConversation, textContent, withMessages } from './conversation.ts';
import { storable, windowOf } from './window.ts';

const said = (role: 'system' | 'user' | 'assistant', text = ''): Message => ({ role, content: textContent(text) });
const round = (text = ''): Message[] => [said('assistant', text), { role: 'tool_call_result', results: [] }];

test('it has instructions, prompt and the last message, begins with the user, and parts no result from its call', async () => {
  await fc.assert(
    fc.property(fc.array(fc.nat(6), { minLength: 1, maxLength: 4 }), fc.integer({ min: 1, max: 30 }), (runs, size) => {
      const all = runs.flatMap((rounds) => [said('user'), ...Array.from({ length: rounds }, () => round()).flat(), said('assistant')]);
      const messages = [said('system'), ...all.slice(0, -1)];
      const kept = windowOf(messages, size);
      expect(kept.slice(0, 2).map(({ role }) => role)).toEqual(['system', 'user']);
      expect(kept).toContain(messages.findLast(({ role }) => role === 'user'));
      expect(kept.at(-1)).toBe(messages.at(-1));
      expect(kept.length).toBeLessThanOrEqual(Math.max(2, size) + 2);
      for (const [index, message] of kept.entries())
        if (message.role === 'tool_call_result') expect(kept[index - 1]).toBe(messages[messages.indexOf(message) - 1]);
    }),
  );
});

test('the stored transcript loses its oldest messages beyond 1 MiB, and counts them', () => {
  const opened = openConversation(undefined, { elementInstanceKey: '1', nowMs: 0, instructions: 'Serve', prompt: 'Help!' });
  const rounds = Array.from({ length: 5 }, () => round('x'.repeat(300_000))).flat();
  expect(storable(withMessages(opened, ...rounds)).conversation).toEqual({
    messages: [...opened.conversation.messages, ...rounds.slice(6)],
    removedMessages: 6,
  });
});
