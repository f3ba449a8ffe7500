/**
 * Erases the data of one customer, as for a GDPR request. Each call makes the broker do one step, such as cancelling or deleting the
 * matching instances. This file repeats the call until it gets a receipt, and then waits until the brokers have rewritten their files.
 */
import { setTimeout as wait } from 'node:timers/promises';
import { MillraceError } from '../errors/errors.ts';
import { type Duration, parseDuration } from '../values/duration.ts';
import type { Key, ProcessInstanceKey } from '../values/keys.ts';
import { checkNames, type NamesOf } from '../values/known-names.ts';
import type { BatchOperation } from './batch-operations.ts';
import { askRest, type RestSettings } from './rest-calls.ts';

/** Whose data to erase. */
export interface ErasureRequest {
  /** The variable that identifies a customer, in any scope of an instance, or a path such as `customer.id`. */
  readonly variable: string;
  /** Its present or a former value. `17` and `'17'` match each other. */
  readonly value: string | number;
  /** Default: the tenant of the client; without one, the only tenant that has the value. */
  readonly tenantId?: string | undefined;
  /** Also instances whose business id is the value, messages whose correlation key is, and decisions with such an input. */
  readonly includesIds?: boolean | undefined;
  /**
   * Also erases what is shared with other customers: the instances of `sharedInstanceKeys`, and messages and schedules that name others.
   */
  readonly includesShared?: boolean | undefined;
  /** Also instances that have the value only in a step's result, or behind the variable's name in a log line or an error. */
  readonly includesMentions?: boolean | undefined;
  /** Changes nothing, and returns what matches. */
  readonly isDryRun?: boolean | undefined;
  /** Longest wait until all brokers have rewritten their files. Default: 10m. */
  readonly timeout?: Duration | undefined;
  /** The person on whose behalf the request is made, for when the broker cannot tell. */
  readonly actor?: string | undefined;
}

/** What an erasure has found, in the state before it was erased. */
export interface Erasure {
  /** The matching instances, with their callers, their called instances, and their histories from before a move between clusters. */
  readonly instances: readonly {
    readonly processInstanceKey: ProcessInstanceKey;
    readonly processDefinitionId: string;
    readonly isRunning: boolean;
  }[];
  readonly messages: readonly { readonly messageKey: Key; readonly name: string; readonly isBuffered: boolean }[];
  /** Their ids. */
  readonly schedules: readonly string[];
  /** Root instances that stay, because they or their called instances serve other customers, too, or may yet do so. */
  readonly sharedInstanceKeys: readonly ProcessInstanceKey[];
  /** Evaluations of decisions without an instance. */
  readonly evaluationCount: number;
  /** How many items remain that the option `includesIds` would also erase. */
  readonly sameIdCount: number;
  /** Longer or differently spelled paths at which others have the value, such as `order.customerId`. They stay. */
  readonly otherPaths: readonly string[];
  /** Paths whose value differs only in case, or in the white space around it. They stay. */
  readonly similarValuePaths?: readonly string[] | undefined;
  /** Whether the access rules let the caller read all tenants. */
  readonly seesAllTenants?: boolean | undefined;
  /** The tenant that was named, or else the one that had the matches. */
  readonly tenantId?: string | undefined;
  /** The unique ids of the searched clusters and of their fleet, as `client.clusterIdentity` returns them. */
  readonly clusterIdentities?: readonly string[] | undefined;
  /** Instances that remain, but hold a value that the codec has encrypted with this customer's key. */
  readonly sealedInstanceKeys?: readonly ProcessInstanceKey[] | undefined;
  /** Names each kind of data that exists and could not be searched, such as offloaded values. */
  readonly unsearched?: readonly string[] | undefined;
  /** A sentence for each history that may still have the data, and for the shared messages, shared schedules and mentions that stay. */
  readonly uncovered: readonly string[];
  /** What keeps copies, and for how long. `logKeptMs` covers the state store, too. `archiveKeptMs`: null if it is not known. */
  readonly copies: {
    readonly logKeptMs: number;
    readonly hasPostgres: boolean;
    readonly hasArchive: boolean;
    readonly archiveKeptMs: number | null;
    readonly exporters: readonly string[];
  };
}

type Step = Erasure & { readonly batchOperationKey?: Key; readonly receipt?: string };

