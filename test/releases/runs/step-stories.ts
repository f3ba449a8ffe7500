/** Journals with each form of entry, and what the codec stores of them. */
import assert from 'node:assert/strict';
import type { Mail, StepFailed } from '@millrace/worker';
import { itemsOf, SECRETS, VALUES } from '../jobs/application.ts';
import { BACKS_OFF, ENDS_AT_ONCE, MINUTE_MS, type Story } from './story.ts';

/** The later build has an edited handler. */
const edited: Story = {
  async handle(stage, _job, ctx) {
    const { by } = stage.cast;
    const patches = [await ctx.patched('old'), by === 'later' && (await ctx.patched('new'))];
    const items = [];
    for (const key of by === 'release' ? ['ä', 7] : [7, 'ä']) items.push(await ctx.step('item', () => `${by} ${key}`, { key }));
    await ctx.step('flaky', () => stage.failInRelease(), BACKS_OFF);
    return { patches, items };
  },
  begin: (stage) => stage.start('run', 'sleeping'),
  finish: (stage) => stage.returns('run', { patches: [true, false], items: ['release 7', 'release ä'] }),
};

/** The retry of an ended run takes its journal, checkpoint and idempotency keys from the history. */
const retried: Story = {
  async handle(stage, { variables }, ctx) {
    const { by } = stage.cast;
    if (by === 'release') ctx.checkpoint({ page: 3 });
    const first = await ctx.step('first', () => ({ ...VALUES, by }));
    const id = await ctx.step('second', (step) => {
      if (by === 'release') stage.note(`${variables['label'] as string} id`, step.id);
      stage.failInRelease();
      return step.id;
    });
    return { first, id, page: variables['page'] };
  },
  async begin(stage) {
    for (const label of ['early', 'late']) await stage.start(label, 'failed', ENDS_AT_ONCE);
  },
  leave: async (stage) => void (await stage.client.runs.retry(stage.noted('early'))),
  async resume(stage) {
    await stage.client.runs.retry(stage.noted('late'));
    for (const label of ['early', 'late'])
      await stage.returns(label, { first: { ...VALUES, by: 'release' }, id: stage.noted(`${label} id`), page: 3 });
  },
};

const mailbox: Story = {
  async handle(_stage, _job, ctx) {
    const mails: (Mail | undefined)[] = [await ctx.receive('read'), await ctx.receive(['go', 'stop'], { timeout: '2h' })];
    for (let left = 3; left > 0; left--) mails.push(await ctx.receive('unread', { timeout: 0 }));
    return { data: mails.map((mail) => mail?.data ?? null) };
  },
  async begin(stage) {
    const { runs } = stage.client;
    for (const label of ['woken', 'times out']) {
      await stage.start(label, 'sleeping');
      await runs.send(stage.noted(label), 'read', VALUES);
      await stage.sees(async () => (await runs.get(stage.noted(label)))?.state, 'sleeping');
    }
    for (const n of [1, 2]) await runs.send(stage.noted('woken'), 'unread', { n }, { requestId: `${stage.job} ${n}` });
  },
  async resume(stage) {
    await stage.client.runs.send(stage.noted('woken'), 'unread', { n: 2 }, { requestId: `${stage.job} 2` });
    await stage.client.runs.send(stage.noted('woken'), 'go', { n: 0 });
    await stage.returns('woken', { data: [VALUES, { n: 0 }, { n: 1 }, { n: 2 }, null] });
  },
  finish: (stage) => stage.returns('times out', { data: [VALUES, null, null, null, null] }),
};

/** A counter restarts for each message. One that closes passes its unread messages to a successor. */
const counter: Story = {
  async handle({ effects, job }, { variables }, ctx) {
    const { name, data } = await ctx.receive<{ n: number }>(['add', 'close']);
    if (name === 'add') return ctx.restart({ total: Number(variables['total']) + data.n });
    await ctx.waitFor('closed', { correlationKey: `${job} ${Number(variables['total'])}` });
    effects.push(variables['total']);
    return {};
  },
  async begin(stage) {
    const { client, job } = stage;
    const ref = { job, id: 'counter' };
    for (const total of [100, 200, 300]) {
      await client.runs.send(ref, 'add', { n: 1 }, { orEnqueue: { total } });
      await client.runs.send(ref, 'close', {}, { orEnqueue: { total } });
    }
    await client.publishMessage({ name: 'closed', correlationKey: `${job} 101`, timeToLive: '1h' });
    await stage.sees(async () => (await client.runs.get(ref))?.input, { total: 201 });
    await stage.sees(async () => (await client.runs.get(ref))?.state, 'sleeping');
  },
  async resume(stage) {
    for (const total of [201, 301])
      await stage.client.publishMessage({ name: 'closed', correlationKey: `${stage.job} ${total}`, timeToLive: '1h' });
    await stage.sees(() => stage.effects, [201, 301]);
  },
};

