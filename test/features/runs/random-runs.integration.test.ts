/** Gives a broker with three partitions random commands for runs, restarts it, and compares it with the model. `SEEDS` and `FROM` choose the seeds. */
import type { Client, EnqueueOptions, Job } from '@millrace/client';
import { expect, onTestFinished, test } from 'vitest';
import { randomNumbersOf } from '../../../broker/src/core/engine/processing/random-numbers.ts';
import { startCluster } from '../cluster/cluster.ts';
import { connect } from '../cluster/connect.ts';
import { inProcess } from '../cluster/in-process.ts';
import { until } from '../cluster/until.ts';
import { all, codeOf, FORMAT_0, offered } from './calls.ts';
import { type ModelRun, RunModel } from './model.ts';

const SEEDS = Array.from({ length: Number(process.env['SEEDS'] ?? 1) }, (_, index) => Number(process.env['FROM'] ?? 1) + index);
const [ROUNDS, STEPS] = [2, 120];
const JOBS = ['a', 'b'];

const keyOf = (run: ModelRun | undefined): string | undefined => run?.keys.at(-1);

class Trial {
  readonly #model = new RunModel();
  readonly #jobs = new Map<string | undefined, Job>();
  readonly #random: () => number;
  #inputs = 0;

  constructor(seed: number) {
    this.#random = randomNumbersOf(seed, undefined);
  }

  async step(client: Client): Promise<void> {
    const model = this.#model;
    const verb = this.#pick(['enqueue', 'enqueue', 'enqueue', 'work', 'work', 'cancel', 'retry', 'get']);
    if (verb === 'enqueue' || model.runs.length === 0) return this.#enqueue(client);
    if (verb === 'work') return this.#work(client);
    const picked = this.#pick(model.runs.slice(-10));
    const id = this.#pick([picked.options.id, undefined]);
    const ref = id === undefined ? this.#pick(picked.keys) : { job: picked.job, id };
    const run = id === undefined ? picked : (model.newestWith(picked) as ModelRun);
    if (verb === 'get') {
      const result = run.phase === 'completed' ? { n: run.input } : undefined;
      expect(await client.runs.get(ref)).toMatchObject({ ...this.#shown(run), input: { n: run.input }, result });
    } else if (verb === 'cancel') {
      expect((await client.runs.cancel(ref))?.key).toBe(run.isOpen ? keyOf(run) : undefined);
      if (id !== undefined) model.cancelId(run);
      else if (run.isOpen) model.end(run, 'canceled');
    } else {
      const retried = (id === undefined ? undefined : model.openWith(run)[0]) ?? run;
      // Only with an input is any ended run retried, also a completed or superseded one.
      const options = retried.isOpen ? {} : { input: { n: retried.input } };
      const verdict = model.retry(retried);
      if (verdict === 'refused') return expect(await codeOf(client.runs.retry(ref, options))).toBe('ALREADY_EXISTS');
      const answer = await client.runs.retry(ref, options);
      if (verdict === 'new key') retried.keys.push(answer.key);
      expect(answer).toMatchObject(this.#shown(retried));
    }
  }

  async compareAll(client: Client): Promise<void> {
    const byKey = (one: { key: unknown }, other: { key: unknown }): number => String(one.key).localeCompare(String(other.key));
    const expected = this.#model.runs.map((run) => this.#shown(run)).sort(byKey);
    expect((await all(client.runs.list())).sort(byKey)).toMatchObject(expected);
    for (const [state, count] of Object.entries(await client.runs.count()))
      expect(count).toBe(expected.filter((run) => run.state === state).length);
  }

  #shown(run: ModelRun) {
    const { id, sequence } = run.options;
    return {
      key: keyOf(run),
      job: run.job,
      id,
      sequence,
      state: this.#model.stateOf(run),
      hasIncident: run.isOpen && run.phase === 'failed',
    };
  }

  async #enqueue(client: Client): Promise<void> {
    const named = { id: this.#pick(['x', 'y']), ifExists: this.#pick(['keep', 'replace', 'fail', 'after', 'after'] as const) };
    const options: EnqueueOptions = {
      ...this.#pick([named, named, named, { sequence: this.#pick(['s', 't']) }, {}]),
      // The model has the rule of this format for `after`. The simulator of runs has both.
      ...FORMAT_0,
      attempts: this.#pick([1, 2]),
      backoff: { from: '1h' },
      onExhausted: this.#pick(['fail', 'incident'] as const),
      delay: this.#pick([undefined, undefined, undefined, '1h'] as const),
    };
    const [job, n] = [this.#pick(JOBS), this.#inputs++];
    const run = this.#model.enqueue(job, n, options);
    if (run === undefined) return expect(await codeOf(client.enqueue(job, { n }, options))).toBe('ALREADY_EXISTS');
    const { key, repeated } = await client.enqueue(job, { n }, options);
    if (!repeated) run.keys.push(key);
    expect([key, repeated]).toEqual([keyOf(run), run.options !== options]);
  }

  async #work(client: Client): Promise<void> {
    const model = this.#model;
    const due = model.runs.filter((run) => run.phase === 'waiting' && !model.isBlocked(run));
    const jobs: Job[] = [];
    await until(async () => {
      for (const type of JOBS) jobs.push(...(await offered(client, type)));
      return jobs.length >= due.length;
    });
    const got = jobs.map((job) => [job.processInstanceKey, job.variables['n'], job.retries, job.run?.id].join());
    expect(got.sort()).toEqual(due.map((run) => [keyOf(run), run.input, run.attemptsLeft, run.options.id].join()).sort());
    for (const job of jobs) this.#jobs.set(job.processInstanceKey, job);
    for (const run of due) run.phase = 'running';
    for (const run of model.runs.filter(({ phase }) => phase === 'running')) {
      const { key: jobKey, leaseToken, retries, variables } = this.#jobs.get(keyOf(run)) as Job;
      const outcome = this.#pick(['complete', 'fail', 'none']);
      if (outcome === 'complete') await client.completeJob({ jobKey, leaseToken, variables }).then(() => model.end(run, 'completed'));
      if (outcome === 'fail') await client.failJob({ jobKey, leaseToken, retries: retries - 1 }).then(() => model.fail(run));
    }
  }

  #pick<T>(items: readonly T[]): T {
    return items[Math.floor(this.#random() * items.length)] as T;
  }
}

test.each(SEEDS)(
  'runs agree with the model over a restart, seed %i',
  async (seed) => {
    const cluster = await startCluster(inProcess(), { flags: { partitions: 3 } });
    onTestFinished(() => cluster.stop());
    const trial = new Trial(seed);
    for (let round = 0; round < ROUNDS; round++) {
      if (round > 0) await cluster.stopBroker(0).then(() => cluster.startBroker(0));
      const client = connect(cluster.broker(0), { deadline: '1m' });
      await until(() => client.runs.count().catch(() => undefined), 120_000);
      for (let step = 1; step <= STEPS; step++) {
        await trial.step(client);
        if (step % 20 === 0) await trial.compareAll(client);
      }
    }
  },
  300_000,
);
