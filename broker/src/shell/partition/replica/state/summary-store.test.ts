/** A state that begins with summaries is like one that has read all its rows and paged them out. */
import { createHash } from 'node:crypto';
import { expect, test, vi } from 'vitest';
import type { State } from '../../../../core/engine/state/state.ts';
import type { RowChange } from '../../../../core/engine/state/table.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { valueTypes } from '../../../../core/protocol/value-types.ts';
import { idReservation } from '../../../../core/protocol/values/run-id.ts';
import { outputHead } from '../../../../core/protocol/values/run-output.ts';
import { MemoryStore } from '../../store/memory-store.ts';
import type { RowVisitor, StateBatch } from '../../store/state-store.ts';
import { engineConfigOf } from './log-and-state.ts';
import { stateDigest } from './state-digest.ts';
import { StateMachine } from './state-machine.ts';

const config = engineConfigOf({ id: 1, number: 1, firstPartitionCount: 1, clusterId: 0 });
const TENANTS = ['a', 'b', 'c'];
const ALL = Number.POSITIVE_INFINITY;

class CountingStore extends MemoryStore {
  loadedRows = 0;

  override load(visit: RowVisitor, firstTable?: number, lastTable?: number): ReturnType<MemoryStore['load']> {
    const count: RowVisitor = (table, key, row) => {
      this.loadedRows++;
      visit(table, key, row);
    };
    return super.load(count, firstTable, lastTable);
  }
}

/** Tables with more than `rowsMax` rows begin with their summaries. */
async function start(store: MemoryStore, rowsMax = 0): Promise<StateMachine> {
  const machine = await StateMachine.load(config, store, rowsMax, { id: 1, metrics: {} });
  if (isProblem(machine)) throw new Error(machine.problem);
  return machine;
}

function take({ engine }: StateMachine, store: MemoryStore, level = 5): Required<StateBatch> {
  const changes: RowChange[] = [];
  for (const table of engine.state.tables.values()) table.takeDirty(changes);
  return { position: store.committedPosition + 1, level, changes };
}

async function commit(machine: StateMachine, store: MemoryStore, level?: number): Promise<void> {
  expect(await store.commit(await machine.summaries.addTo(take(machine, store, level)))).toBeUndefined();
}

function putHold(state: State, key: number, draw = key): void {
  const deadline = [-1, Number.MAX_SAFE_INTEGER][draw % 50] ?? 1_800_000_000_000 + (draw % 7) * 2 ** (draw % 36);
  state.runIds.put(key, idReservation.complete({ tenantId: TENANTS[draw % 3] ?? '', businessId: `id-${draw}`, deadline }));
}

/** Gives each table with summaries a row, which depends on `draw`. */
function putRows(state: State, key: number, draw: number): void {
  const [tenantId, businessId] = [TENANTS[draw % 3] ?? '', draw % 5 === 0 ? '' : `id-${draw % 90}`];
  putHold(state, key, draw);
  const creation = valueTypes.PROCESS_INSTANCE_CREATION.codec.complete({ tenantId, businessId, awaitedBy: draw % 4 });
  state.creations.table.put(key, { value: creation });
  const { answer } = valueTypes.LASTING_REQUEST.codec.initial;
  state.lastingRequests.table.put(key, { ...answer, tenantId, digest: `digest-${draw}`, atMs: draw * 1_000 });
  const failed = valueTypes.FAILED_RUN.codec.complete({ tenantId, processInstanceKey: key, expiresAt: draw, nextKey: BigInt(-(draw % 2)) });
  state.failedRuns.table.put(key, { value: { ...failed, view: { ...failed.view, businessId } }, bytes: 1 });
  const end = draw % 2 === 0 ? {} : { end: { state: 'COMPLETED', atMs: 0, expiresAt: draw } as const };
  state.outputs.heads.table.put(key, { head: outputHead.complete({ rootKey: (draw % 4) - 1 }), chunks: [], ...end });
  state.outputs.chunks.table.put(key, { items: [] });
  state.jobs.pagedDelays.table.put(key, { dueAtMs: draw, processInstanceKey: key });
}

function deleteRows(state: State, key: number): void {
  for (const { table } of state.summarizedTables) table.delete(key);
}

/** What is in memory of the paged-out rows, and what is counted of them. */
function remainsOf(state: State): object {
  const roomOf = (use: State['runIds']['use'], tenantId: string): number => {
    let share = 1;
    while (!use.hasRoom({ sharedMax: 0, tenantShare: share, totalMax: ALL }, tenantId, 1)) share++;
    return share;
  };
  return {
    sets: state.summarizedTables.map(({ sets }) => sets.map((set) => [set.size, set.firstRank, set.range(-ALL, ALL, ALL).join()])),
    uses: [state.runIds.use, state.lastingRequests.use].map((use) => [use.total, ...TENANTS.map((tenantId) => roomOf(use, tenantId))]),
  };
}

async function expectRightSummaries(store: MemoryStore): Promise<void> {
  const [summarized, read] = [await start(store), await start(store, ALL)];
  const { state } = summarized.engine;
  expect(state.summarizedTables.filter(({ table }) => table.bytes > 0)).toEqual([]);
  expect(await stateDigest(state, summarized.pages.pagedOutDigest())).toBe(await stateDigest(read.engine.state));
  for (const [index, paged] of read.engine.state.summarizedTables.entries()) {
    for (const key of paged.allKeys()) paged.pageOut(key);
    expect(state.summarizedTables[index]?.rowBytesMax).toBeGreaterThanOrEqual(paged.rowBytesMax);
  }
  expect(remainsOf(state)).toEqual(remainsOf(read.engine.state));
  // A row takes its entries along only if their ranks and their order are right.
  for (const paged of state.summarizedTables) await summarized.pages.rows.load([{ table: paged.table.id, keys: paged.allKeys() }]);
  expect(state.summarizedTables.flatMap(({ sets }) => sets).filter(({ size }) => size > 0)).toEqual([]);
}