const saga: Story = {
  async handle(stage, { variables }, ctx) {
    const label = variables['label'] as string;
    for (const key of [1, 2]) {
      const undo = (booking: string): void => {
        if (label === 'half undone' && key === 1) stage.failInRelease();
        stage.effects.push(booking);
      };
      await ctx.step('book', () => `${label} ${stage.cast.by} ${key}`, { key, undo });
    }
    if (label !== 'undone') await ctx.receive('fail');
    // The retry of an undone run has a new journal, in which an ordinary error would undo nothing.
    throw label === 'undone' ? new stage.cast.sdk.worker.NonRetryable('the saga fails') : new Error('the saga fails');
  },
  async begin(stage) {
    for (const label of ['open', 'canceled', 'half undone']) await stage.start(label, 'sleeping', ENDS_AT_ONCE);
    await stage.start('undone', 'failed', ENDS_AT_ONCE);
    await stage.client.runs.cancel(stage.noted('half undone'));
    await stage.reaches('half undone', 'failed');
  },
  leave: async (stage) => void (await stage.client.runs.cancel(stage.noted('canceled'))),
  async resume(stage) {
    const { runs } = stage.client;
    await stage.reaches('canceled', 'canceled');
    assert.deepEqual(stage.effects.splice(0), ['canceled release 2', 'canceled release 1']);
    await runs.send(stage.noted('open'), 'fail');
    await stage.reaches('open', 'failed');
    assert.deepEqual(stage.effects.splice(0), ['open release 2', 'open release 1']);
    await runs.retry(stage.noted('half undone'));
    await stage.reaches('half undone', 'canceled');
    await runs.retry(stage.noted('undone'));
    await stage.sees(() => stage.effects, ['half undone release 1', 'undone later 2', 'undone later 1']);
  },
};

const children: Story = {
  async handle({ cast, job }, { variables }, ctx) {
    const { label } = variables;
    if (label === 'fails') throw new Error('the child fails');
    if (label === 'sleeps') await ctx.sleep('nap', '2h');
    if (label === 'caller') {
      const call = ctx.call('late', { job }, {}, { delay: '9h', timeout: '2h', tags: ['late'], queue: job });
      return call.catch(({ type }: StepFailed) => ({ type }));
    }
    if (label !== 'parent') return { ...variables, by: cast.by };
    const callAll = (name: string, labels: readonly string[]) =>
      ctx.callAll(
        name,
        job,
        labels.map((one) => ({ ...VALUES, label: one })),
        { concurrency: 1, attempts: 1, tags: [name] },
      );
    const outcomes = [...(await callAll('settled', ['a', 'fails'])), ...(await callAll('open', ['b', 'sleeps', 'c']))];
    return { outcomes: outcomes.map((one) => (one.status === 'fulfilled' ? one.value : one.reason.message.includes('the child fails'))) };
  },
  async begin(stage) {
    for (const label of ['parent', 'caller']) await stage.start(label, 'sleeping');
    await stage.sees(async () => (await stage.client.runs.count({ job: stage.job, tags: ['open'] })).sleeping, 1);
  },
  async finish(stage) {
    const child = (label: string, by: string) => ({ ...VALUES, label, by });
    await stage.returns('parent', {
      outcomes: [child('a', 'release'), true, child('b', 'release'), child('sleeps', 'later'), child('c', 'later')],
    });
    await stage.sees(async () => (await stage.client.runs.count({ job: stage.job, tags: ['open'] })).completed, 3);
    await stage.returns('caller', { type: 'TimeoutError' });
  },
};

/** Sealed names and errors, notes of keys, marks of the store, and the record of the objects that were needed. */
const sealed: Story = {
  async handle(stage, { variables }, ctx) {
    const { by, sdk } = stage.cast;
    const paidBy = await ctx.step(`pay ${variables['iban'] as string}`, () => by);
    await ctx.sleep('sealed nap', 0);
    stage.failInRelease();
    return { paidBy, isWhole: (await sdk.codec.load(variables['letter'])) === SECRETS.letter };
  },
  async begin(stage) {
    await stage.start('open', 'failed', { attempts: 1, onExhausted: 'incident' }, SECRETS);
    await stage.start('ended', 'failed', ENDS_AT_ONCE, SECRETS);
  },
  async resume(stage) {
    const { client, codec, store, keyStore, releaseLevel = 0 } = stage.cast;
    const needed = await client.referencedObjects(60 * MINUTE_MS);
    const objects = await itemsOf(store.list());
    const kinds = new Set(objects.map(({ id }) => `has: ${needed.has(id)}, had: ${needed.had(id)}`));
    // From level 5, the state keeps the input of a run that has ended as failed.
    assert.deepEqual(kinds, new Set(['has: true, had: false', `has: ${releaseLevel >= 5}, had: true`]));
    assert.deepEqual(await store.clusterMarks?.list(), needed.clusterIdentities);
    const uses = (await keyStore.keyUses?.(String(SECRETS.customerId))) ?? [];
    assert.ok(uses.some(({ subjectName }) => subjectName === 'customerId'));
    assert.match(await codec.decodeText((await client.runs.get(stage.noted('ended')))?.error ?? ''), /refused by the release/);
  },
  async finish(stage) {
    for (const label of ['open', 'ended']) {
      await stage.client.runs.retry(stage.noted(label));
      await stage.returns(label, { paidBy: 'release', isWhole: true });
    }
  },
};

export const stepStories = { edited, retried, mailbox, counter, saga, children, sealed };
