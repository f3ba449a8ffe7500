/** Keys of the user's choice: among job types and tenants, and in a store that is shared with earlier SDKs. */
import { expect, test } from 'vitest';
import { silentLogger } from '../telemetry/log.ts';
import { runHandler } from '../testing/run-handler.ts';
import { type Completion, type CompletionStore, idempotency, memoryStore } from './idempotency.ts';

/** Keeps only the variables, as a table with one column for them does. */
function table(rows = new Map<string, Completion>()): CompletionStore {
  return { get: async (key) => rows.get(key), set: async (key, { variables }) => void rows.set(key, { variables }) };
}

function setUp(store?: CompletionStore) {
  const use = [idempotency({ keyOf: () => 'A-1', ...(store && { store }) })];
  const ran: string[] = [];
  const warnings: unknown[] = [];
  const log = { ...silentLogger, warn: (_: string, fields?: object) => void warnings.push(fields) };
  const run = async (type: string, tenantId = 'eu') => {
    const by = `${type} ${tenantId}`;
    const end = await runHandler(() => (ran.push(by), { by }), { type, tenantId }, { use, ctx: { log } });
    return end.kind === 'complete' ? end.variables : end;
  };
  return { run, ran, warnings };
}

test.each([
  ['the default store', () => undefined],
  ['a full memory store', () => memoryStore(4)],
  ['a table', table],
])('each job type and tenant runs once and gets its own result, with %s', async (_, store) => {
  const { run, ran, warnings } = setUp(store());
  const runAll = async () => [...(await Promise.all([run('a'), run('b:a')])), await run('a', 'eu:b'), await run('c')];
  const owners = ['a eu', 'b:a eu', 'a eu:b', 'c eu'];
  const results = owners.map((by) => ({ by }));
  expect([await runAll(), await runAll(), ran, warnings]).toEqual([results, results, owners, []]);
});

test.each([table, memoryStore])('work that an earlier SDK has stored is not repeated, with one warning: %o', async (create) => {
  const store = create();
  await store.set('A-1', { variables: { by: 'earlier' } });
  const { run, ran, warnings } = setUp(store);
  expect([await run('charge'), await run('charge'), ran]).toEqual([{ by: 'earlier' }, { by: 'earlier' }, []]);
  expect(warnings).toMatchObject([{ code: 'worker-completion-unscoped' }]);
});

test('an earlier SDK finds the first result under the plain key, and deleting that lets the job run again', async () => {
  const rows = new Map<string, Completion>();
  const { run, ran } = setUp(table(rows));
  await run('charge');
  await run('ship');
  expect(rows.get('A-1')).toEqual({ variables: { by: 'charge eu' } });
  rows.delete('A-1');
  await run('charge');
  expect(ran).toEqual(['charge eu', 'ship eu', 'charge eu']);
});

test.each([1, 2])('a worker that stops after %i writes leaves no result for another job type', async (writes) => {
  const store = table();
  let left = writes;
  await setUp({ ...store, set: (key, done) => (left-- > 0 ? store.set(key, done) : Promise.reject(new Error('stopped'))) }).run('charge');
  expect(await setUp(store).run('ship')).toEqual({ by: 'ship eu' });
});

test.each([undefined, null, { id: 1 }, [{ id: 1 }]].map((key) => ({ key })))('the key $key fails its job', async ({ key }) => {
  const end = await runHandler(() => ({}), {}, { use: [idempotency({ keyOf: () => key as never })] });
  expect(end).toMatchObject({ kind: 'fail', message: expect.stringContaining('Expected keyOf') });
});

test('keys that are promised numbers tell jobs apart', async () => {
  const use = [idempotency({ keyOf: (job) => Promise.resolve(job.variables['id']) as never })];
  let runs = 0;
  const run = (id: number) => runHandler(() => ({ run: ++runs }), { variables: { id } }, { use });
  expect([await run(1), await run(2), await run(1)]).toMatchObject([1, 2, 1].map((count) => ({ variables: { run: count } })));
});

test('the memory store returns a result as it was, although the handler reuses its object', async () => {
  const [store, reused] = [memoryStore(), { total: 1n << 60n, lines: [1] }];
  await store.set('first', { variables: reused });
  reused.lines[0] = 2;
  await store.set('second', { variables: reused });
  expect(await store.get('first')).toEqual({ variables: { total: 1n << 60n, lines: [1] } });
  expect((await store.get('second'))?.variables).toBe(reused);
});

test.each([
  ['2251799813685254-k3j2h1g0', ['east']],
  ['2251799813685254', ['east', 'west']],
])('a job with the id %s that arrives from two clusters runs in %j', async (id, clusters) => {
  const use = [idempotency()];
  const ran: string[] = [];
  for (const cluster of ['east', 'west']) await runHandler(() => void ran.push(cluster), { id, cluster }, { use });
  expect(ran).toEqual(clusters);
});
