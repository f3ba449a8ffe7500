/**
 * Runs a whole partition on a simulated disk that crashes at writes and syncs. DURABILITY_EVERY=1
 * crashes at every one, SEEDS=n makes n runs.
 */
import { describe, expect, it } from 'vitest';
import type { Replication } from '../../../broker/src/shell/partition/replica/leader/replication.ts';
import { type CrashPlan, crashRun, outcomeOf } from './crash-run.ts';
import { Promises } from './promises.ts';
import { completeCommand, createCommand, type Defects, deployCommand, newRemains, SimulatedPartition } from './simulated-partition.ts';

/** An image is taken at each operation whose number divides by this. */
const EVERY = Number(process.env.DURABILITY_EVERY ?? 101);
const SEEDS = Array.from({ length: Number(process.env.SEEDS ?? 1) }, (_, index) => index + 1);
/** Number of seeds that must be enough to find a defect. */
const HUNT_SEEDS_MAX = 12;
/** A disk counts as full until it had enough space for so long, in milliseconds; with a margin. */
const RECOVERY_MS = 25_000;
/** Long, because the machine may be busy, and a run with many seeds takes minutes. */
const timeout = 3_600_000;

describe('a partition', () => {
  it.each(SEEDS)('keeps every promise of 200 commands, whenever the machine dies (seed %i)', { timeout }, async (seed) => {
    const report = await crashRun({ seed, every: EVERY });
    if (process.env.DURABILITY_EVERY !== undefined) console.info(JSON.stringify({ seed, every: EVERY, ...report }));
    expect(report.violations).toEqual([]);
    expect(report.commands).toBeGreaterThanOrEqual(200);
    expect(report.images).toBeGreaterThan(20);
    expect(report.compared).toBeGreaterThan(report.images / 2);
  });

  it.each(SEEDS.slice(0, 1))('keeps them, too, while its syncs block the thread (seed %i)', { timeout }, async (seed) => {
    const report = await crashRun({ seed, every: EVERY, isOnlyPartition: true });
    expect(report.violations).toEqual([]);
    expect(report.images).toBeGreaterThan(20);
  });

  it.each(['write', 'sync'])('keeps every promise when the disk fails at a %s', { timeout }, async (kind) => {
    for (const [from, isOnlyPartition] of [
      [60, false],
      [150, false],
      [150, true],
    ] as const) {
      const fault = (operation: { kind: string; order: number }) => (operation.order >= from && operation.kind === kind ? 'EIO' : null);
      const report = await crashRun({ seed: 5, every: 1000, fault, isOnlyPartition });
      expect(report.violations).toEqual([]);
      expect(report.commands).toBeLessThan(200);
    }
  });

  it('refuses while the disk is full, loses nothing, and goes on by itself', { timeout }, async () => {
    const remains = newRemains();
    const promises = new Promises();
    const partition = await SimulatedPartition.open(remains);
    await partition.submit(deployCommand);
    await partition.pass(100);
    remains.disk.capacityBytes = remains.disk.capacityBytes - remains.disk.space('/partition').freeBytes;
    let label = 0;
    const create = async () => {
      promises.creating(++label, 1);
      const answer = await partition.submit(createCommand(label, 1));
      const key =
        answer.kind === 'record' && answer.record.valueType === 'PROCESS_INSTANCE_CREATION' ? answer.record.value.processInstanceKey : '';
      promises.created(label, outcomeOf(answer), String(key));
      return answer.kind;
    };
    const full: string[] = [];
    for (let tries = 0; tries < 400 && full.at(-1) !== 'exhausted'; tries++) full.push(await create());
    expect(full.at(-1)).toBe('exhausted');
    expect(full).toContain('record');
    expect(await create()).toBe('exhausted');
    expect(partition.partition.status().health).toBe('unhealthy');
    const killed = { disk: remains.disk.crash({ kind: 'none' }), store: partition.store.crash(0), elapsedMs: partition.elapsedMs };
    const promisedThen = promises.copy();
    remains.disk.capacityBytes = Number.MAX_SAFE_INTEGER;
    await partition.pass(RECOVERY_MS);
    expect(await create()).toBe('record');
    expect(promises.violations(await partition.openJobs())).toEqual([]);
    killed.disk.capacityBytes = Number.MAX_SAFE_INTEGER;
    const restarted = await SimulatedPartition.open(killed);
    expect(promisedThen.violations(await restarted.openJobs())).toEqual([]);
  });

  it('takes what ends work while the disk is full, and makes room with it', { timeout }, async () => {
    const remains = newRemains();
    const partition = await SimulatedPartition.open(remains);
    await partition.submit(deployCommand);
    await partition.pass(100);
    remains.disk.capacityBytes -= remains.disk.space('/partition').freeBytes - 30_000;
    const fill = async () => {
      for (let label = 1; label < 1000; label++) if ((await partition.submit(createCommand(label, 1))).kind === 'exhausted') return label;
      throw new Error('Expected the disk to fill up');
    };
    expect(await fill()).toBeGreaterThan(1);
    const refused = await partition.submit(createCommand(0, 1));
    expect(refused.kind === 'exhausted' && refused.reason).not.toContain('/partition');
    expect(partition.partition.status()).toMatchObject({ health: 'unhealthy', reason: expect.stringContaining('nearly full') });
    const jobs = await partition.activate(10, 60_000);
    expect(jobs).toHaveLength(10);
    for (const job of jobs) expect((await partition.submit(completeCommand(job), { exempt: true })).kind).toBe('record');
    // The state is written, and the log behind it is deleted.
    await partition.pass(12_000 + RECOVERY_MS);
    expect(partition.partition.status().health).toBe('healthy');
    expect(await fill()).toBeGreaterThan(1);
  });

  it('closes while the disk is full, and the next life has what was promised', { timeout }, async () => {
    const remains = newRemains();
    const partition = await SimulatedPartition.open(remains);
    await partition.submit(deployCommand);
    await partition.pass(100);
    remains.disk.capacityBytes = remains.disk.capacityBytes - remains.disk.space('/partition').freeBytes;
    const promises = new Promises();
    for (let label = 1; label < 400; label++) {
      promises.creating(label, 1);
      const answer = await partition.submit(createCommand(label, 1));
      promises.created(label, outcomeOf(answer));
      if (answer.kind === 'exhausted') break;
    }
    await partition.close();
    remains.disk.capacityBytes = Number.MAX_SAFE_INTEGER;
    const store = partition.store.crash(0);
    const restarted = await SimulatedPartition.open({ disk: remains.disk.crash({ kind: 'all' }), store, elapsedMs: partition.elapsedMs });
    expect(promises.violations(await restarted.openJobs())).toEqual([]);
  });
});

