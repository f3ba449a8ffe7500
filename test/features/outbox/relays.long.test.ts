/** The rules of a relay, for that of each language: with a real PostgreSQL, and a broker whose clock the test moves. */
import '@millrace/broker/in-process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Client, createClient } from '@millrace/client';
import { type OutboxJobOptions, outbox, outboxSchema, type Queryable } from '@millrace/outbox';
import { createTestBroker, type TestBroker } from '@millrace/worker/testing';
import Postgres from 'pg';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { straightProcess } from '../../bench/load/straight-process.ts';
import { startBrokerProcess } from '../../support/broker-process.ts';
import { type PostgresServer, postgresPrograms, startPostgres } from '../../support/postgres-server.ts';
import { freePort } from '../exporters/target.ts';
import { hasPython, pythonRelays, type Relays, typescriptRelays } from './relays.ts';
import { deployProcesses, effects, WAIT, write } from './setting.ts';

/** Python's environment may have to be installed. */
const SET_UP_MS_MAX = 600_000;

let folder: string;
let server: PostgresServer;
let pool: Postgres.Pool;
let broker: TestBroker;
let relays: Relays;
let before = 0;
const direct: Queryable = { query: (text, values) => pool.query(text, values) };
const box = outbox(direct, { requireTransaction: false });

const rows = async () => (await pool.query('SELECT * FROM millrace_outbox ORDER BY created_at')).rows as Record<string, unknown>[];
const newEffects = async () => (await effects(broker.client)).slice(before);

async function relayOnce(order: 'once' | 'die' = 'once', address = broker.address): Promise<void> {
  await pool.query('UPDATE millrace_outbox SET due_at = now()');
  await relays.order(order, address);
}

const relayAndDie = () => relayOnce('die');

async function pass(hours: number): Promise<void> {
  await broker.advance(`${hours}h`);
  await pool.query(`UPDATE millrace_outbox SET unsure_since = unsure_since - interval '${hours} hours'`);
}

/** The `at` of each run of a type, in the order in which the runs began. */
async function inputsOf(job: string): Promise<unknown[]> {
  const { client } = broker;
  const keys: bigint[] = [];
  for await (const { key } of client.runs.list({ job })) keys.push(BigInt(key));
  const runs = await Promise.all(keys.sort((a, b) => Number(a - b)).map((key) => client.runs.get(String(key))));
  return runs.map((run) => run?.input?.['at']);
}

const LANGUAGES = [
  { language: 'TypeScript', start: typescriptRelays },
  ...(hasPython ? [{ language: 'Python', start: pythonRelays }] : []),
];

/** With each of these, the id of the run does not tell a repeat, or not for long. */
const KINDS: Readonly<Record<string, (id: string) => OutboxJobOptions>> = {
  incident: () => ({ onExhausted: 'incident' }),
  fail: () => ({}),
  sequence: (sequence) => ({ sequence }),
  'short-keep': () => ({ onExhausted: 'fail', keep: { completed: '1m' } }),
  'short-id': (id) => ({ id, keepId: '10m' }),
  after: (id) => ({ id, ifExists: 'after' }),
  replace: (id) => ({ id, ifExists: 'replace' }),
  unique: (id) => ({ id, ifExists: 'fail' }),
};

/** Completes all jobs of a type, also those that wait for their turn. Resolves with their `at`. */
async function workOff(client: Client, type: string): Promise<number[]> {
  const done: number[] = [];
  for (let count = -1; count < done.length;) {
    count = done.length;
    for await (const { key, variables } of client.activateJobs({ type, max: 100, lease: '1m', requestTimeout: '200ms' })) {
      done.push(Number(variables['at']));
      await client.completeJob({ jobKey: key });
    }
  }
  return done.sort((a, b) => a - b);
}

