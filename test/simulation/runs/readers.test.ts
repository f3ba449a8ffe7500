/** Readers get each output once and in order, through crashes, moves and their own reconnections. */
import { expect } from 'vitest';
import { Outputs } from '../../../broker/src/core/engine/state/outputs.ts';
import { EventCursor } from '../../../broker/src/shell/gateway/service/runs/event-cursor.ts';
import { createSeededRandom } from '../../../broker/src/shell/platform/random.ts';
import { method, withMember } from '../planted-member.ts';
import { testEvent, testPlantedBugs } from '../seed-tests.ts';
import { Readers } from './readers.ts';
import { crashWalks, fleetWalks } from './walk-stages.ts';

const onlyReaders = (client: ConstructorParameters<typeof Readers>[0]) => {
  const readers = client.world.add(new Readers(client));
  return () => readers.begin();
};
const crashes = (seed: number) => crashWalks(createSeededRandom(seed), onlyReaders);
const moves = (seed: number) => fleetWalks(createSeededRandom(seed), onlyReaders);

testEvent('readers go on while leaders crash', 1, crashes, 'reconnections');
testEvent('readers go on while runs move between clusters', 1, moves, 'reconnections');

const bugs = [
  {
    name: 'each event has the cursor of the last one of its response',
    breaks: /^wrong output/,
    stage: crashes,
    member: method(EventCursor.prototype, 'advance', (sound, page) => {
      const events = sound(page);
      return Array.isArray(events) ? events.map((event) => ({ ...event, cursor: events.at(-1)?.cursor ?? '' })) : events;
    }),
  },
  {
    name: 'a run forgets which outputs a lease has sent',
    breaks: /^wrong output/,
    stage: crashes,
    member: method(Outputs.prototype, 'append', (sound, key, head, items) => sound(key, { ...head, writers: [] }, items)),
  },
  {
    name: 'a move leaves the first output behind',
    breaks: /^wrong output/,
    stage: moves,
    member: method(Outputs.prototype, 'whole', (sound, key) => {
      const whole = sound(key);
      return whole && { ...whole, items: whole.items.slice(1) };
    }),
  },
];

testPlantedBugs(bugs, ({ member, stage }, seed) => withMember(member, () => stage(seed)), {
  found: async ({ stage }, seed) => expect((await stage(seed)).failure).toBe(''),
});
