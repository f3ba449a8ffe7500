/** Runs cases of transitions against a conformance worker. */
import { ok, rejects } from 'node:assert';
import { isDeepStrictEqual } from 'node:util';
import type { Job, Run } from '@millrace/client';
import { CaseEffects } from './case-effects.ts';
import type { Case, CaseEvent, Expectation, ShortPlan } from './cases.ts';
import { entryOf, textOf } from './journal-text.ts';
import { isStopped, PlannedRun, standingOf } from './planned-run.ts';
import type { Stage } from './stage.ts';
import { LEASE_MS } from './worker-process.ts';

const SEPARATOR = ', ';
const JOURNAL_FORMAT = 2027;

/** Runs them side by side, and resolves with the faults. No worker of this command may be running yet. */
export async function runCases(stage: Stage, command: string, cases: readonly Case[]): Promise<string[]> {
  const runs = cases.map((one) => new CaseRun(stage, command, one));
  for (const run of runs) await run.prepare();
  return (await Promise.all(runs.map((run) => run.play()))).flat();
}

function compare(what: string, actual: unknown, expected: unknown): void {
  if (expected === undefined || isDeepStrictEqual(actual, expected)) return;
  throw new Error(`Expected ${what} ${JSON.stringify(expected)}, but got ${JSON.stringify(actual)}`);
}

const mentions = (text: string | undefined, part: string): boolean => text?.toLowerCase().includes(part) === true;

async function listOf<T>(items: AsyncIterable<T>): Promise<T[]> {
  const list: T[] = [];
  for await (const item of items) list.push(item);
  return list;
}

class CaseRun {
  readonly #stage: Stage;
  readonly #client: Stage['client'];
  readonly #case: Case;
  readonly #effects: CaseEffects;
  readonly #run: PlannedRun;
  /** A job with a stored journal is held until all cases have taken theirs. */
  #job: Job | undefined;

  constructor(stage: Stage, command: string, one: Case) {
    const worker = stage.workerOf(command, one.worker ?? {}, one.events.includes('kill') ? one.title : '');
    this.#stage = stage;
    this.#client = stage.client;
    this.#case = one;
    this.#effects = new CaseEffects(stage.effects, one.answers);
    this.#run = new PlannedRun(stage, worker, (name) => this.#effects.child(name));
  }

  async prepare(): Promise<void> {
    const { plan, old, stored = old, run } = this.#case;
    this.#deploy(plan);
    if (stored === undefined) return;
    await this.#run.enqueue(run);
    const [job] = await listOf(this.#client.activateJobs({ type: this.#run.ref.job, lease: LEASE_MS, max: 1, maxLostLeases: 0 }));
    ok(job?.leaseToken, 'Expected the job with a lease token, to store its journal');
    const entries = stored.split(SEPARATOR).map((text) => ({ ...entryOf(text), ...(old === undefined && { edition: JOURNAL_FORMAT }) }));
    await this.#client.writeJournal({ jobKey: job.key, leaseToken: job.leaseToken, entries });
    this.#effects.jobIds.push(job.id ?? job.key);
    this.#job = job;
  }

  async play(): Promise<string[]> {
    const { title, run, events, expect } = this.#case;
    const job = this.#job;
    try {
      this.#run.worker.start();
      await (job ? this.#client.failJob({ jobKey: job.key, leaseToken: job.leaseToken, retries: job.retries }) : this.#run.enqueue(run));
      for (const event of [...events, { expect }]) await this.#cause(event);
      return [];
    } catch (error) {
      const journal = await this.#journal(await this.#run.get());
      return [`${title}\n${(error as Error).message}\neffects: ${this.#effects.seen.join(SEPARATOR)}\njournal: ${journal.join(SEPARATOR)}`];
    }
  }

  async #cause(event: CaseEvent): Promise<unknown> {
    const { runs } = this.#client;
    if (event === 'kill') return this.#replaceWorker();
    if (typeof event === 'string') return runs[event](this.#run.ref);
    if ('passTo' in event) return this.#replaceWorker(event.passTo);
    if ('retryFrom' in event) return runs.retry(this.#run.ref, { fromStep: event.retryFrom });
    if ('retryIsRefused' in event)
      return rejects(runs.retry(this.#run.ref), ({ message }: Error) => mentions(message, event.retryIsRefused));
    if ('deploy' in event) return this.#deploy(event.deploy);
    if ('send' in event) return runs.send(this.#run.ref, event.send, event.data ?? {});
    if ('expect' in event) return this.#check(event.expect);
    const effect = 'await' in event ? event.await : event.release;
    await this.#run.until(`the effect '${effect}'`, () => [...this.#effects.seen, ...this.#effects.probes].includes(effect));
    return 'release' in event && this.#effects.release(effect);
  }

  #deploy(plan: ShortPlan): void {
    this.#run.deploy(this.#effects.expand(plan, this.#run.variables));
  }

  async #replaceWorker(command?: string): Promise<void> {
    await this.#run.worker.kill();
    await this.#stage.endLease(this.#run.ref);
    this.#run.worker.start(command);
  }

  async #check({
    state,
    effects,
    effectsInAnyOrder,
    journal,
    journalHas,
    value,
    error,
    warnings,
    probes = {},
  }: Expectation): Promise<void> {
    const run = await this.#run.until(`the state '${state}'`, (now) => (state === 'stopped' ? isStopped(now) : standingOf(now) === state));
    compare('the effects', this.#effects.seen.join(SEPARATOR), effects);
    compare('the effects', this.#effects.seen.toSorted(), effectsInAnyOrder?.split(SEPARATOR).sort());
    compare('the value', run.result?.['value'], value);
    ok(error === undefined || mentions(run.error, error), `Expected an error with '${error}', but got: ${run.error}`);
    for (const [name, [least, most]] of Object.entries(probes)) {
      const count = this.#effects.probes.filter((one) => one === name).length;
      ok(count >= least && count <= most, `Expected the handler to pass '${name}' ${least} to ${most} times, but counted ${count}`);
    }
    if ((journal ?? journalHas) !== undefined) {
      const entries = await this.#journal(run);
      const wanted = journalHas?.split(SEPARATOR);
      compare('the journal', entries.join(SEPARATOR), journal);
      compare('the entries', entries.filter((entry) => wanted?.includes(entry)).join(SEPARATOR), journalHas);
    }
    if (warnings === undefined) return;
    const lines = (await listOf(this.#client.jobLogs.search(await this.#stage.searchOf(run)))).filter(({ level }) => level === 'WARN');
    const found = lines.map(({ message }) => warnings.find((part) => mentions(message, part)) ?? message);
    compare('the warnings', found, warnings);
  }

  async #journal(run: Run): Promise<string[]> {
    const entries = await listOf(this.#client.journalEntries.search(await this.#stage.searchOf(run)));
    const settled = entries.filter(({ order, state }) => order !== null && state !== 'WITHDRAWN');
    return settled.sort((one, other) => Number(one.order) - Number(other.order)).map(textOf);
  }
}
