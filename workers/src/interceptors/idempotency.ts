/**
 * Remembers how jobs were completed. A job that comes again, because its command was lost or its
 * lease ended, is completed without running the handler again.
 */

import type { JobCodec, JobResult } from '@millrace/client';
import { checkNames, type NamesOf, parseJson, stringifyJson } from '@millrace/client/internal';
import { type AttemptScope, unlessAbandoned } from '../execution/attempt.ts';
import { afterHandler, beforeHandler } from '../execution/callback-clock.ts';
import { peekSignal } from '../execution/handler-context.ts';
import { sdkFields } from '../execution/job-reporter.ts';
import { failureOfEncoding, storeResult, storeRetriesOf } from '../execution/store-result.ts';
import type { JobContext } from '../job/context.ts';
import { codecFailure } from '../job/errors.ts';
import type { Job } from '../job/job.ts';
import { withVariables } from '../job/job-codec.ts';
import { type CompleteOutcome, isSingleValue, type Outcome, outcome, outcomeOfError, unstoredResult } from '../job/outcome.ts';
import { recorded } from '../job/run-result.ts';
import { realTiming } from '../time/timing.ts';
import { builtIn, type Interceptor } from './interceptor.ts';
import { KeyClaim } from './key-claim.ts';

/** Where completions are remembered. With a codec, the variables are stored in encoded form, as in the broker. */
export interface CompletionStore {
  /** What was set for this key; undefined when nothing was. */
  get(key: string): Promise<Completion | undefined> | Completion | undefined;
  /** If it throws or exceeds the task's `timeout`, {@link transactional} decides how the job ends. */
  set(key: string, completion: Completion): Promise<void> | void;
  /**
   * Whether `set` shares the handler's transaction. After a failed `set`, true fails the attempt, so that the handler runs again, and
   * false completes the job. Default: unknown, so the job gets an incident.
   */
  readonly transactional?: boolean;
}

/** How a job was completed. */
export interface Completion {
  readonly variables: unknown;
  /** What a listener's or ad-hoc sub-process's job decided. */
  readonly result?: JobResult | undefined;
}

/** Options of `idempotency`. */
export interface IdempotencyOptions {
  /** Default the memory of this process, for 10,000 completions. */
  readonly store?: CompletionStore;
  /** What makes two jobs of one type and tenant the same; default: the job's id. */
  readonly keyOf?: (job: Job) => string;
}

/** Completions the default store keeps. */
const COMPLETIONS_MAX = 10_000;

/** The in-memory stores. No earlier SDK release can share one, so they skip the compatibility copies, which would use up their capacity. */
const memoryStores = new WeakSet<CompletionStore>();

/** Keeps the last completions in the memory of this process. */
export function memoryStore(max = COMPLETIONS_MAX): CompletionStore {
  const completions = new Map<string, () => Completion>();
  const store: CompletionStore = {
    get: (key) => completions.get(key)?.(),
    set(key, completion) {
      completions.delete(key);
      completions.set(key, snapshotOf(completion));
      const oldest = completions.size > max ? completions.keys().next().value : undefined;
      if (oldest !== undefined) completions.delete(oldest);
    },
  };
  memoryStores.add(store);
  return store;
}

/**
 * Guards against a handler that changes its result after returning it. While the result is unchanged, readers get the original object with
 * its classes. After a change, they get a parsed copy of the earlier JSON.
 */
function snapshotOf(completion: Completion): () => Completion {
  const text = jsonOf(completion);
  return () => (text === undefined || text === jsonOf(completion) ? completion : (parseJson(text) as object as Completion));
}

function jsonOf(completion: Completion): string | undefined {
  try {
    return stringifyJson(completion);
  } catch {
    // The report of the outcome says what JSON cannot hold.
    return undefined;
  }
}

