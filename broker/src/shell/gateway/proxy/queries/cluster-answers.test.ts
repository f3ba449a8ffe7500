/** Which clusters a query reaches, what it says of the others, and what a cluster does with a query that is not valid. */

import { expect, test } from 'vitest';
import { partitionNumber, wireKey } from '../../../../core/protocol/key.ts';
import { status } from '../../../../core/protocol/status.ts';
import { AskRequest } from '../../../../gen/proto/millrace/fleet/v1/queries.ts';
import type { AnswerSource } from '../../../downstream/read-model/answer-source.ts';
import { MergedReadModel } from '../../../downstream/read-model/merged-read-model.ts';
import type { QueryOptions } from '../../../downstream/read-model/queries.ts';
import type { StreamListener } from '../../fleet/channel.ts';
import { definitionKeysOf } from '../../fleet/definition-keys.ts';
import { Caller } from '../../service/authorization/caller.ts';
import type { GatewayContext } from '../../service/context/gateway-context.ts';
import { answerProxy } from '../../service/proxied/queries.ts';
import { refuse } from '../../service/requests/refusal.ts';
import type { Clusters } from '../clusters.ts';
import type { ChangeNotices } from './change-notices.ts';
import { ClusterAnswers } from './cluster-answers.ts';

const FRESH = { behindMs: 0, completeSince: null };
const REPLIES = {
  up: JSON.stringify({ answers: [{ items: [], count: 1, hasMore: false }], freshness: FRESH }),
  'aware of cluster 1': JSON.stringify({ answers: [{ items: [], count: 1, hasMore: false }], freshness: FRESH, clusterIds: [0, 1] }),
  'without history': JSON.stringify({ refusal: { kind: 'unavailable', problem: 'there is no history', isLasting: true } }),
  strict: JSON.stringify({ refusal: { kind: 'denied', problem: 'bob may not read' } }),
  'cut off': '{"answers":[',
};
type Kind = keyof typeof REPLIES | 'down' | 'foreign' | 'lost' | 'unknown';

/** Each cluster that answers has one match. */
function fleetOf(...kinds: readonly Kind[]): MergedReadModel {
  const whole = kinds.map((kind, id) => ({
    id,
    entry: { addresses: [`host-${id}:26500`], isForeign: kind === 'foreign', state: kind === 'lost' ? 'lost' : 'active' },
    unavailable: kind === 'down' ? refuse(status.UNAVAILABLE, `cluster ${id} is down`) : undefined,
    definitionKeys: definitionKeysOf(id, 0),
    channel: {
      stream(_method: unknown, listener: StreamListener<{ piece: Buffer }>) {
        const end = (): void => {
          listener.message({ piece: Buffer.from(REPLIES[kind === 'unknown' ? 'up' : (kind as keyof typeof REPLIES)]) });
          listener.ended(undefined);
        };
        return { write() {}, cancel() {}, end: () => queueMicrotask(end) };
      },
    },
  }));
  const all = whole.filter(({ id }) => kinds[id] !== 'unknown');
  const lookUp = async () => {
    all.splice(0, all.length, ...whole);
    return refuse(status.NOT_FOUND, 'no such cluster');
  };
  const noneAvailable = () => refuse(status.UNAVAILABLE, 'the proxy does not know its clusters yet');
  const clusters = { all, home: () => all[0], lookUp, noneAvailable } as unknown as Clusters;
  return new MergedReadModel(new ClusterAnswers(clusters, {} as ChangeNotices));
}

const keyIn = (clusterId: number): string => String(wireKey(partitionNumber(clusterId, 1), 7));

test('foreign and lost clusters fail no search, and are named', async () => {
  expect(await fleetOf('up', 'foreign', 'up', 'lost').search('jobs', {})).toMatchObject({
    totalItems: 2,
    missingClusters: [
      { clusterId: 1, cause: 'foreign', reason: expect.stringContaining('host-1:26500') },
      { clusterId: 3, cause: 'lost' },
    ],
  });
});

test.each(['down', 'without history', 'cut off'] as const)('a cluster that is %s fails a search, unless it is partial', async (kind) => {
  const fleet = fleetOf('up', kind);
  expect(await fleet.search('jobs', {})).toMatchObject({ kind: 'unavailable', problem: expect.stringMatching(/^cluster 1\b/) });
  expect(await fleet.search('jobs', {}, { isPartial: true })).toMatchObject({
    totalItems: 1,
    missingClusters: [{ clusterId: 1, cause: 'unavailable' }],
  });
});

