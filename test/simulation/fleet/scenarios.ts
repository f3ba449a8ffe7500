/** Directed scripts that take the place of random work. Each leads into a race that few seeds would meet, and the usual checks judge it. */
import type { Actors } from './actors.ts';
import type { Ask } from './clients.ts';
import { rootsOf } from './mover.ts';
import type { SimCluster } from './sim-fleet.ts';

/** Runs beside the loop of the world, so it waits with `fleet.pause`. */
type Scenario = (actors: Actors) => Promise<void>;

/** Time in which a healthy fleet spreads a change, and a time after which it has repeated a lost command. Milliseconds. */
const SPREAD_MS = 1_500;
const REPEATED_MS = 3_000;
/** A move has ended by then, and no proxy knows yet that its subscriptions are late. Milliseconds. */
export const MOVE_MS = 30;
/** Calls of each kind. Proxies and hashes spread them over the clusters. */
export const CALLS = 6;

export function several<T>(call: (index: number) => Promise<T>): Promise<readonly T[]> {
  return Promise.all(Array.from({ length: CALLS }, (_, index) => call(index)));
}

/** Creates one instance in each cluster that waits for a message with this key. */
function waitEverywhere({ fleet, clients }: Actors, key: string): Promise<readonly Ask[]> {
  return Promise.all(fleet.clusters.map(({ id }) => clients.create('wait', { key, requestId: `@${id}:${key}` })));
}

/** Creates instances of `roam`, and waits until they only wait for messages. */
export async function settleRoamers({ fleet, roamers }: Actors): Promise<void> {
  await several(() => roamers.create());
  await fleet.pause(SPREAD_MS);
}

/** Asks for all instances of the other clusters to move to this one. */
export function moveAllTo({ fleet, mover }: Actors, target: SimCluster): void {
  for (const processInstanceKey of fleet.clusters.filter((cluster) => cluster !== target).flatMap(rootsOf))
    void mover.submit({ processInstanceKey, clusterId: target.id });
}

const scenarios = {
  async 'instances of two clusters wait for one message'(actors) {
    await several(async (index) => {
      await waitEverywhere(actors, `k${index}`);
      await actors.clients.publish('paid', `k${index}`, false);
    });
  },

  async 'new clusters take the keys of buffered messages'({ fleet, clients, operator }) {
    // Cluster 2 is at the site of the founder, so that the founder stays a place of few of these keys.
    await several((index) => clients.publish('paid', `@2:k${index}`, false));
    for (const cluster of fleet.clusters.slice(1)) await operator.change('add', cluster);
  },

  async 'deliveries arrive, and their acknowledgements are lost'(actors) {
    const { fleet, clients } = actors;
    await several((index) => waitEverywhere(actors, `k${index}`));
    const repair = fleet.strays.lose('FLEET_DELIVERY', 'ACKNOWLEDGE');
    await several((index) => Promise.all([clients.create('pay', { key: `k${index}` }), clients.signal()]));
    await fleet.pause(REPEATED_MS);
    repair();
  },

  async 'calls are repeated while proxies have different lists'({ fleet, clients, operator }) {
    for (const [round, change] of (['drain', 'activate', 'drain', 'activate'] as const).entries()) {
      await operator.change(change, fleet.cluster(1));
      await several((index) => clients.create('plain', { requestId: `@1:r${round}.${index}` }));
      await clients.repeatLast(CALLS);
      await fleet.pause(SPREAD_MS);
    }
  },

  async 'messages are offered to the former address of a moved instance'(actors) {
    await settleRoamers(actors);
    const repair = actors.fleet.strays.lose('MESSAGE_SUBSCRIPTION', 'CREATE');
    moveAllTo(actors, actors.fleet.cluster(1));
    await actors.fleet.pause(MOVE_MS);
    await actors.roamers.publishToAll('note');
    await actors.roamers.publishToAll('ping');
    await actors.fleet.pause(SPREAD_MS);
    repair();
  },

  async 'the target of a move is removed before its verdict arrives'(actors) {
    const { fleet, operator, faults, roamers } = actors;
    const target = fleet.cluster(fleet.clusters.length - 1);
    await Promise.all([settleRoamers(actors), settleRoamers(actors)]);
    const repair = fleet.strays.lose('INSTANCE_MOVE', 'CONCLUDE');
    moveAllTo(actors, target);
    await fleet.pause(MOVE_MS);
    // Later subscriptions tell the partitions of the messages that the earlier keys have ended.
    await settleRoamers(actors);
    const bringBack = faults.takeAway(target);
    for (const change of ['lost', 'remove'] as const) {
      await fleet.pause(REPEATED_MS);
      await operator.change(change, target);
    }
    await fleet.pause(REPEATED_MS);
    repair();
    bringBack();
    // The first attempt is refused, and names the copies to cancel.
    for (let tries = 0; tries < CALLS && !fleet.seeds.has(target); tries++) {
      await fleet.pause(SPREAD_MS);
      await operator.change('add', target);
    }
    // Earlier messages would be exempt.
    await fleet.pause(REPEATED_MS + SPREAD_MS);
    await roamers.publishToAll('note');
  },

  async 'the home fails late in a cycle'({ fleet, mistakes }) {
    await fleet.pause(REPEATED_MS);
    await mistakes.make('formerHomeReturns');
  },

  async 'the instances of a clone are canceled, and those of the original wait'({ clients, mistakes }) {
    // Each waits in one cluster for a key that the other one owns.
    const keyOf = (index: number): string => `@${index % 2}:k${index}`;
    await several((index) => clients.create('wait', { key: keyOf(index), requestId: `@${1 - (index % 2)}:r${index}` }));
    await mistakes.make('emptiedClone');
    await several((index) => clients.publish('paid', keyOf(index), false));
  },

  async 'a cluster is declared lost while messages are offered to it'({ fleet, clients, operator, faults }) {
    await several((index) => clients.create('wait', { key: `@0:k${index}`, requestId: `@1:r${index}` }));
    const bringBack = faults.takeAway(fleet.cluster(1));
    await several((index) => clients.publish('paid', `@0:k${index}`, false));
    await fleet.pause(REPEATED_MS);
    await operator.change('lost', fleet.cluster(1));
    await fleet.pause(SPREAD_MS);
    bringBack();
  },
} as const satisfies Readonly<Record<string, Scenario>>;

export type ScenarioName = keyof typeof scenarios;

/** Plays a scenario in a fleet that has just been founded. */
export async function play(actors: Actors, name: ScenarioName): Promise<void> {
  await actors.world.pass(REPEATED_MS);
  await actors.world.settled(scenarios[name](actors), 'no answer: the scenario does not end');
}
