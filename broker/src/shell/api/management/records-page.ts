/** Sends committed records as lines of JSON, in log order and as fast as the reader wants. */

import { once } from 'node:events';
import type { ServerResponse } from 'node:http';
import { withoutCredentials } from '@millrace/proto/redaction';
import { type RecordOrigin, recordJson, recordOrigin } from '../../../core/protocol/record-json.ts';
import { committedRecords } from '../../gateway/service/records/committed-records.ts';
import { isNamed } from '../../gateway/service/routing/router.ts';
import type { Partition } from '../../partition/replica/partition.ts';
import { createSharedAbort } from '../../platform/shared-abort.ts';
import { answerJson, type ManagementView, type PageRequest } from './page-request.ts';

/** Most records that are read at once. */
const BATCH_RECORDS = 256;
/**
 * Response header with the first position of the log, as `partition=position` for each partition.
 */
export const FIRST_POSITION_HEADER = 'millrace-first-position';
export const RECORDS_HEADERS = { 'content-type': 'application/x-ndjson; charset=utf-8', 'cache-control': 'no-store' };

/**
 * Query parameters: `partition` (default: all), `from` (first position; default: the first one of
 * the log), and `follow` (default: false, the response ends with the last record that is committed
 * now).
 */
export async function answerRecords({ response, url, view, closing }: PageRequest): Promise<void> {
  const partitions = partitionsOf(url, view);
  const from = Number(url.searchParams.get('from') ?? 0);
  if (partitions === undefined) return answerJson(response, 404, { error: `unknown partition '${url.searchParams.get('partition')}'` });
  if (!Number.isSafeInteger(from) || from < 0)
    return answerJson(response, 400, { error: `'from' is '${url.searchParams.get('from')}': use a position, 0 or more` });
  const stopped = createSharedAbort();
  response.on('close', () => stopped.abort());
  const stop = (): void => stopped.abort();
  closing.addEventListener('abort', stop, { once: true });
  const firsts = partitions.map((partition) => `${partition.id}=${partition.status().firstPosition}`);
  response.writeHead(200, { ...RECORDS_HEADERS, [FIRST_POSITION_HEADER]: firsts.join(',') });
  response.flushHeaders();
  const follow = url.searchParams.get('follow') === 'true';
  try {
    await Promise.all(
      partitions.map((partition) =>
        writeRecords(
          response,
          partition,
          recordOrigin(view.cluster.clusterId, partition.id, view.cluster.version),
          from,
          follow,
          stopped.signal,
        ),
      ),
    );
    // If the read was cut short, break the connection: only that tells the reader that records are missing. An error breaks it too.
    if (follow || !stopped.signal.aborted) response.end();
    else response.destroy();
  } finally {
    closing.removeEventListener('abort', stop);
  }
}

async function writeRecords(
  response: ServerResponse,
  partition: Partition,
  origin: RecordOrigin,
  from: number,
  follow: boolean,
  stopped: AbortSignal,
): Promise<void> {
  const range = { from: Math.max(from, partition.status().firstPosition), follow, batchMax: BATCH_RECORDS };
  for await (const records of committedRecords(partition, range, stopped)) {
    const lines = records.map((record) => `${recordJson(record, origin, withoutCredentials)}\n`).join('');
    if (!response.write(lines)) await once(response, 'drain', { signal: stopped }).catch(() => undefined);
  }
}

function partitionsOf(url: URL, view: ManagementView): readonly Partition[] | undefined {
  const wanted = url.searchParams.get('partition');
  if (wanted === null) return view.partitions();
  const found = view.partitions().filter((partition) => isNamed(partition, Number(wanted)));
  return found.length === 0 ? undefined : found;
}
