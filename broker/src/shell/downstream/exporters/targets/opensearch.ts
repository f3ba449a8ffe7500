/**
 * Writes records into OpenSearch or Elasticsearch. Indexes, aliases, ids and fields have the names of
 * Zeebe's exporter, so that dashboards for them work. Each record has an id, so a repeated one
 * replaces itself. The guide on exporters has the options.
 */

import { parseRetentionMs } from '../../../platform/duration.ts';
import { systemPlatform } from '../../../platform/platform.ts';
import { errorText } from '../error-text.ts';
import type { BrokerBatch, ExportedPartition, ExportedRecord, Exporter, ExporterContext } from '../exporter.ts';
import { BULK_BYTES, BulkWriter, type Document } from './opensearch-bulk.ts';
import { deleteOldIndexes, indexWordOf } from './opensearch-retention.ts';
import { RefusedRequest, SearchServer } from './opensearch-server.ts';

const DELAY_MS = 1_000;
/** Time between two looks for old indexes, in milliseconds. */
const RETENTION_POLL_MS = 3_600_000;
const BAD_REQUEST = 400;
/** One replica, and none on a single node: that would stay yellow, and count the missing shards against its limit. */
const SETTINGS_DEFAULT = { auto_expand_replicas: '0-1' };
/** Bits of the counter in `sequence`, as in keys. */
const COUNTER_BITS = 51n;
/** Longer texts are stored, but cannot be searched. */
const KEYWORD_CHARACTERS_MAX = 8_191;
/** The priority of our index templates. Zeebe's have 20, and those of its older versions match our indexes too, so ours must win. */
const PRIORITY = 30;
/** Texts that are found by their words, as with Zeebe. All others are found as a whole. */
const TEXTS = [
  'rejectionReason',
  'errorMessage',
  'errorCode',
  'exceptionMessage',
  'stacktrace',
  'stackTrace',
  'resourceName',
  'correlationKey',
  'candidateGroupsList',
  'candidateUsersList',
  'changedAttributes',
  'deniedReason',
  'action',
];
/** Objects that can have any names. They have no fields of their own, because a server limits the number of those. */
const OPEN_OBJECTS = ['variables', 'customHeaders', 'commandValue'];

export function createExporter(context: ExporterContext): Exporter {
  const { prefix = 'zeebe-record' } = context.options;
  const server = new SearchServer(context.options);
  const writer = new BulkWriter(server);
  const settings = settingsOf(context.options);
  const deleteOld = retentionOf(context, server, prefix);
  /** Value types and versions that have their template. */
  const prepared = new Set<string>();
  return {
    batch: { bytes: BULK_BYTES, delayMs: DELAY_MS },
    async export(batch: BrokerBatch) {
      const records = [...batch.records()];
      // First, because a server without a free shard takes no record until old indexes are gone.
      await deleteOld(records.at(-1));
      const documents: Document[] = [];
      try {
        for (const record of records) {
          const word = indexWordOf(record.valueType);
          const family = `${prefix}_${word}_${record.brokerVersion}`;
          if (!prepared.has(family)) await putTemplate(server, family, `${prefix}-${word}`, settings);
          prepared.add(family);
          documents.push({ record, action: actionOf(family, record), source: documentOf(batch.partition, record) });
        }
        await writer.store(documents, batch);
      } catch (error) {
        // The server may have been replaced by an empty one, so put the templates again.
        prepared.clear();
        throw error;
      }
    },
  };
}

/** The settings of new indexes that the options ask for. */
function settingsOf({ shards, replicas }: ExporterContext['options']): object {
  if (shards !== undefined && !/^[1-9]\d{0,2}$/.test(shards)) throw new Error(`option 'shards' is '${shards}': use a number from 1 to 999`);
  if (replicas !== undefined && !/^\d{1,2}$/.test(replicas))
    throw new Error(`option 'replicas' is '${replicas}': use a number from 0 to 99`);
  return { ...(shards && { number_of_shards: Number(shards) }), ...(replicas && { number_of_replicas: Number(replicas) }) };
}

/** Returns the function that deletes old indexes from time to time. It never rejects: the export is more important. */
function retentionOf(
  context: ExporterContext,
  server: SearchServer,
  prefix: string,
): (newest: ExportedRecord | undefined) => Promise<void> {
  const { retention } = context.options;
  if (retention === undefined) return () => Promise.resolve();
  const keepMs = parseRetentionMs(retention) || undefined;
  if (keepMs === undefined) throw new Error(`option 'retention' is '${retention}': use a time such as 30d`);
  const { clock } = systemPlatform;
  let nextPollMs = Number.NEGATIVE_INFINITY;
  return async (newest) => {
    const nowMs = context.trustedNowMs?.();
    if (newest === undefined || nowMs === undefined || clock.monotonicMs() < nextPollMs) return;
    nextPollMs = clock.monotonicMs() + RETENTION_POLL_MS;
    try {
      // Take the earlier of the clock and the newest record's time, so that one wrong time cannot delete indexes.
      if (await deleteOldIndexes(server, prefix, Math.min(nowMs, newest.timestampMs) - keepMs)) nextPollMs = clock.monotonicMs();
    } catch (error) {
      context.log.warn(`old indexes cannot be deleted, and are tried again in an hour: ${errorText(error)}`);
    }
  };
}

async function putTemplate(server: SearchServer, family: string, alias: string, settings: object): Promise<void> {
  const put = (all: object): Promise<unknown> =>
    server.request('PUT', `/_index_template/${family}`, JSON.stringify(templateOf(family, alias, all)));
  if ('number_of_replicas' in settings) return void (await put(settings));
  try {
    await put({ ...SETTINGS_DEFAULT, ...settings });
  } catch (error) {
    // Managed services may decide on replicas themselves.
    if (!(error instanceof RefusedRequest) || error.status !== BAD_REQUEST) throw error;
    await put(settings);
  }
}

/** `family`: begin of the names of all indexes with this value type and version. There is one for each day. */
function actionOf(family: string, { id, partitionId, timestampMs }: ExportedRecord): string {
  const day = new Date(timestampMs).toISOString().slice(0, 10);
  return JSON.stringify({ index: { _index: `${family}_${day}`, _id: id, routing: String(partitionId) } });
}

/** The record with Zeebe's field `sequence`, which increases within a partition. */
function documentOf({ partitionId }: ExportedPartition, { json, position }: ExportedRecord): string {
  return `${json.slice(0, -1)},"sequence":${(BigInt(partitionId) << COUNTER_BITS) + BigInt(position)}}`;
}

function templateOf(family: string, alias: string, settings: object): object {
  const texts = TEXTS.map((name) => ({ [name]: { match: name, match_mapping_type: 'string', mapping: { type: 'text' } } }));
  const open = OPEN_OBJECTS.map((name) => ({
    [name]: { match: name, match_mapping_type: 'object', mapping: { type: 'object', enabled: false } },
  }));
  const others = { match_mapping_type: 'string', mapping: { type: 'keyword', ignore_above: KEYWORD_CHARACTERS_MAX } };
  return {
    index_patterns: [`${family}_*`],
    priority: PRIORITY,
    template: {
      settings,
      aliases: { [alias]: {} },
      mappings: {
        // Otherwise a string that looks like a date would make its field a date, and later documents with other strings would be refused.
        date_detection: false,
        dynamic_templates: [...texts, ...open, { others }],
        properties: {
          timestamp: { type: 'date' },
          value: { properties: { resource: { type: 'keyword', index: false, doc_values: false } } },
        },
      },
    },
  };
}
