/** Tests the transitions of a replica, and the invariants that they assert. */
import { expect, test, vi } from 'vitest';
import { MemoryStore } from '../store/memory-store.ts';
import { type ReplicaEvent, type ReplicaFacts, type ReplicaState, standingOf, transition } from './replica-state.ts';
import { ReplicaGroup } from './testing/replica-group.ts';

type Event = ReplicaEvent<string>['kind'];

const ELECTED: ReplicaFacts = {
  isElected: true,
  hasAppliedOwnTerm: true,
  committedPosition: 100,
  processedPosition: 90,
  storedPosition: 50,
  durablePosition: 40,
  firstLogPosition: 41,
};

/** Runs events from the first state on. `last`: facts of the last one. */
function after(events: readonly Event[], last: Partial<ReplicaFacts> = {}): ReplicaState<string> {
  return events.reduce<ReplicaState<string>>(
    (state, kind, index) =>
      transition(
        state,
        { kind, leader: 'loop', reason: `fault ${index}` },
        { ...ELECTED, isElected: kind !== 'stepDown', ...(index === events.length - 1 && last) },
      ),
    { kind: 'opening' },
  );
}

test('in each working state, only its own events are possible', () => {
  const ways: Record<string, readonly Event[]> = {
    opening: [],
    following: ['follow'],
    leading: ['lead'],
    handingOver: ['lead', 'handOver'],
    steppingDown: ['lead', 'stepDown'],
    installing: ['follow', 'install'],
  };
  const events: readonly Event[] = ['follow', 'lead', 'handOver', 'stepDown', 'rolledBack', 'install', 'installed', 'closed'];
  const possible = Object.entries(ways).flatMap(([from, way]) =>
    events.flatMap((event) => {
      try {
        return `${from} -${event}-> ${after([...way, event]).kind}`;
      } catch {
        return [];
      }
    }),
  );
  expect(possible).toEqual([
    'opening -follow-> following',
    'opening -lead-> leading',
    'following -lead-> leading',
    'following -install-> installing',
    'leading -handOver-> handingOver',
    'leading -stepDown-> steppingDown',
    'handingOver -stepDown-> steppingDown',
    'steppingDown -rolledBack-> following',
    'installing -installed-> following',
  ]);
});

test.each<[readonly Event[], Partial<ReplicaFacts>, string]>([
  [['follow', 'lead'], { hasAppliedOwnTerm: false }, 'an entry of its own term'],
  [['follow', 'lead'], { isElected: false }, 'an entry of its own term'],
  [['follow', 'lead'], { storedPosition: 101 }, 'all events of the stored state'],
  [['follow', 'install', 'installed'], { firstLogPosition: 42 }, 'everything behind the durable position'],
  [['lead', 'stepDown'], { isElected: true }, 'hands over before it steps down'],
  [['lead', 'stepDown', 'rolledBack'], { processedPosition: 101 }, 'only committed results'],
  [['follow', 'fail', 'lead'], {}, 'processes nothing'],
  [['follow', 'close', 'lead'], {}, 'processes nothing'],
])('%j with %j breaks an invariant', (events, facts, invariant) => {
  expect(() => after(events, facts)).toThrow(invariant);
});

test('a failure is final, keeps its first reason, and gives the lead up', () => {
  expect(after(['lead', 'fail'])).toEqual({ kind: 'failed', leader: 'loop', failure: 'fault 1' });
  const failed = after(['lead', 'fail', 'stepDown', 'fail', 'rolledBack', 'install', 'installed']);
  expect([failed, standingOf(failed)]).toEqual([{ kind: 'failed', leader: undefined, failure: 'fault 1' }, 'resigned']);
  expect(after(['follow', 'close', 'fail', 'closed'])).toEqual({ kind: 'closed', leader: undefined, failure: 'fault 2' });
});

test('a replica does not stand for election while its state is rolled back', () => {
  expect([after(['lead', 'stepDown']), after(['lead', 'stepDown', 'rolledBack'])].map(standingOf)).toEqual(['abstains', 'stands']);
});

test('a running replica that breaks an invariant fails, and another one leads', async () => {
  const group = new ReplicaGroup(3);
  for (const id of group.ids) await group.start(id);
  const leader = await group.leader();
  const ahead = vi.spyOn(MemoryStore.prototype, 'committedPosition', 'get').mockReturnValue(1_000_000);
  group.kill(leader);
  const others = group.ids.filter((id) => id !== leader);
  const reasons = (): string => others.map((id) => group.partition(id).status().reason).join('');
  for (let ms = 0; ms < 5_000 && reasons() === ''; ms++) await group.scheduler.runFor(1);
  ahead.mockRestore();
  expect(reasons()).toContain('the log has all events of the stored state');
  expect(group.partition(await group.leader(others)).status().health).toBe('healthy');
});
