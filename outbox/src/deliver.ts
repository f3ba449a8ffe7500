/** Sends one row, so that it takes effect once however often it was tried before. */
import { type Client, exponentialBackoffMs, MillraceError } from '@millrace/client';
import { checkedOptions, KEEP_MS_DEFAULT, type RowOptions } from './row-options.ts';
import { RowVariables } from './row-variables.ts';
import type { Failure, Row } from './table.ts';

export type Commands = Pick<Client, 'enqueue' | 'createInstance' | 'publishMessage' | 'instances' | 'processDefinitions'>;

/** Half of the time for which the broker remembers a request id. After it, the history is asked too. */
const REQUEST_ID_TRUSTED_MS = 300_000;
/** Allows for a call under way, for clocks that differ, and for the lag of the history. */
const MARGIN_MS = 60_000;
const BACKOFF = { firstMs: 250, maxMs: 60_000 };
const ERROR_LENGTH_MAX = 2_000;
/** With these codes, a single attempt has certainly had no effect. */
const REFUSALS = new Set(['INVALID_ARGUMENT', 'NOT_FOUND', 'ALREADY_EXISTS', 'FAILED_PRECONDITION', 'RESOURCE_EXHAUSTED']);
const DENIALS = new Set(['UNAUTHENTICATED', 'PERMISSION_DENIED', 'UNIMPLEMENTED']);

/** Nobody can tell any more whether an earlier try has taken effect. */
class InDoubt extends Error {
  constructor(cause: string) {
    super(
      `IN_DOUBT: an earlier try may have taken effect, and ${cause}. Delete the row, or set failed_at and unsure_since to NULL to send it`,
    );
  }
}

/** Resolves with undefined when the row has taken effect. Nothing is sent after `untilMs`, a time of `Date.now`. */
export async function deliver(client: Commands, row: Row, untilMs: number): Promise<Failure | undefined> {
  try {
    await send(client, row, untilMs);
    return undefined;
  } catch (error) {
    return failureOf(row, error);
  }
}

async function send(client: Commands, row: Row, untilMs: number): Promise<void> {
  const options = checkedOptions(row.kind, JSON.parse(row.options));
  const { tenantId, id = row.id, keepMs = KEEP_MS_DEFAULT } = options;
  const variables = await variablesOf(client).of(row, tenantId);
  const unsureMs = row.unsure_ms ?? 0;
  // The relay repeats by itself, so that an error tells about one attempt.
  const call = () => ({ retry: false, deadline: timeLeft(untilMs) }) as const;
  if (row.kind === 'instance') {
    const tags = [`outbox:${row.id}`];
    if (unsureMs > REQUEST_ID_TRUSTED_MS && (await isInHistory(client, row, tags, untilMs))) return;
    const { version, businessId } = options;
    await client.createInstance({ processId: row.name, version, businessId, tenantId, variables, tags, requestId: row.id }, call());
    return;
  }
  if (unsureMs > keepMs - MARGIN_MS) throw new InDoubt('the broker may have forgotten its id');
  if (row.kind === 'job') {
    await client.enqueue(row.name, variables, { ...jobOptionsOf(row, options), id, keepId: keepMs, tenantId, ...call() });
    return;
  }
  const message = { name: row.name, correlationKey: options.correlationKey, messageId: id, timeToLive: keepMs, tenantId, variables };
  await client.publishMessage(message, call()).catch((error: unknown) => {
    if (!MillraceError.is(error) || error.code !== 'ALREADY_EXISTS') throw error;
  });
}

const variablesByClient = new WeakMap<Commands, RowVariables>();

function variablesOf(client: Commands): RowVariables {
  // A part of a client has no codec, and is not asked for more.
  const variables = variablesByClient.get(client) ?? new RowVariables(client as Client);
  variablesByClient.set(client, variables);
  return variables;
}

function jobOptionsOf(row: Row, { attempts, priority, backoffFromMs: from, backoffToMs: to, delayMs = 0 }: RowOptions) {
  const backoff = (from ?? to) === undefined ? undefined : { from, to };
  return { attempts, priority, backoff, delay: Math.max(0, Math.min(delayMs, delayMs - row.age_ms)) };
}

/** A relay that has stood still must not send: another one may have finished the row long ago. */
function timeLeft(untilMs: number): number {
  const leftMs = Math.floor(untilMs - Date.now());
  if (leftMs > 0) return leftMs;
  throw new MillraceError('DEADLINE_EXCEEDED', 'The time for this try was over before it began', { details: { notWritten: true } });
}

/** False means that no try older than the margin has taken effect. The request id covers the younger ones. */
async function isInHistory(client: Commands, row: Row, tags: readonly string[], untilMs: number): Promise<boolean> {
  const asking = { signal: AbortSignal.timeout(timeLeft(untilMs)) };
  const filter = { processDefinitionId: row.name };
  const { value: page } = await client.instances
    .search({ filter: { ...filter, tags }, pageSize: 1, ...asking })
    .pages()
    .next();
  if (page && page.items.length > 0) return true;
  if (!page || (page.behindMs ?? Number.POSITIVE_INFINITY) > MARGIN_MS)
    throw new Error('The history is too far behind to rule out a repeat');
  if (page.missingClusters?.some(({ cause }) => cause !== 'foreign')) throw new InDoubt('the history of a cluster is missing');
  if (page.completeSince !== undefined && Date.parse(page.completeSince) > Date.now() - (row.unsure_ms ?? 0) - MARGIN_MS)
    throw new InDoubt(`the history is complete only since ${page.completeSince}`);
  // Access rules hide instances without an error.
  const { value: definitions } = await client.processDefinitions
    .search({ filter, pageSize: 1, ...asking })
    .pages()
    .next();
  if (definitions && definitions.items.length > 0) return false;
  throw new Error(`The history does not show the process '${row.name}': deploy it, and give the relay the permission to read it`);
}

function failureOf(row: Row, error: unknown): Failure {
  const { code, details, message } = MillraceError.from(error);
  const text = error instanceof Error ? error.message : message;
  // A codec fails before the command is sent.
  const { failure: codecFailure } = Object(error) as { readonly failure?: unknown };
  const isRefused =
    code === 'INVALID_ARGUMENT' ||
    code === 'ALREADY_EXISTS' ||
    details.typedReason === 'MESSAGE_TOO_LARGE' ||
    codecFailure === 'key-deleted';
  const isUnsent = details.notWritten === true || codecFailure !== undefined;
  const hadNoEffect = details.maybeWritten !== true && (isUnsent || REFUSALS.has(code) || DENIALS.has(code));
  return {
    id: row.id,
    tries: row.tries,
    // PostgreSQL's texts have neither NUL nor half a surrogate pair.
    error: text.slice(0, ERROR_LENGTH_MAX).replace(/[\p{Cc}\p{Cs}]/gu, ' '),
    is_final: isRefused || error instanceof InDoubt,
    is_unwritten: hadNoEffect && row.unsure_ms === null,
    is_own_fault: isRefused || code === 'NOT_FOUND' || code === 'FAILED_PRECONDITION' || code === 'PERMISSION_DENIED',
    wait_ms: Math.max(details.retryAfterMs ?? 0, exponentialBackoffMs(BACKOFF, row.tries - 1)),
  };
}
