/** When no broker answers, the caller gets the reason that says most. */
import { expect, test } from 'vitest';
import type { PeerRequests } from '../../cluster/peers/peer-requests.ts';
import { remoteQueries } from './remote-queries.ts';

const answers: Readonly<Record<string, object>> = {
  leader: { refusal: { kind: 'unavailable', problem: 'the database has other data' } },
  follower: { refusal: { kind: 'unavailable', problem: 'not here' }, isAbsent: true },
  silent: { problem: 'timed out' },
};

test.each([
  [['leader', 'follower', 'silent'], 'the database has other data'],
  [['silent', 'follower', 'leader'], 'the database has other data'],
  [['silent', 'follower'], 'broker silent does not answer'],
  [['follower'], 'no broker has the history of partition 1'],
])('of %j: %s', async (brokers, reason) => {
  const requests = { ask: (broker: string) => Promise.resolve(answers[broker]) } as unknown as PeerRequests;
  const answer = await remoteQueries(requests, { othersWith: () => brokers }, 0)(1, { kind: 'file', key: '1' }, {});
  expect(answer).toMatchObject({ problem: expect.stringContaining(reason) });
});
