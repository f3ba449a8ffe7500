/** An application with all stories of runs and steps. A release runs it to fill a fixture, and a later build goes on with it. */
import type { Client } from '@millrace/client';
import type { RunningWorker } from '@millrace/worker';
import { ENDS, itemsOf, type OutboxRows, openSealing, RECORDED_AT } from '../jobs/application.ts';
import { runStories } from './run-stories.ts';
import { type Cast, Stage } from './stage.ts';
import { stepStories } from './step-stories.ts';
import { MINUTE_MS, type Story } from './story.ts';

export const stories: Readonly<Record<string, Story>> = { ...runStories, ...stepStories };

/** The release begins each story once in each round, a minute apart. In the first round, it keeps no waiting instance in memory. */
export const ROUNDS = ['paged', ...ENDS] as const;
export type Round = (typeof ROUNDS)[number];

/** The options of the jobs in the outbox. */
export const RELAYED = { sequence: 'relayed ä', queue: 'relayed', tags: ['relayed'] } as const;

/** What a test must know about a fixture. */
export interface RunContents {
  readonly notes: Cast['notes'];
  /** The last answer of the release to {@link listAll}. */
  readonly listed: object;
  readonly outbox: OutboxRows;
}

export interface Application {
  readonly client: Client;
  readonly plays: readonly { readonly story: Story; readonly stage: Stage }[];
  startWorker(): RunningWorker;
}

/** The broker's time after so many rounds. */
export function timeAfter(rounds: number): Date {
  return new Date(RECORDED_AT.getTime() + rounds * MINUTE_MS);
}

/** Connects the stories of some rounds to a broker, with the codec's folders in `home`. */
export function connect(
  build: Pick<Cast, 'by' | 'sdk' | 'notes' | 'releaseLevel'>,
  home: string,
  address: string,
  rounds: readonly Round[],
): Application {
  const { sdk } = build;
  const sealing = openSealing(sdk, home, { texts: true });
  const connection = { address, codec: sealing.codec };
  const client = sdk.client.createClient({ ...connection, env: {} });
  const plays = rounds.flatMap((round) =>
    Object.entries(stories).map(([name, story]) => ({
      story,
      stage: new Stage({ ...build, ...sealing, client }, `${name}-${round}`, timeAfter(ROUNDS.indexOf(round)).getTime()),
    })),
  );
  const declared = plays.reduce(
    (before, { story, stage }) => before.task(stage.job, (job, ctx) => story.handle(stage, job, ctx)),
    sdk.worker.worker({ ...connection, max: 4 * plays.length, steps: 'strict', log: sdk.worker.silentLogger }),
  );
  return { client, plays, startWorker: () => declared.run() };
}

/** All runs by their key, and the schedules. */
export async function listAll(client: Client): Promise<object> {
  const runs = await itemsOf(client.runs.list());
  return { runs: Object.fromEntries(runs.map((run) => [run.key, run])), schedules: await client.schedules.list() };
}
