/**
 * The headers in which the broker tells a worker about its job: attempt, backoff, and the journal of the handler's durable steps.
 * docs/reference/worker-protocol.md specifies them.
 */

import { HTTP_JOB_TYPE } from '../../model/bpmn/secret-references.ts';
import type { Mapping } from '../../model/executable.ts';
import type { Value } from '../../protocol/value-types.ts';
import { JOB_ID_HEADER } from '../../protocol/values/job.ts';
import type { Journals } from '../state/journals.ts';
import { formatOf, journalHeader, openEntriesOf } from './journal-header.ts';

type Job = Value<'JOB'>;
type Headers = Job['customHeaders'];

const ATTEMPT_HEADER = 'millrace:attempt';
const BACKOFF_HEADER = 'millrace:backoff';
export const JOURNAL_HEADER = 'millrace:journal';
const INTERRUPTED_HEADER = 'millrace:interrupted';
const CHECKPOINT_HEADER = 'millrace:stepCheckpoint';
export const INPUTS_HEADER = 'millrace:inputs';
const OWN_HEADERS: readonly string[] = [
  JOB_ID_HEADER,
  ATTEMPT_HEADER,
  BACKOFF_HEADER,
  JOURNAL_HEADER,
  INTERRUPTED_HEADER,
  CHECKPOINT_HEADER,
  INPUTS_HEADER,
];

/** The quotes, the colon and the comma around a header in JSON. */
const HEADER_OVERHEAD_BYTES = 6;

/**
 * The headers for a worker with fenced attempts, one that sends lease tokens as Millrace's SDKs do. They are only in the answer, not in the
 * log, and defaults are left out. `servesEdition`: the worker has announced a journal format.
 */
export function fencedHeaders(job: Job, journal: ReturnType<Journals['of']>, servesEdition: boolean): Headers {
  let headers = job.customHeaders;
  if (servesEdition && job.wasCutOff) headers = { ...headers, [INTERRUPTED_HEADER]: 'true' };
  if (servesEdition && journal.marks('CHECKPOINT').length > 0) headers = { ...headers, [CHECKPOINT_HEADER]: 'true' };
  if (job.attempt > 1) headers = { ...headers, [ATTEMPT_HEADER]: String(job.attempt) };
  if (job.backoffFromMs > 0) headers = withBackoff(headers, job);
  return withJournal(headers, job, journal);
}

/**
 * Adds the journal. Any holder of a lease token can write the journal, so it must get it, too. Otherwise finished steps would run again.
 */
export function withJournal(headers: Headers, job: Job, journal: ReturnType<Journals['of']>): Headers {
  // Open entries count, too: a payload codec must not begin to encrypt step names in a journal that has plain ones.
  if (!journal.hasBegun && job.parkDelayMs <= 0) return headers;
  const open = openEntriesOf(journal).filter(({ kind }) => kind === 'CALL' || journal.edition > 0);
  return { ...headers, [JOURNAL_HEADER]: journalHeader(journal.settledAfter(0), job.parkDelayMs, open, formatOf(journal)) };
}

/** A cache. Most enqueued jobs have no other header and the same backoff as the previous job, so they share one object. */
let lastBackoff: { readonly fromMs: number; readonly toMs: number; readonly headers: Headers } | undefined;

function withBackoff(headers: Headers, { backoffFromMs: fromMs, backoffToMs: toMs }: Job): Headers {
  if (lastBackoff?.fromMs !== fromMs || lastBackoff.toMs !== toMs)
    lastBackoff = { fromMs, toMs, headers: { [BACKOFF_HEADER]: `${fromMs}-${toMs}` } };
  for (const _ in headers) return { ...headers, ...lastBackoff.headers };
  return lastBackoff.headers;
}

/** A model cannot set the broker's headers. With an id from the model, for example, all jobs of an element would count as one. */
export function withoutOwnHeaders(headers: Headers): Headers {
  for (const name in headers)
    if (OWN_HEADERS.includes(name)) return Object.fromEntries(Object.entries(headers).filter(([one]) => !OWN_HEADERS.includes(one)));
  return headers;
}

/** Marks the job of an HTTP task that maps `body` itself. Its worker cannot tell that from a variable of the process. */
export function withBodyMark(headers: Headers, type: string, inputs: readonly Mapping[]): Headers {
  return type === HTTP_JOB_TYPE && inputs.some(({ target }) => target[0] === 'body')
    ? { ...headers, 'millrace:mapsBody': 'true' }
    : headers;
}

/** About the length of headers as JSON text. */
export function headersLength(headers: Headers): number {
  let length = 0;
  for (const name in headers) length += name.length + (headers[name] as string).length + HEADER_OVERHEAD_BYTES;
  return length;
}