test('a search covers a cluster of which the proxy learns from an answer, and is answered if that has left', async () => {
  expect(await fleetOf('aware of cluster 1', 'unknown').search('jobs', {})).toMatchObject({ totalItems: 2 });
  expect(await fleetOf('aware of cluster 1').search('jobs', {})).toMatchObject({ totalItems: 1 });
});

test('a proxy that has no list yet does not say that nothing was found', async () => {
  const refused = { kind: 'unavailable', problem: 'the proxy does not know its clusters yet' };
  expect([await fleetOf().search('jobs', {}), await fleetOf().get('jobs', keyIn(0))]).toEqual([refused, refused]);
});

test('the caller is told which clusters have answered', async () => {
  const answered: number[] = [];
  await fleetOf('up', 'foreign', 'cut off', 'up', 'lost').search(
    'jobs',
    {},
    { isPartial: true, onAnswered: (ids) => answered.push(...ids) },
  );
  expect(answered).toEqual([0, 3]);
});

test('a partial answer hides no refusal, and is never of no cluster at all', async () => {
  expect(await fleetOf('up', 'strict').search('jobs', {}, { isPartial: true })).toEqual({
    kind: 'denied',
    problem: 'cluster 1: bob may not read',
  });
  expect(await fleetOf('down', 'foreign').search('jobs', {}, { isPartial: true })).toMatchObject({ problem: 'cluster 0 is down' });
});

test('keys choose a cluster only if all must be of that one', async () => {
  const fleet = fleetOf('up', 'down', 'foreign');
  expect(await fleet.search('jobs', { filter: { jobKey: { $in: [keyIn(0)] } } })).toMatchObject({ totalItems: 1 });
  for (const filter of [{ jobKey: { $in: [keyIn(0), keyIn(1)] } }, { jobKey: { $neq: keyIn(0) } }, { processDefinitionKey: keyIn(0) }])
    expect(await fleet.search('jobs', { filter })).toMatchObject({ kind: 'unavailable' });
  expect(await fleet.get('jobs', keyIn(2))).toMatchObject({ isLasting: true, problem: expect.stringContaining('foreign') });
  expect(await fleet.get('jobs', keyIn(9))).toMatchObject({ item: undefined });
});

/** Resolves with the problem, or with the options that reach the partitions. */
async function askCluster(sent: unknown, operation = 'search', caller?: Caller): Promise<object> {
  let asked: QueryOptions | undefined;
  const ask: AnswerSource['ask'] = (_query, options) => {
    asked = options;
    return Promise.resolve({ answers: [], freshness: FRESH });
  };
  const context = { readModel: () => new MergedReadModel({ ask } as AnswerSource) } as unknown as GatewayContext;
  const request = AskRequest.fromPartial({ json: typeof sent === 'string' ? sent : JSON.stringify(sent), operation });
  const answer = await answerProxy(request, context, caller, new AbortController().signal);
  return asked ?? answer;
}

const query = { kind: 'get', collection: 'jobs', key: '1' };

test.each([
  ['{', 'not a JSON object'],
  [{ question: { kind: 'count' } }, 'knows no kind of query "count"'],
  [{ question: { ...query, collection: 'constructor' } }, 'knows no collection'],
  [{ question: { ...query, key: 1 } }, "'key' is not a string"],
  [{ question: { kind: 'statistics', name: 'toString', about: {} } }, 'knows no statistic'],
  [{ question: { kind: 'items', collection: 'jobs', keys: ['1'] } }, "'keys' is not a list"],
  [{ question: { kind: 'search', collection: 'jobs', search: { sort: [null] } } }, "wrong 'sort'"],
  [{ question: { kind: 'search', collection: 'jobs', search: { filter: { type: { $like: 'x'.repeat(10_001) } } } } }, 'use at most'],
  [{ question: query, visible: [{ tenantIds: 'a' }] }, "'visible' is not a list"],
])('a cluster refuses the query %#', async (sent, problem) => {
  expect(await askCluster(sent)).toEqual({ kind: 'invalid', problem: expect.stringContaining(problem) });
});

test('a cluster shows what both its rules and the proxy allow, for the operation that asks', async () => {
  const bob = new Caller('bob', [], [{ who: ['bob'], may: ['read'], processes: ['order', 'refund'] }]);
  expect(await askCluster({ question: query, visible: [{ processIds: ['order', 'payroll'] }] }, 'search', bob)).toMatchObject({
    visible: [{ processIds: ['order'] }],
  });
  expect(await askCluster({ question: query }, 'createBatchOperation', bob)).toMatchObject({ kind: 'denied' });
  expect(await askCluster({ question: query }, 'topology', bob)).toMatchObject({ kind: 'invalid' });
});
