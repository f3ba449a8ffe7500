/**
 * Reserves a key of the `idempotency` interceptor for a job that has begun its durable steps and has left the worker, as when it sleeps.
 * Another job with the same key has its own record of steps, so it would repeat them. The reservation (the "claim") is an entry in the
 * interceptor's store that names the owning job.
 */
import { type AttemptScope, isFinished } from '../execution/attempt.ts';
import type { Job } from '../job/job.ts';
import { clients } from '../job/job-codec.ts';
import { isRun, mustRaiseIncident, type Outcome } from '../job/outcome.ts';

/** What is used of a `CompletionStore`. */
interface ClaimStore {
  get(key: string): Promise<Claim | undefined> | Claim | undefined;
  set(key: string, claim: Claim): Promise<void> | void;
}

type Claim = { readonly variables: unknown };

/** Empty when the job has given the key up. */
interface Owner {
  readonly jobId?: string;
  readonly elementInstanceKey?: string;
  readonly runKey?: string;
}

export class KeyClaim {
  readonly #store: ClaimStore;
  readonly #key: string;
  readonly #job: Job;
  readonly #scope: AttemptScope | undefined;
  #isOwn = false;

  constructor(store: ClaimStore, scopedKey: string, job: Job, scope: AttemptScope | undefined) {
    this.#store = store;
    this.#key = `millrace-claim:${scopedKey}`;
    this.#job = job;
    this.#scope = scope;
  }

  /** Why this job must not begin. Undefined if it may. */
  async conflict(): Promise<string | undefined> {
    const owner = ((await this.#store.get(this.#key))?.variables ?? {}) as Owner;
    const { jobId, elementInstanceKey } = owner;
    const job = this.#job;
    // Either may identify the owner. A move to another partition keeps only the job id, and `ctx.restart` keeps only the element's key.
    this.#isOwn = jobId === (job.id ?? job.key) || elementInstanceKey === job.elementInstanceKey;
    if (jobId === undefined || this.#isOwn || (await this.#isReleasedBy(owner))) return undefined;
    return (
      `The job ${jobId} has the same key of idempotency, and has begun its steps. A later attempt gets its result. ` +
      `If that job was canceled, let the worker read the history, or delete the entry '${this.#key}' from the store`
    );
  }

  /** Updates the claim after an attempt: takes it if the job has unfinished steps, and releases it if the job has ended for good. */
  async update(end: Outcome): Promise<void> {
    const job = this.#job;
    const isOver = isFinished(end) || (end.kind === 'fail' && (end.retries ?? job.retries - 1) <= 0 && !mustRaiseIncident(end));
    if (isOver ? !this.#isOwn : !this.#scope?.isReplay) return;
    const { id = job.key, elementInstanceKey, processInstanceKey } = job;
    const owner: Owner = isOver ? {} : { jobId: id, elementInstanceKey, ...(isRun(job) && { runKey: processInstanceKey }) };
    await this.#store.set(this.#key, { variables: owner });
  }

  /**
   * Asks the broker whether the owner has ended, because no worker is told when a sleeping job is canceled. If in doubt, the claim stands.
   */
  async #isReleasedBy({ runKey, elementInstanceKey }: Owner): Promise<boolean> {
    const client = this.#scope?.gateway && clients.get(this.#scope.gateway);
    if (runKey === undefined) {
      const tasks = await client?.api.searchElementInstances({ filter: { conditions: { elementInstanceKey } } }).catch(() => undefined);
      return tasks !== undefined && tasks.items.length > 0 && tasks.items.every(({ state }) => state === 'terminated');
    }
    const run = await client?.runs.get(runKey).catch(() => undefined);
    if (run === undefined) return false;
    return run.key === this.#job.processInstanceKey || run.state === 'canceled' || (run.state === 'failed' && !run.hasIncident);
  }
}
