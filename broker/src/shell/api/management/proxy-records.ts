/** The page `/records` of a proxy: the records of all clusters. Partitions are named by their numbers, as in keys. */
import { once } from 'node:events';
import { FollowRequest, type FollowResponse } from '@millrace/proto/v1/records';
import { partitionNumber } from '../../../core/protocol/key.ts';
import type { FollowOutput } from '../../gateway/service/context/repairs.ts';
import { invalidRequest, refusedRequest } from '../http/problem-document.ts';
import { type PageRequest, startedGateway } from './page-request.ts';
import type { ProxyView } from './proxy-pages.ts';
import { FIRST_POSITION_HEADER, RECORDS_HEADERS } from './records-page.ts';

/** Streams the records as lines of JSON. Query parameters, as for a broker: `partition`, `from` (first position) and `follow`. */
export async function answerProxyRecords(page: PageRequest<ProxyView>): Promise<void> {
  const { response, url, closing } = page;
  const [partition, from] = [wholeNumber(url, 'partition'), BigInt(wholeNumber(url, 'from') ?? 0)];
  const partitionIds = partition === undefined ? [] : [partition];
  const gone = new AbortController();
  response.on('close', () => gone.abort());
  const signal = AbortSignal.any([gone.signal, closing]);
  const read = async (request: Partial<FollowRequest>, send: FollowOutput['send']): Promise<void> => {
    const call = {
      request: FollowRequest.create({ partitionIds, ...request }),
      signal,
      openOutput: () => ({ send, close: () => undefined }),
    };
    const refusal = await startedGateway(page).repairs.follow(call, page);
    if (refusal !== undefined) throw refusedRequest(refusal);
  };
  // A first read from beyond the end gets no records, but one message for each partition that says where its log begins.
  const firsts = new Map<number, bigint>();
  await read({ after: behindAll(page.view) }, async ({ partitionId, firstPosition }) => void firsts.set(partitionId, firstPosition));
  response.writeHead(200, {
    ...RECORDS_HEADERS,
    [FIRST_POSITION_HEADER]: [...firsts]
      .map((first) => first.join('='))
      .sort()
      .join(','),
  });
  response.flushHeaders();
  const after = [...firsts].flatMap(([partitionId, first]) => (from > first ? { partitionId, position: from - 1n } : []));
  const follow = url.searchParams.get('follow') === 'true';
  await read({ after, follow, includeJson: true }, async ({ records }: FollowResponse, stopped) => {
    const lines = records.map(({ json }) => `${json}\n`).join('');
    if (!response.write(lines)) await once(response, 'drain', { signal: stopped }).catch(() => undefined);
  });
  // If the read was cut short, break the connection: only that tells the reader that records are missing.
  if (follow || !signal.aborted) response.end();
  else response.destroy();
}

function behindAll({ clusters }: ProxyView): FollowRequest['after'] {
  const position = BigInt(Number.MAX_SAFE_INTEGER - 1);
  return clusters.all.flatMap(({ id, entry }) =>
    Array.from({ length: entry.partitionCount }, (_, index) => ({ partitionId: partitionNumber(id, index + 1), position })),
  );
}

function wholeNumber({ searchParams }: URL, name: string): number | undefined {
  const text = searchParams.get(name);
  if (text !== null && !/^\d{1,15}$/.test(text)) throw invalidRequest(`'${name}' is '${text}': use a whole number, 0 or more`);
  return text === null ? undefined : Number(text);
}
