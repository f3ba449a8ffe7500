/** Runs in each state and with each option, schedules, and loops of the builder. */
import assert from 'node:assert/strict';
import { itemsOf, VALUES } from '../jobs/application.ts';
import type { Stage } from './stage.ts';
import { BACKS_OFF, ENDS_AT_ONCE, MINUTE_MS, type Story } from './story.ts';

const echo: Story['handle'] = ({ cast, effects }, { variables }) => {
  effects.push(variables['label']);
  return { ...variables, by: cast.by };
};

const flaky: Story['handle'] = (stage, job, ctx) => {
  stage.failInRelease();
  return echo(stage, job, ctx);
};

async function echoed(stage: Stage, ...labels: string[]): Promise<void> {
  for (const label of labels) await stage.returns(label, { ...VALUES, label, by: 'later' });
}

const plain: Story = {
  handle: echo,
  async begin(stage) {
    await stage.start('completed', 'completed');
    await stage.start('delayed', 'delayed', { at: stage.begunMs + 120 * MINUTE_MS });
  },
  async leave(stage) {
    for (const label of ['held', 'lost']) {
      await stage.start(label, 'waiting');
      const [job] = await itemsOf(stage.client.activateJobs({ type: stage.job, worker: 'release', lease: '2h', max: 1 }));
      stage.note(`${label} job`, String(job?.key));
    }
    for (const label of ['waiting', 'canceled']) await stage.start(label, 'waiting');
    await stage.client.runs.cancel(stage.noted('canceled'));
  },
  async resume(stage) {
    await stage.returns('completed', { ...VALUES, label: 'completed', by: 'release' });
    await stage.client.completeJob({ jobKey: stage.noted('held job'), variables: { by: 'holder' } });
    await stage.returns('held', { by: 'holder' });
    await stage.client.runs.retry(stage.noted('canceled'), { ifState: 'canceled' });
    await echoed(stage, 'waiting', 'canceled');
    assert.deepEqual(stage.effects.toSorted(), ['canceled', 'waiting']);
  },
  finish: (stage) => echoed(stage, 'delayed', 'lost'),
};

const failures: Story = {
  handle(stage, job, ctx) {
    if (job.variables['label'] === 'doomed') throw new Error('doomed');
    return flaky(stage, job, ctx);
  },
  async begin(stage) {
    await stage.start('incident', 'failed', { attempts: 1, onExhausted: 'incident' });
    await stage.start('tagged', 'failed', { ...ENDS_AT_ONCE, id: 'ä', tags: [stage.job], keep: { completed: '2d', failed: '3d' } });
    await stage.start('retried', 'failed', ENDS_AT_ONCE);
    stage.note('retry', (await stage.client.runs.retry(stage.noted('retried'))).key);
    await stage.reaches('retry', 'failed');
    await stage.start('backs off', 'retrying', BACKS_OFF);
    await stage.start('doomed', 'retrying', { ...BACKS_OFF, onExhausted: 'fail' });
  },
  async resume(stage) {
    const { runs } = stage.client;
    assert.equal((await runs.get(stage.noted('retried')))?.key, stage.noted('retry'));
    assert.equal((await runs.retryAll({ tags: [stage.job], state: 'failed' })).count, 1);
    for (const label of ['incident', 'retried']) await runs.retry(stage.noted(label));
    await echoed(stage, 'incident', 'tagged', 'retried');
    assert.deepEqual((await runs.get({ job: stage.job, id: 'ä' }))?.tags, [stage.job]);
    assert.equal(stage.effects.length, 3);
  },
  async finish(stage) {
    await echoed(stage, 'backs off');
    await stage.reaches('doomed', 'failed');
    const run = await stage.client.runs.get(stage.noted('doomed'));
    assert.deepEqual([run?.attempt, run?.hasIncident], [2, false]);
  },
};

const DEBOUNCED = { id: 'debounced', debounce: '2h', maxDebounce: '2h' } as const;

const ids: Story = {
  handle: echo,
  async begin(stage) {
    await stage.start('kept', 'completed', { id: 'kept', ifExists: 'fail', keepId: '1h' });
    await stage.start('replaced', 'delayed', { id: 'line', delay: '1h' });
    await stage.start('first', 'delayed', { id: 'line', delay: '2h', ifExists: 'replace' });
    for (const label of ['outdated', 'second']) await stage.start(label, 'waiting', { id: 'line', ifExists: 'after' });
    await stage.start('debounced', 'delayed', DEBOUNCED);
  },
  async resume(stage) {
    const { client, job } = stage;
    assert.equal((await client.enqueue(job, {}, { id: 'kept', ifExists: 'keep' })).key, stage.noted('kept'));
    await assert.rejects(client.enqueue(job, {}, { id: 'line', ifExists: 'fail' }), { code: 'ALREADY_EXISTS' });
    await stage.start('latest', 'delayed', DEBOUNCED);
    assert.equal((await client.runs.get(stage.noted('latest')))?.times.dueAt, new Date(stage.begunMs + 120 * MINUTE_MS).toISOString());
    assert.equal(stage.effects.length, 0);
  },
  async finish(stage) {
    await echoed(stage, 'first', 'second', 'latest');
    await stage.start('anew', 'completed', { id: 'kept', ifExists: 'keep' });
    await stage.sees(() => stage.effects.filter((label) => label !== 'latest'), ['first', 'second', 'anew']);
  },
};

