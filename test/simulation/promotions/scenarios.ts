/** Directed calls around the forced promotion of cluster 0, which is the home. See also `../fleet/scenarios.ts`. */
import type { Actors } from '../fleet/actors.ts';
import { CALLS, MOVE_MS, moveAllTo, settleRoamers, several } from '../fleet/scenarios.ts';
import { LOSS_MS_MAX } from '../world/archive-loss.ts';

export interface Scenario {
  /** The site fails when this has ended. */
  before?(actors: Actors): Promise<unknown>;
  /** Begins with the failure, and runs beside the promotion. */
  during?(actors: Actors): Promise<unknown>;
}

/** Time between two rounds of calls, in milliseconds. All rounds outlast a promotion. */
const ROUND_MS = 500;
const ROUNDS = 20;
/** Most firings of the timer start event are over by then. Each that goes to another cluster causes an upload. Milliseconds. */
const CYCLE_MS = 7_000;

async function inRounds({ fleet }: Actors, call: (round: number) => unknown): Promise<void> {
  for (let round = 0; round < ROUNDS; round++, await fleet.pause(ROUND_MS)) call(round);
}

/** The archive gets instances of cluster 0 that wait for keys of cluster 1, and the other way round. */
async function archiveWaits({ fleet, clients }: Actors): Promise<void> {
  await several((index) => clients.create('wait', { key: `@0:k${index}`, requestId: `@1:r${index}` }));
  await several((index) => clients.create('wait', { key: `@1:k${index}`, requestId: `@0:r${index}` }));
  await fleet.pause(LOSS_MS_MAX);
}

export const scenarios = {
  'messages are offered to the failed site': {
    before: archiveWaits,
    during: ({ clients }) => several((index) => clients.publish('paid', `@1:k${index}`, false)),
  },
  'calls are repeated while the promoted cluster joins again': {
    before: archiveWaits,
    async during(actors) {
      // It joins until the subscriptions are open again.
      const repair = actors.fleet.strays.lose('MESSAGE_SUBSCRIPTION', 'CREATE');
      await inRounds(actors, () => actors.clients.repeatLast(CALLS));
      repair();
    },
  },
  'instances have moved, and their messages wait at the former addresses': {
    async before(actors) {
      const { fleet, roamers } = actors;
      await Promise.all([settleRoamers(actors), settleRoamers(actors)]);
      fleet.strays.lose('MESSAGE_SUBSCRIPTION', 'CREATE');
      for (const cluster of fleet.clusters) moveAllTo(actors, cluster);
      await fleet.pause(MOVE_MS);
      await roamers.publishToAll('ping');
      await fleet.pause(LOSS_MS_MAX);
    },
    async during({ fleet }) {
      const repair = fleet.strays.lose('MESSAGE_SUBSCRIPTION', 'CREATE');
      await fleet.pause(ROUNDS * ROUND_MS);
      repair();
    },
  },
  'the former home takes a deployment': { during: ({ clients }) => clients.deployPlain() },
  'the site has long sent nothing to other clusters': {
    async before(actors) {
      await actors.fleet.pause(CYCLE_MS);
      await inRounds(actors, (round) => actors.clients.create('plain', { requestId: `@0:r${round}` }));
    },
  },
} as const satisfies Readonly<Record<string, Scenario>>;

export type ScenarioName = keyof typeof scenarios;