describe('the checker', () => {
  const changed = (sound: Replication, changes: Partial<Replication>): Replication => ({
    batchBytes: sound.batchBytes,
    isAwaited: sound.isAwaited,
    announceSilence: () => sound.announceSilence(),
    append: (batch) => sound.append(batch),
    commit: () => sound.commit(),
    confirmLead: () => sound.confirmLead(),
    ...changes,
  });
  const answersBeforeCommit = (sound: Replication) =>
    changed(sound, {
      commit: () => {
        void sound.commit();
        return Promise.resolve(undefined);
      },
    });
  const forgetsChains = (sound: Replication) =>
    changed(sound, { append: (batch) => sound.append({ ...batch, body: unchained(batch.body) }) });
  const believesFailedSyncs = (sound: Replication) => changed(sound, { commit: () => sound.commit().then(() => undefined) });

  it.each([
    ['answers before the commit', { defects: { replicate: answersBeforeCommit }, every: 5, share: 0.3 }],
    ['takes half a step for a whole one', { defects: { replicate: forgetsChains }, every: 3, share: 0.3 }],
    [
      'takes a failed sync for a good one',
      {
        defects: { replicate: believesFailedSyncs },
        every: 1000,
        fault: ({ kind, order }: { kind: string; order: number }) => (kind === 'sync' && order > 60 ? ('EIO' as const) : null),
      },
    ],
  ])('sees a partition that %s', { timeout }, async (_, plan) => {
    expect(await hunt(plan)).not.toEqual([]);
  });

  it('sees a snapshot that claims what it does not hold', { timeout }, async () => {
    const store: NonNullable<Defects['store']> = (sound) => ({
      get committedPosition() {
        return sound.committedPosition;
      },
      get durablePosition() {
        return sound.durablePosition;
      },
      get failure() {
        return sound.failure;
      },
      commit: (batch) => sound.commit({ ...batch, position: batch.position + 12 }),
      flush: () => sound.flush(),
      load: (...what) => sound.load(...what),
      read: (rows) => sound.read(rows),
      readRange: (range) => sound.readRange(range),
      scan: (table) => sound.scan(table),
      copy: () => sound.copy(),
      paste: (piece) => sound.paste(piece),
      purge: () => sound.purge(),
      close: () => sound.close(),
    });
    expect(await hunt({ every: 40, share: 0.4, defects: { store } })).not.toEqual([]);
  });
});

/** Runs seeds until one shows the defect. */
async function hunt(plan: Omit<CrashPlan, 'seed'>): Promise<readonly string[]> {
  let violations: readonly string[] = [];
  for (let seed = 1; seed <= HUNT_SEEDS_MAX && violations.length === 0; seed++) ({ violations } = await crashRun({ ...plan, seed }));
  return violations;
}

/** A body whose records do not say that others follow. */
function unchained(body: Uint8Array): Uint8Array {
  const copy = Buffer.from(body);
  for (let at = 0; at < copy.length; at += 4 + copy.readUInt32LE(at)) copy[at + 5] = (copy[at + 5] ?? 0) & ~8;
  return copy;
}
