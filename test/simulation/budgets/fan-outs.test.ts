/** Fan-outs with several times the data that the memory holds: their children run, and their parents get all outcomes. */
import { expect, test } from 'vitest';
import { fanOutPlan, newEntry } from '../../../broker/src/core/protocol/values/journal.ts';
import { commandOf, EXEMPT, enqueue, type Held, MIB, TrialPartition } from './trial-partition.ts';

const LIMITS = { memoryBytes: 2 * MIB, diskBytes: 1024 * MIB };
const [PARENTS, TOTAL, PART] = [6, 60, 10];
const inputOf = (parent: number, index: number): string => JSON.stringify({ text: `${parent} ${index} `.padEnd(25_000, 'x') });

async function fanOut(trial: TrialPartition, { key, leaseToken }: Held): Promise<void> {
  for (let offset = 0; offset < TOTAL; offset += PART) {
    const inputs = Array.from({ length: PART }, (_, index) => inputOf(key, offset + index));
    const plan = { fanOut: fanOutPlan.complete({ total: TOTAL, concurrency: 3 }), offset, inputs };
    const entries = [newEntry.complete({ kind: 'CALL', name: 'all', form: 'FAN_OUT', target: 'job.child', jobType: 'child', ...plan })];
    await trial.insist(commandOf('JOURNAL', 'WRITE', { leaseToken, entries, park: offset + PART === TOTAL }, key), EXEMPT);
    await trial.pass(50);
  }
}

async function start(): Promise<{ trial: TrialPartition; parents: Held[] }> {
  const trial = await TrialPartition.open(LIMITS, ['parent', 'child']);
  for (let index = 0; index < PARENTS; index++) await trial.insist(enqueue('parent'));
  const parents = await trial.activate('parent', PARENTS);
  for (const parent of parents) await fanOut(trial, parent);
  return { trial, parents };
}

/** Each child returns its input. Resolves with their number. */
async function runChildren(trial: TrialPartition, max: number): Promise<number> {
  let count = 0;
  while (count < max) {
    const children = await trial.activate('child', 6);
    if (children.length === 0) break;
    for (const child of children) await trial.complete(child, child.job.variables);
    count += children.length;
  }
  return count;
}

async function outcomesOf(trial: TrialPartition, { key, leaseToken }: Held): Promise<string[]> {
  const values: string[] = [];
  while (values.length < TOTAL) {
    const page = await trial.insist(commandOf('JOURNAL', 'READ', { leaseToken, fanOutNumber: 1, known: values.length }, key), EXEMPT);
    if (page.valueType === 'JOURNAL') values.push(...page.value.settled.map(({ value }) => value));
  }
  return values;
}

test('all children run, also after a kill, and each outcome is that of its input', { timeout: 120_000 }, async () => {
  const { trial } = await start();
  const before = await runChildren(trial, 100);
  await trial.pass(40_000);
  const { hash } = await trial.simulated.hash();
  await trial.restart();
  expect(await trial.simulated.hash()).toMatchObject({ hash });
  expect(trial.metrics['memoryBytes']).toBeLessThan(LIMITS.memoryBytes);
  expect(before + (await runChildren(trial, Number.POSITIVE_INFINITY))).toBe(PARENTS * TOTAL);
  expect(trial.worst.memoryBytes).toBeLessThan(1.25 * LIMITS.memoryBytes);
  for (let count = 0; count < PARENTS; count++) {
    const [parent] = (await trial.activate('parent', 1)) as [Held];
    const wrong = (await outcomesOf(trial, parent)).filter((value, index) => value !== inputOf(parent.key, index));
    expect(wrong.length).toBe(0);
    await trial.complete(parent);
  }
});

test('canceled parents leave none of their paged-out data behind', { timeout: 120_000 }, async () => {
  const { trial, parents } = await start();
  await runChildren(trial, 30);
  for (const { job } of parents) await trial.insist(commandOf('PROCESS_INSTANCE', 'CANCEL', {}, job.processInstanceKey), EXEMPT);
  await trial.pass(40_000);
  expect(await trial.activate('child', 1)).toEqual([]);
  expect([...trial.simulated.store.crash(0).rows.values()].reduce((sum, { length }) => sum + length, 0)).toBeLessThan(25_000);
  expect(trial.metrics['memoryBytes']).toBeLessThan(25_000);
});