const UNSCOPED = 'used a result that an earlier SDK stored without its job type and tenant. If these share keys, see the upgrade notes';
const NOT_STORED = 'the store of idempotency did not take a result';
const NOT_CLAIMED = 'the store of idempotency did not note a job with unfinished steps, so an equal job can run these steps too';
const DECLARE = 'Retrying the job runs the handler again. To avoid this incident, set transactional on the store of idempotency';
const STORE = 'the store of idempotency';

const optionNames: NamesOf<IdempotencyOptions> = { store: true, keyOf: true };

/**
 * Completes a job that was done before with the same variables and decision, without running its handler again.
 * Equal jobs that run at the same time share one run. While one has unfinished durable steps and is outside the worker, as during a sleep,
 * the attempts of the others fail. Jobs of different types or tenants are never equal.
 *
 * @example
 * worker({ use: [idempotency({ keyOf: (job) => job.variables.orderId as string })] });
 */
export function idempotency(options: IdempotencyOptions = {}): Interceptor {
  checkNames('options of idempotency', options, optionNames);
  const store = options.store ?? memoryStore();
  const keyOf = options.keyOf ?? defaultKeyOf;
  const running = new Map<string, Promise<Outcome>>();
  let hasWarned = false;
  return builtIn('idempotency', async (job, ctx, next, scope) => {
    // Without types, a program may pass an async function.
    const plainKey = await beforeHandler(scope, 'keyOf of idempotency', async () => keyOf(job));
    if (!isKey(plainKey))
      throw new TypeError(
        'Expected keyOf of idempotency to return a string, but got nothing or an object. Check the variable that it reads',
      );
    // The default key names one job, and so its type and tenant.
    const key = options.keyOf ? `millrace:${encodeURIComponent(job.tenantId)}:${encodeURIComponent(job.type)}:${plainKey}` : plainKey;
    const codec = options.store && scope?.codec;
    for (let shared = running.get(key); shared; shared = running.get(key)) {
      const end = await shared;
      // An equal job that was given back has no result to share, so this job must run itself.
      if (end.kind !== 'giveBack') return end;
    }
    // A claim reserves the key for a job with unfinished durable steps. The default key needs none, because no other job shares it.
    const claim = options.keyOf && new KeyClaim(store, key, job, scope);
    let conflict: string | undefined;
    const once = async (): Promise<Outcome> => {
      const entry = await beforeHandler(scope, STORE, () =>
        options.keyOf ? readSharedEntry(store, plainKey, key) : readEntry(store, key),
      );
      if (entry.isUnscoped && !hasWarned) {
        hasWarned = true;
        ctx.log.warn(UNSCOPED, { code: 'worker-completion-unscoped', type: job.type, jobKey: job.key });
      }
      const { earlier } = entry;
      if (earlier) return opened(outcome.complete(earlier.variables, earlier.result), codec, scope);
      conflict = claim && (await beforeHandler(scope, STORE, () => claim.conflict()));
      if (conflict !== undefined) return outcome.fail(conflict);
      const own = await next(ctx);
      const end = own.kind === 'complete' ? await remembered(own, { store, entry, codec, job, ctx, scope }) : own;
      if (claim) await updateClaim(claim, end, ctx, scope);
      return end;
    };
    // The shared execution includes the store lookup. Otherwise a lookup could miss an equal job that finishes meanwhile.
    const run = once();
    const shared = unlessAbandoned(run, peekSignal(ctx), scope?.timing ?? realTiming)
      // A conflict with a claim is not shared, because the job that waits for this one may be the claim's owner.
      .then((end) => (conflict === undefined ? end : undefined) ?? outcome.giveBack(), outcomeOfError)
      .finally(() => running.delete(key));
    running.set(key, shared);
    await shared;
    return run;
  });
}

/** An id with a random suffix is unique, and stays when its job moves to another cluster. A bare key repeats in other installations. */
function defaultKeyOf({ cluster, key, id = key }: Job): string {
  return id.includes('-') ? id : `${cluster}/${id}`;
}