test('a start reads one row for a thousand ids, and finds each by its name and its deadline', async () => {
  const store = new CountingStore();
  const before = await start(store);
  for (let key = 0; key < 5_120; key++) putHold(before.engine.state, key);
  await commit(before, store);
  store.loadedRows = 0;
  const { engine, pages } = await start(store, 5_119);
  expect(store.loadedRows).toBe(5);
  const { runIds } = engine.state;
  const keyOf = (businessId: string) => pages.rows.whenLoaded(() => runIds.keyOf({ tenantId: 'b', idScope: '', businessId }));
  expect([await keyOf('id-1234'), await keyOf('id-1235'), runIds.use.total, runIds.paged.size]).toEqual([1_234, -1, 5_120, 5_119]);
  expect(engine.missingAt(0, 3)?.rows).toEqual([{ table: runIds.table.id, keys: [0, 50, 100] }]);
  expect((await start(store, 5_120)).engine.state.hasPagedRows).toBe(false);
});

test('summaries follow rows that come, change and go, through restarts', async () => {
  const store = new MemoryStore();
  let draw = 1;
  const next = (): number => (draw = (draw * 48_271) % 0x7fffffff);
  // The order of pieces begins again behind 2^24, and keys need more room from 2^32 on.
  const keys = [0, 2 ** 24 - 700, 2 ** 32 - 700].flatMap((first) => Array.from({ length: 100 }, (_, index) => first + 15 * index));
  for (let life = 0; life < 3; life++) {
    const machine = await start(store);
    const { state } = machine.engine;
    for (let batch = 0; batch < 2; batch++) {
      for (const key of keys.filter(() => next() % 2 === 0)) {
        await machine.pages.rows.whenLoaded(() => state.summarizedTables.map(({ table }) => table.get(key)));
        if (next() % 5 > 0) putRows(state, key, next() % 100_000);
        else deleteRows(state, key);
      }
      await commit(machine, store);
    }
    await expectRightSummaries(store);
  }
});

test('nothing is left of a block without rows, or of a tenant without rows in it', async () => {
  const store = new MemoryStore();
  const machine = await start(store);
  const { runIds } = machine.engine.state;
  for (const key of [1, 2, 5_000]) runIds.put(key, idReservation.complete({ tenantId: `tenant-${key}` }));
  await commit(machine, store);
  for (const key of [2, 5_000]) runIds.delete(key);
  await commit(machine, store);
  const { rows } = store.crash(store.unflushedCommits);
  expect([rows.size, Buffer.concat([...rows.values()]).includes('tenant-2')]).toEqual([3, false]);
});

test('the first batch in the store of an old release brings those of all rows', async () => {
  const store = new MemoryStore();
  const machine = await start(store);
  for (let key = 0; key < 3_000; key += 30) putRows(machine.engine.state, key, key / 30);
  const batch = take(machine, store, 4);
  await store.commit(batch);
  putRows(machine.engine.state, 60, 77);
  machine.engine.state.creations.table.delete(90);
  await commit(machine, store);
  await expectRightSummaries(store);
});

test.each(['another build has written', 'a read has failed'])('they are not used after %s, until the next batch', async (reason) => {
  const store = new MemoryStore();
  const before = await start(store);
  for (const key of [1, 2, 5_000]) putRows(before.engine.state, key, key);
  await commit(before, store);
  for (const key of [2, 5_000]) deleteRows(before.engine.state, key);
  const batch = take(before, store);
  if (reason === 'another build has written') await store.commit(batch);
  else {
    vi.spyOn(store, 'read').mockResolvedValueOnce({ kind: 'io', problem: 'broken' });
    await store.commit(await before.summaries.addTo({ ...batch, position: store.committedPosition }));
  }
  const machine = await start(store);
  expect([machine.engine.state.hasPagedRows, machine.engine.state.runIds.table.size]).toEqual([false, 1]);
  await store.commit(await machine.summaries.addTo({ position: store.committedPosition, level: 5, changes: [] }));
  await expectRightSummaries(store);
});

test('an idle partition writes nothing for them', async () => {
  const store = new MemoryStore();
  const machine = await start(store);
  await commit(machine, store);
  const idle = { position: store.committedPosition, level: 5, changes: [] };
  expect(await machine.summaries.addTo(idle)).toBe(idle);
});

test('other summaries for the same rows need a new VERSION', async () => {
  const store = new MemoryStore();
  const machine = await start(store);
  for (let key = 0; key < 60; key++) putRows(machine.engine.state, key, key);
  const batch = take(machine, store);
  const added = (await machine.summaries.addTo(batch)).changes.slice(batch.changes.length);
  const sets = machine.engine.state.summarizedTables.map((paged) => paged.sets.length);
  // A new field changes the size of a row, which is only an estimate.
  const text = JSON.stringify([sets, added], (name, value: unknown) => (name === 'rowBytesMax' ? undefined : value));
  expect([added.at(-1)?.row, createHash('sha256').update(text).digest('hex').slice(0, 16)]).toEqual([
    { version: 2, position: 1 },
    '467dba508a2fd2d3',
  ]);
});