const FIELDS: NamesOf<ErasureRequest> = {
  variable: true,
  value: true,
  tenantId: true,
  includesIds: true,
  includesShared: true,
  includesMentions: true,
  isDryRun: true,
  timeout: true,
  actor: true,
};
/** The most calls. An erasure normally takes three, unless instances are slow to end or new ones keep coming. */
const STEPS_MAX = 12;
/** Least deadline of a step, which waits for a history that lags and reads all schedules, ms. */
const STEP_MS = 300_000;
const POLL_MS = 200;

export async function erase(request: ErasureRequest, settings: RestSettings): Promise<Erasure> {
  checkNames('fields of erase', request, FIELDS);
  const { timeout = '10m', actor, ...body } = request;
  const timeoutMs = parseDuration(timeout);
  const headers = actor === undefined ? {} : { 'millrace-actor': encodeURIComponent(actor) };
  const slow = { ...settings, deadlineMs: Math.max(settings.deadlineMs, STEP_MS) };
  let found: Erasure | undefined;
  for (let steps = 1; ; steps++) {
    const answer = await askRest({ method: 'POST', path: '/millrace/v1/erasure', body, headers }, slow);
    const step = answer.body as Step;
    found = joined(found ?? step, step);
    if (body.isDryRun === true) return found;
    if (step.receipt !== undefined)
      return { ...found, uncovered: [...step.uncovered, ...(await confirm(step.receipt, timeoutMs, settings))] };
    if (steps === STEPS_MAX) throw unfinished(step);
    if (step.batchOperationKey !== undefined) await endOf(step.batchOperationKey, answer.headers.get('millrace-position') ?? '', slow);
  }
}

function joined(earlier: Erasure, { sharedInstanceKeys, sameIdCount, otherPaths, uncovered, copies, ...step }: Step): Erasure {
  const union = <T>(first: readonly T[], more: readonly T[], idOf: (item: T) => string): T[] => {
    const known = new Set(first.map(idOf));
    return [...first, ...more.filter((item) => !known.has(idOf(item)))];
  };
  return {
    instances: union(earlier.instances, step.instances, (one) => one.processInstanceKey),
    messages: union(earlier.messages, step.messages, (one) => one.messageKey),
    schedules: union(earlier.schedules, step.schedules, String),
    sharedInstanceKeys,
    evaluationCount: Math.max(earlier.evaluationCount, step.evaluationCount),
    sameIdCount,
    otherPaths,
    similarValuePaths: step.similarValuePaths,
    seesAllTenants: step.seesAllTenants,
    tenantId: earlier.tenantId ?? step.tenantId,
    clusterIdentities: step.clusterIdentities,
    sealedInstanceKeys: step.sealedInstanceKeys,
    unsearched: step.unsearched,
    uncovered,
    copies,
  };
}

async function endOf(key: Key, position: string, settings: RestSettings): Promise<void> {
  for (;;) {
    const query = { method: 'GET', path: `/v2/batch-operations/${key}`, headers: { 'millrace-after': position } } as const;
    const { state } = (await askRest(query, settings)).body as BatchOperation;
    if (state === 'COMPLETED') return;
    if (state === 'CANCELED' || state === 'SUSPENDED') throw failed(`somebody has stopped its batch operation ${key}`);
    await pause(settings);
  }
}

async function confirm(receipt: string, timeoutMs: number, settings: RestSettings): Promise<readonly string[]> {
  for (const endMs = performance.now() + timeoutMs; ; await pause(settings)) {
    const { body } = await askRest({ method: 'POST', path: '/millrace/v1/erasure/confirmation', body: { receipt } }, settings);
    const { pending, problems } = body as Readonly<Record<'pending' | 'problems', readonly string[]>>;
    if (pending.length === 0 || performance.now() >= endMs) return [...problems, ...pending];
  }
}

/** Never rejects. If the signal aborts, the next request reports that. */
function pause({ signal }: RestSettings): Promise<void> {
  return wait(POLL_MS, undefined, signal === undefined ? {} : { signal }).catch(() => undefined);
}

function unfinished({ instances }: Step): MillraceError {
  const running = instances.find(({ isRunning }) => isRunning);
  const stuck = running && `instance ${running.processInstanceKey} still runs, perhaps because a listener waits for a worker, or `;
  return failed(`${stuck ?? ''}a program keeps sending the value`);
}

function failed(cause: string): MillraceError {
  return new MillraceError('FAILED_PRECONDITION', `The erasure is not complete: ${cause}. See to that, and repeat it`);
}
