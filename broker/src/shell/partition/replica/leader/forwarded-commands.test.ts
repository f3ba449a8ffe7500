/** Which commands are sent again after another partition could not be reached. */
import { expect, it } from 'vitest';
import type { AnyCommand } from '../../../../core/protocol/record.ts';
import { ForwardedCommands } from './forwarded-commands.ts';

function setUp() {
  let nowMs = 0;
  const sent: [number, number][] = [];
  const clock = { nowMs: () => nowMs, monotonicMs: () => nowMs };
  const forwarded = new ForwardedCommands(clock, (partitionId, command) => sent.push([partitionId, Number(command.key)]));
  const command = (key: number, valueType = 'FORWARDED_COMMAND'): AnyCommand => ({ valueType, intent: 'PROCESS', key, value: {} }) as never;
  return {
    forwarded,
    command,
    sent,
    pass: (ms: number) => {
      nowMs += ms;
    },
  };
}

it('commands that were passed on are sent again when a partition can be reached again', () => {
  const { forwarded, command, sent } = setUp();
  forwarded.sent(4, command(1));
  forwarded.sent(2, command(2));
  forwarded.sent(2, command(3, 'SIGNAL'));
  forwarded.repeat();
  expect(sent).toEqual([
    [4, 1],
    [2, 2],
  ]);
});

it('old ones are not sent again', () => {
  const { forwarded, command, sent, pass } = setUp();
  forwarded.sent(4, command(1));
  pass(9_000);
  forwarded.sent(4, command(2));
  pass(1_000);
  forwarded.repeat();
  expect(sent).toEqual([[4, 2]]);
});

it('the newest 1,000 are kept', () => {
  const { forwarded, command, sent } = setUp();
  for (let key = 1; key <= 1_005; key++) forwarded.sent(4, command(key));
  forwarded.repeat();
  expect([sent.length, sent[0], sent.at(-1)]).toEqual([1_000, [4, 6], [4, 1_005]]);
});
