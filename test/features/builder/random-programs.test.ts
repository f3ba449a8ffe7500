/**
 * Random programs of the builder compute on the engine what they compute as ordinary async code. Each run takes new seeds.
 * SEEDS=n runs n of them, and FROM=n starts at that one.
 */

import { expect, test, vi } from 'vitest';
import { newSeed } from '../../support/new-seed.ts';
import { play } from './random/play.ts';

// layout.test.ts plays programs with the layout.
vi.mock('../../../packages/bpmn/src/layout.ts', () => ({ layOut: (xml: string) => Promise.resolve(xml) }));
vi.mock('../../../packages/bpmn/src/warn.ts');

const count = Number(process.env['SEEDS'] ?? 300);
const from = Number(process.env['FROM'] ?? newSeed());

test(`${count} programs from the seed ${from} agree with the interpreter`, { timeout: 60_000 + count * 1_000 }, async () => {
  const verdicts = { agrees: 0, refused: 0, 'too long': 0, ambiguous: 0, fault: 0 };
  for (let seed = from; seed < from + count; seed++) {
    const { verdict, report } = await play(seed);
    if (verdict === 'fault') expect.fail(report);
    verdicts[verdict]++;
  }
  console.info(`Builder programs from the seed ${from}: ${JSON.stringify(verdicts)}`);
  expect(verdicts.agrees).toBeGreaterThanOrEqual(Math.floor(count * 0.85));
});

test('a subscription keeps its place among those of other runs', async () => {
  expect(await play(228_470_044)).toEqual({ verdict: 'agrees', report: '' });
});

const without = (pattern: RegExp) => (xml: string) => xml.replace(pattern, '');

test.each([
  ['passes share their variables', 5, without(/<millrace:isolatePasses>.*?<\/millrace:isolatePasses>/g)],
  ['passes keep shared variables', 47, without(/<millrace:shared .*?<\/millrace:shared>/g)],
  ['a call returns all variables', 26, without(/<millrace:returnChanges><\/millrace:returnChanges>/g)],
  ['an input swallows a result', 1, without(/(?<=<\/zeebe:ioMapping>)<millrace:propagateResult><\/millrace:propagateResult>/g)],
  ['an error loses its variables', 7, without(/(?<=<bpmn:extensionElements>)<millrace:propagateResult><\/millrace:propagateResult>/g)],
  ['an inclusive join waits for the path beside it', 1249, without(/<millrace:joinBranches .*?<\/millrace:joinBranches>/g)],
  ['an input reads a name as FEEL', 1, without(/ millrace:source="[^"]*"/g)],
  ['an input has another name', 1, without(/ millrace:target="[^"]*"/g)],
  ['a collection is read as FEEL', 24, without(/ millrace:inputCollection="[^"]*"/g)],
  ['an output is read as FEEL', 13, without(/ millrace:outputElement="[^"]*"/g)],
  ['a correlation key is read as FEEL', 1, without(/ millrace:correlationKey="[^"]*"/g)],
  ['a path ends without terminating', 7, without(/<bpmn:terminateEventDefinition><\/bpmn:terminateEventDefinition>/g)],
  ['a cancelled block forgets its steps', 2027, without(/<millrace:keepCompensation><\/millrace:keepCompensation>/g)],
  ['an error skips the blocks around an event sub-process', 2381, without(/<millrace:propagateErrors><\/millrace:propagateErrors>/g)],
  ['each event sub-process interrupts', 2011, without(/ isInterrupting="false"/g)],
  ['all steps are undone instead of one', 2101, without(/ activityRef="[^"]*"/g)],
  [
    'a signal carries nothing',
    2078,
    without(/(?<=<bpmn:intermediateThrowEvent [^>]*>)<bpmn:extensionElements>.*?<\/bpmn:extensionElements>/g),
  ],
])('finds a planted bug: %s', async (_name, seed, tamper) => {
  expect((await play(seed)).verdict).toBe('agrees');
  expect((await play(seed, tamper)).report).toMatch(/interpreter |never ends/);
});
