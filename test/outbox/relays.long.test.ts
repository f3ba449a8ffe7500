/** The rules of a relay, for that of each language: with a real PostgreSQL, and a broker whose clock the test moves. */
import '@millrace/broker/in-process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { outbox, outboxSchema, type Queryable } from '@millrace/outbox';
import { createTestBroker, type TestBroker } from '@millrace/worker/testing';
import Postgres from 'pg';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { straightProcess } from '../bench/load/straight-process.ts';
import { freePort } from '../exporters/target.ts';
import { type PostgresServer, postgresPrograms, startPostgres } from '../postgres-server.ts';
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

async function relayOnce(order: 'once' | 'die' = 'once'): Promise<void> {
  await pool.query('UPDATE millrace_outbox SET due_at = now()');
  await relays.order(order, broker.address);
}

const relayAndDie = () => relayOnce('die');

async function pass(hours: number): Promise<void> {
  await broker.advance(`${hours}h`);
  await pool.query(`UPDATE millrace_outbox SET unsure_since = unsure_since - interval '${hours} hours'`);
}

/** The `at` of each run of a type, in the order in which the runs began. */
async function inputsOf(job: string): Promise<unknown[]> {
  const keys: bigint[] = [];
  for await (const { key } of broker.client.runs.list({ job })) keys.push(BigInt(key));
  const runs = await Promise.all(keys.sort((a, b) => Number(a - b)).map((key) => broker.client.runs.get(String(key))));
  return runs.map(({ input }) => (input as { at?: unknown }).at);
}

describe
  .skipIf(postgresPrograms === undefined)
  .each([{ language: 'TypeScript', start: typescriptRelays }, ...(hasPython ? [{ language: 'Python', start: pythonRelays }] : [])])(
  'the relay of $language',
  ({ start }) => {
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

    test('a run whose id tells no repeat starts once, whether or not a dead relay has sent it', async () => {
      const writeAll = async (n: number): Promise<void> => {
        await box.enqueue('once', { n }, { onExhausted: 'fail' });
        await box.enqueue('once', { n: n + 1 }, { id: `id-${n}`, ifExists: 'replace' });
        await box.enqueue('once', { n: n + 2 }, { sequence: `line-${n}` });
      };
      const started = async () => (await effects(broker.client)).filter((n) => n >= 40);
      await writeAll(40);
      await relayAndDie();
      for await (const { key } of broker.client.activateJobs({ type: 'once', max: 3, lease: '1m' }))
        await broker.client.failJob({ jobKey: key, retries: 0 });
      await writeAll(43);
      await box.enqueue('once', { n: 46 }, { id: 'joined', ifExists: 'after' });
      await box.enqueue('once', { n: 47 }, { onExhausted: 'fail', keep: { failed: '1m' } });
      // A time in the future keeps these tries young on a slow machine.
      await pool.query(`UPDATE millrace_outbox SET unsure_since = now() + interval '1 hour'`);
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

    test('a row of a sequence waits for the earlier ones, and for no others', async () => {
      for (const [at, sequence] of ['a"1', 'a"1', 'a"2', 'a"1'].entries()) await box.enqueue('line', { at }, { sequence });
      for (const left of [[1, 3], [3], []]) {
        await relayOnce();
        expect(await rows()).toMatchObject(left.map((at) => ({ variables: { at }, tries: 0 })));
      }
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
        expect([await inputsOf(job), await rows()]).toEqual([[2, 0, 1], []]);
      },
    );
  },
);