describe.skipIf(postgresPrograms === undefined).each(LANGUAGES)('the relay of $language', ({ start }) => {
  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'millrace-outbox-'));
    [server, broker] = await Promise.all([startPostgres(folder, { fsync: 'off' }), createTestBroker({ history: true, timeout: '50s' })]);
    pool = new Postgres.Pool({ connectionString: server.url });
    [relays] = await Promise.all([start(pool, server.url), pool.query(outboxSchema()), deployProcesses(broker.client)]);
  }, SET_UP_MS_MAX);
  beforeEach(async () => {
    await pool.query('DELETE FROM millrace_outbox');
    before = (await effects(broker.client)).length;
  });
  afterEach(() => relays.order('stop', broker.address));
  afterAll(async () => {
    await Promise.all([relays.close(), pool.end(), broker.close()]);
    await server.stop();
    rmSync(folder, { recursive: true, force: true });
  });

  test('a relay that comes hours after a dead one repeats nothing, although all has ended', async () => {
    for (const n of [0, 1, 2]) await write(direct, n);
    await relayAndDie();
    for await (const { key } of broker.client.activateJobs({ type: 'mail', max: 1, lease: '1m' }))
      await broker.client.completeJob({ jobKey: key });
    // These were claimed, but never sent.
    for (const n of [3, 4, 5]) await write(direct, n);
    await pool.query('UPDATE millrace_outbox SET unsure_since = now()');
    await pass(20);
    expect([await newEffects(), (await rows()).length]).toEqual([[0, 1, 2], 6]);
    await relayOnce();
    expect([await newEffects(), await rows()]).toEqual([[0, 1, 2, 3, 4, 5], []]);
  });

  test('an outage of the broker causes no doubt, however long it is', async () => {
    for (const n of [21, 22, 23]) await write(direct, n);
    await relays.order('once', `127.0.0.1:${await freePort()}`);
    await pass(100);
    await relayOnce();
    expect([await newEffects(), await rows()]).toEqual([[21, 22, 23], []]);
  });

  test('refused rows keep their errors and block no other', async () => {
    await box.createInstance({ processId: 'later', variables: { n: 31 } });
    await box.enqueue('mail', { text: 'x'.repeat(5e6) });
    await pool.query(
      `INSERT INTO millrace_outbox (kind, name, variables, options) VALUES ('job', 'mail', '[]', '{}'), ('job', 'a', '{}', '{"\\u0000":1}')`,
    );
    await box.enqueue('mail', { n: 30, text: '\0\ud800' });
    await relayOnce();
    const final = { error: expect.any(String), failed_at: expect.any(Date) };
    expect(await rows()).toMatchObject([{ error: expect.stringContaining('NOT_FOUND'), failed_at: null }, final, final, final]);
    await broker.client.deploy({ name: 'later.bpmn', content: straightProcess('later', []) });
    await relayOnce();
    await expect.poll(newEffects, WAIT).toEqual([30, 31]);
  });

  test('a run starts once, whether or not a dead relay of an earlier release has sent it', async () => {
    const writeAll = async (n: number): Promise<void> => {
      await box.enqueue('once', { n }, { onExhausted: 'fail' });
      await box.enqueue('once', { n: n + 1 }, { id: `id-${n}`, ifExists: 'replace' });
      await box.enqueue('once', { n: n + 2 }, { sequence: `line-${n}` });
    };
    const started = async () => (await effects(broker.client)).filter((n) => n >= 40);
    await writeAll(40);
    // Such a relay has only the tag.
    for (const { id, variables, options } of (await rows()) as { id: string; variables: object; options: { edition: number } }[]) {
      const { edition: _format, ...ofRun } = options;
      await broker.client.enqueue('once', variables, { ...ofRun, tags: [`outbox:${id}`] });
    }
    for await (const { key } of broker.client.activateJobs({ type: 'once', max: 3, lease: '1m' }))
      await broker.client.failJob({ jobKey: key, retries: 0 });
    await writeAll(43);
    await box.enqueue('once', { n: 46 }, { id: 'joined', ifExists: 'after' });
    await box.enqueue('once', { n: 47 }, { onExhausted: 'fail', keep: { failed: '1m' } });
    // A time in the future keeps these tries young on a slow machine.
    await pool.query(`UPDATE millrace_outbox SET tries = tries + 1, unsure_since = now() + interval '1 hour'`);
    await relayOnce();
    await relayOnce();
    expect([await started(), (await rows()).length]).toEqual([[40, 41, 42], 5]);
    await pool.query(`UPDATE millrace_outbox SET unsure_since = now() - interval '2 minutes'`);
    await relayOnce();
    await relayOnce();
    const held = { error: expect.stringContaining('IN_DOUBT'), failed_at: expect.any(Date) };
    expect([await started(), await rows()]).toMatchObject([
      [40, 41, 42, 43, 44, 45],
      [held, held],
    ]);
  });

  test('after a dead relay and 23 hours, one batch finishes the rows of each kind, and repeats none', async () => {
    for (const [kind, optionsOf] of Object.entries(KINDS)) await box.enqueue('late', { at: kind.length }, optionsOf(`late-${kind}`));
    await relayAndDie();
    expect(await workOff(broker.client, 'late')).toHaveLength(Object.keys(KINDS).length);
    await pass(23);
    await relayOnce();
    expect([await rows(), await workOff(broker.client, 'late')]).toEqual([[], []]);
  });

  test('a try of an earlier release is looked for, although this relay has tried the row before', async () => {
    const id = await box.enqueue('mixed', { at: 1 }, { sequence: 'mixed' });
    await relayOnce('die', `127.0.0.1:${await freePort()}`);
    // That relay finds no run, claims the row again, sends it, and dies.
    await pool.query('UPDATE millrace_outbox SET tries = tries + 2, unsure_since = now()');
    await broker.client.enqueue('mixed', { at: 1 }, { sequence: 'mixed', tags: [`outbox:${id}`] });
    await relayOnce();
    expect([await rows(), await inputsOf('mixed')]).toEqual([[], [1]]);
  });

  test('a killed broker makes no row late, doubtful or reversed', { timeout: 300_000 }, async () => {
    const start = (flags: readonly string[]) => startBrokerProcess(join(folder, 'broker'), flags);
    const flags = ['--port', String(await freePort()), '--partitions', '1'];
    let killed = await start(flags);
    const client = createClient({ address: killed.gateway, deadline: '50s' });
    onTestFinished(() => Promise.all([client.close(), killed.kill()]).then(() => {}));
    const writeAll = async (ats: readonly number[], kinds = Object.keys(KINDS)): Promise<void> => {
      for (const kind of kinds) for (const at of ats) await box.enqueue(kind, { at }, KINDS[kind]?.(`${kind}-${at % 100}`));
    };
    // The broker has taken 0 to 4, but the table does not know. It dies with the calls of 5 to 9 under way.
    await writeAll([0, 1, 2, 3, 4]);
    await relayOnce('die', killed.gateway);
    await relays.order('start', killed.gateway);
    await box.enqueue('connect');
    await expect.poll(async () => (await rows()).length, WAIT).toBe(40);
    killed.child.kill('SIGSTOP');
    await writeAll([5, 6, 7, 8, 9]);
    await expect.poll(async () => (await rows()).filter(({ tries }) => tries).length, WAIT).toBeGreaterThan(40);
    await killed.kill();
    await relays.order('stop', killed.gateway);
    const newer = Array.from({ length: 10 }, (_, at) => 100 + at);
    await writeAll(newer, ['replace']);
    killed = await start(flags);
    // The second batch has the rows that wait for one of their id.
    await relayOnce('once', killed.gateway);
    await relayOnce('once', killed.gateway);
    expect(await rows()).toEqual([]);
    for (const kind of Object.keys(KINDS))
      expect([kind, await workOff(client, kind)]).toEqual([kind, newer.map((at) => (kind === 'replace' ? at : at - 100))]);
  });

  test('a row of a sequence waits for the earlier ones, and for no others', async () => {
    for (const [at, sequence] of ['a"1', 'a"1', 'a"2', 'a"1'].entries()) await box.enqueue('line', { at }, { sequence });
    for (const left of [[1, 3], [3], []]) {
      await relayOnce();
      expect(await rows()).toMatchObject(left.map((at) => ({ variables: { at }, tries: 0 })));
    }
  });

  test('an id drops a repeat within its sequence', async () => {
    for (const [at, id] of ['a', 'a', 'b'].entries()) await box.enqueue('named', { at }, { id, sequence: 'named' });
    for (const _ of [1, 2, 3]) await relayOnce();
    expect([await rows(), await inputsOf('named')]).toEqual([[], [0, 2]]);
  });

  test('two relays let none of 150 jobs of a sequence overtake', async () => {
    const all = Array.from({ length: 150 }, (_, at) => at);
    for (const at of all) await box.enqueue('ledger', { at }, { sequence: 'account-1' });
    await relays.order('start', broker.address);
    await relays.order('start', broker.address);
    await expect.poll(rows, WAIT).toEqual([]);
    const sent = await inputsOf('ledger');
    expect(sent.filter((at, index) => sent.slice(index).some((later) => Number(later) < Number(at))).length).toBe(0);
    expect(sent).toEqual(all);
  });

  test('a sequence is the same however its writer has escaped it', async () => {
    const spellings = ['"ä<😀"', String.raw`"\u00e4\u003c\ud83d\ude00"`, String.raw`"\u00E4<😀"`].map((name) => `{"sequence": ${name}}`);
    // The JSON operators of PostgreSQL fail for the last two.
    for (const options of [...spellings, String.raw`{"sequence":"\u0000"}`, String.raw`{"sequence":"\\\ud800"}`])
      await pool.query(`INSERT INTO millrace_outbox (kind, name, options) VALUES ('job', 'spelled', $1)`, [options]);
    await relayOnce();
    expect(await rows()).toMatchObject([{ tries: 0 }, { tries: 0 }, { failed_at: expect.any(Date) }, { failed_at: expect.any(Date) }]);
  });

  test.each(['replace', 'after'] as const)(
    'with %s, a row waits for an earlier one of its id that must be tried again',
    async (ifExists) => {
      const job = `latest-${ifExists}`;
      await box.enqueue(job, { at: 0 }, { id: 'a', ifExists });
      await pool.query(`UPDATE millrace_outbox SET due_at = now() + interval '1 hour'`);
      await box.enqueue(job, { at: 1 }, { id: 'a', ifExists });
      await box.enqueue(job, { at: 2 }, { id: 'b', ifExists });
      await box.enqueue(`other-${job}`, {}, { id: 'a', ifExists });
      await relays.order('once', broker.address);
      expect(await rows()).toMatchObject([{ variables: { at: 0 } }, { variables: { at: 1 } }]);
      await relayOnce();
      await relayOnce();
      expect([await inputsOf(job), await rows()]).toEqual([ifExists === 'after' ? [2, 1] : [2, 0, 1], []]);
    },
  );
});