const sequence: Story = {
  handle: flaky,
  async begin(stage) {
    await stage.start('a', 'failed', { sequence: stage.job, attempts: 1, onExhausted: 'incident' });
    await stage.start('b', 'waiting', { sequence: stage.job });
    await stage.start('c', 'waiting', { sequence: stage.job, priority: 9 });
  },
  async resume(stage) {
    await stage.start('d', 'waiting', { sequence: stage.job });
    await stage.client.runs.retry(stage.noted('a'));
    await echoed(stage, 'a', 'b', 'c', 'd');
    assert.deepEqual(stage.effects, ['a', 'b', 'c', 'd']);
  },
};

const queues: Story = {
  handle: echo,
  async begin(stage) {
    await stage.client.suspend({ queue: `${stage.job} paused` });
    await stage.start('paused', 'waiting', { queue: `${stage.job} paused` });
    await stage.client.setQueueLimit({ queue: stage.job, rate: '1/1h' });
    await stage.start('allowed', 'completed', { queue: stage.job });
    await stage.start('limited', 'waiting', { queue: stage.job });
  },
  async resume(stage) {
    await stage.start('free', 'completed');
    await stage.client.resume({ queue: `${stage.job} paused` });
    await echoed(stage, 'paused');
    assert.deepEqual(stage.effects, ['free', 'paused']);
  },
  finish: (stage) => echoed(stage, 'limited'),
};

/** Its effect is the minute of the run, counted from the story's beginning. */
const scheduled: Story['handle'] = (stage, { variables }) => {
  stage.failInRelease();
  stage.effects.push((Date.parse(variables['scheduledAt'] as string) - stage.begunMs) / MINUTE_MS);
  return {};
};

const pausedSchedule: Story = {
  handle: scheduled,
  async begin(stage) {
    const { client, job, begunMs } = stage;
    const period = { startAt: begunMs + 60 * MINUTE_MS, endAt: begunMs + 61 * MINUTE_MS };
    const options = { ...ENDS_AT_ONCE, queue: job, keep: { failed: '2d' }, pauseOnFailure: true } as const;
    await client.schedules.set({ id: job, job, every: '1m', jitter: '1s', missed: 'all', ...period, ...options });
    const { key } = await client.schedules.run(job);
    await stage.sees(async () => (await client.schedules.get(job)).pausedByRunKey, key);
  },
  resume: async ({ client, job }) => assert.ok((await client.schedules.resume(job)).changed),
  finish: (stage) => stage.sees(() => stage.effects, [60, 61]),
};

/** The last time of the schedule comes while the backfill waits for a worker. */
const backfill: Story = {
  handle: scheduled,
  async leave({ client, job, begunMs }) {
    await client.schedules.set({ id: job, job, every: '1m', endAt: begunMs + MINUTE_MS });
    await client.schedules.backfill({ id: job, from: begunMs - 3 * MINUTE_MS, to: begunMs - MINUTE_MS });
  },
  resume: (stage) => stage.sees(() => stage.effects, [-3, -2, -1, 1]),
};

/** The passes of the loop write through to the variable around them. */
const loop: Story = {
  handle: (_stage, { variables }) => ({ total: Number(variables['total']) + Number(variables['item']) }),
  async leave(stage) {
    const { client, job, cast } = stage;
    const each = { collection: '=[10, 20, 30]', element: 'item', sequential: true } as const;
    const process = cast.sdk.bpmn.defineProcess(`sum-${job}`, {}, (flow) => flow.forEach('each', each, (pass) => pass.serviceTask(job)));
    await client.deploy(await process.toResources());
    stage.note('sum', (await client.createInstance({ processId: `sum-${job}`, variables: { total: 0 } })).processInstanceKey);
    for await (const { key } of client.activateJobs({ type: job, worker: 'release', lease: '1m', max: 1 }))
      await client.completeJob({ jobKey: key, variables: { total: 1_000 } });
  },
  resume: (stage) => stage.sees(() => stage.client.result(stage.noted('sum')), { total: 1_050 }),
};

export const runStories = { plain, failures, ids, sequence, queues, pausedSchedule, backfill, loop };
