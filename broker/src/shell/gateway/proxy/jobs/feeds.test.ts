/** When a feed sends what the proxy has to say. */
import { expect, test } from 'vitest';
import type { FeedRequest } from '../../../../gen/proto/millrace/fleet/v1/job_feed.ts';
import { atEndOfRound } from '../../../platform/event-loop.ts';
import type { Channel } from '../../fleet/channel.ts';
import { definitionKeysOf } from '../../fleet/definition-keys.ts';
import type { JobSelection } from '../../service/context/job-source.ts';
import type { Offer } from './cluster-jobs.ts';
import { Feeds } from './feeds.ts';

const ignore = (): void => undefined;
const endOfRound = (): Promise<void> => new Promise(atEndOfRound);

/** `sent` has the requests of all callers' streams, in their order. */
function openFeeds(): { sent: FeedRequest[]; offerOf(name: string): Offer } {
  const sent: FeedRequest[] = [];
  const channel = { stream: () => ({ write: (request: FeedRequest) => sent.push(request) }) } as unknown as Channel;
  const feeds = new Feeds({ id: 0, sendsJobs: true, channel, definitionKeys: definitionKeysOf(0, 0) }, { schedule: () => ignore });
  const selection = { type: 'work', worker: 'w', timeoutMs: 1000, fetchVariables: [], tenantIds: [] };
  const listener = { jobs: ignore, answered: ignore, ended: ignore };
  return { sent, offerOf: (name) => feeds.open({ ...selection, caller: { name } } as unknown as JobSelection, listener) };
}

test('the credits of one round of the event loop leave in one message', async () => {
  const { sent, offerOf } = openFeeds();
  const offer = offerOf('ann');
  for (const credits of [1, 2, 3]) {
    offer.grant(credits, 0);
    await Promise.resolve();
  }
  await endOfRound();
  expect(sent.map(({ grants }) => grants.map(({ credits }) => credits))).toEqual([[1, 2, 3]]);
});

test("an offer is withdrawn before another caller's query leaves, even if that caller had credits to send", async () => {
  const { sent, offerOf } = openFeeds();
  const [asking, holding] = [offerOf('ann'), offerOf('bob')];
  asking.grant(1, 0);
  holding.withdraw();
  asking.grant(0, 1);
  await endOfRound();
  expect(sent).toMatchObject([{ withdrawn: [1] }, { grants: [{ question: 0 }, { question: 1 }] }]);
});
