/**
 * Deletes the indexes of days that are older than the option `retention`. The exporter does so itself: the policies of
 * OpenSearch (ISM) and Elasticsearch (ILM) differ, and need plugins and further rights.
 */
import { valueTypes } from '../../../../core/protocol/value-types.ts';
import { RefusedRequest, type SearchServer } from './opensearch-server.ts';

const DAY_MS = 86_400_000;
/** Indexes that are deleted in one look, so that the export goes on. The next batch looks again. */
const DELETED_MAX = 20;
const NOT_FOUND = 404;

/** The value type as the names of indexes have it. */
export function indexWordOf(valueType: string): string {
  return valueType.toLowerCase().replaceAll('_', '-');
}

const INDEX_WORDS: ReadonlySet<string> = new Set(Object.keys(valueTypes).map(indexWordOf));

/** Deletes indexes whose day has ended before a time, in milliseconds since 1970. Resolves with whether there are more. */
export async function deleteOldIndexes(server: SearchServer, prefix: string, beforeMs: number): Promise<boolean> {
  const names = Object.keys((await server.request('GET', `/${encodeURIComponent(prefix)}_*/_alias`)) as object);
  const old = names.filter((name) => {
    // Another prefix may begin with this one.
    const [, word = '', day = ''] = /^_([a-z-]+)_[^_]+_(\d{4}-\d\d-\d\d)$/.exec(name.slice(prefix.length)) ?? [];
    return name.startsWith(prefix) && INDEX_WORDS.has(word) && Date.parse(day) + DAY_MS <= beforeMs;
  });
  for (const name of old.slice(0, DELETED_MAX)) {
    await server.request('DELETE', `/${encodeURIComponent(name)}`).catch((error: unknown) => {
      // The leader of another partition was faster.
      if (!(error instanceof RefusedRequest) || error.status !== NOT_FOUND) throw error;
    });
  }
  return old.length > DELETED_MAX;
}