interface Keeping {
  readonly store: CompletionStore;
  readonly entry: CompletionEntry;
  readonly codec: JobCodec | undefined;
  readonly job: Job;
  readonly ctx: JobContext;
  readonly scope: AttemptScope | undefined;
}

/** Stores a result, and resolves with how its job ends. */
async function remembered(end: CompleteOutcome, { store, entry, codec, job, ctx, scope }: Keeping): Promise<Outcome> {
  let kept = isSingleValue(end) ? recorded(end, job) : end;
  if (codec) {
    const seal = async (variables: object) => parseJson(stringifyJson(await codec.encode(variables)) ?? '{}') as object;
    try {
      kept = await storeResult(() => afterHandler(scope, 'the codec', () => withVariables(kept, seal)), storeRetriesOf(ctx, scope));
    } catch (error) {
      return failureOfEncoding(codec, error);
    }
  }
  const { variables, result } = kept as CompleteOutcome;
  try {
    await afterHandler(scope, STORE, () => entry.write({ variables, result }));
    return end;
  } catch (error) {
    ctx.log.error(NOT_STORED, { code: 'worker-completion-not-stored', type: job.type, jobKey: job.key, error });
    if (store.transactional === undefined) return unstoredResult(error, DECLARE);
    return store.transactional ? outcomeOfError(error) : end;
  }
}

async function updateClaim(claim: KeyClaim, end: Outcome, ctx: JobContext, scope: AttemptScope | undefined): Promise<void> {
  try {
    await afterHandler(scope, STORE, () => claim.update(end));
  } catch (error) {
    ctx.log.warn(NOT_CLAIMED, sdkFields({ code: 'worker-idempotency-parked', error }));
  }
}

/** False for missing values and plain objects. They convert to the same string for all jobs, which would then share one result. */
function isKey(key: unknown): boolean {
  if (Array.isArray(key)) return key.every(isKey);
  return key !== undefined && key !== null && key.toString !== Object.prototype.toString;
}

/** What a store knows of one job. */
interface CompletionEntry {
  readonly earlier: Completion | undefined;
  /** An earlier SDK has stored `earlier`, without its job type and tenant. */
  readonly isUnscoped?: boolean;
  write(completion: Completion): Promise<void> | void;
}

async function readEntry(store: CompletionStore, key: string): Promise<CompletionEntry> {
  return { earlier: await store.get(key), write: (completion) => store.set(key, completion) };
}

/**
 * Reads a store that earlier SDK releases may have filled, or still use during a rollout. They know only the plain key, without tenant and
 * job type, so each completion is copied to it. A marker entry tells such a copy from an entry of an earlier release. The marker has its
 * own key, because a store need not keep unknown members.
 */
async function readSharedEntry(store: CompletionStore, plainKey: string, scopedKey: string): Promise<CompletionEntry> {
  const markKey = `millrace-scoped:${plainKey}`;
  const plain = await store.get(plainKey);
  const scoped = await store.get(scopedKey);
  const isUnscoped = Boolean(plain && !scoped && !(await store.get(markKey)));
  if (memoryStores.has(store)) return { earlier: scoped ?? plain, isUnscoped, write: (completion) => store.set(scopedKey, completion) };
  return {
    // Deleting the plain key lets a job run again.
    earlier: isUnscoped ? plain : plain && scoped,
    isUnscoped,
    async write(completion) {
      await store.set(scopedKey, completion);
      await store.set(markKey, { variables: {} });
      // Last, so that nobody finds it without its mark. Writing it again renews its expiry.
      await store.set(plainKey, plain ?? completion);
    },
  };
}

async function opened(end: Outcome, codec: JobCodec | undefined, scope: AttemptScope | undefined): Promise<Outcome> {
  if (!codec) return end;
  const opening = beforeHandler(scope, 'the codec', () => withVariables(end, (variables) => codec.open(variables)));
  return opening.catch((error: unknown) => outcomeOfError(codecFailure(codec, error)));
}
