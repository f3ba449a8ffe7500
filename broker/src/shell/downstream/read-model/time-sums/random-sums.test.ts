/**
 * With random models and commands, the sums of each interval equal what searches find, and the backlog what the engine had: however the
 * records are cut into transactions, when these fail, when the writer restarts, and when the sums begin later than the history.
 *
 * SEEDS=n runs n seeds, FROM=n starts at another one.
 */

import { expect, test } from 'vitest';
import { answered } from '../../../../../../test/features/history/direct-read-model.ts';
import { openPlay, type PlayKind, playCommand } from '../../../../../../test/features/history/random-play.ts';
import { chance, pick } from '../../../../../../test/simulation/fuzz/choice.ts';
import { activate } from '../../../../../../test/simulation/fuzz/random-command.ts';
import type { AnyRecord } from '../../../../core/protocol/record.ts';
import type { CollectionName } from '../collections.ts';
import { HAS_TIME_SUMS } from '../meta.ts';
import { testDatabase } from '../test-database.suite.ts';
import { during, type Interval, SummedHistory } from './summed-history.suite.ts';

const { SEEDS = '1', FROM = '1' } = process.env;
const seeds = Array.from({ length: Number(SEEDS) }, (_, index) => Number(FROM) + index);
const database = testDatabase();
const COMMANDS = 60;
const RESOLUTION_MS = 600_000;

/** What a query is about. */
type Subject = { readonly processDefinitionId?: string; readonly jobType?: string };

/** The search that finds the events of each counter, and the field with their time. */
const SEARCHES: readonly (readonly [keyof Interval, CollectionName, string, object])[] = [
  ['startedInstances', 'processInstances', 'startDate', {}],
  ['completedInstances', 'processInstances', 'endDate', { state: 'COMPLETED' }],
  ['canceledInstances', 'processInstances', 'endDate', { state: 'TERMINATED' }],
  ['incidents', 'incidents', 'creationTime', {}],
  ['createdJobs', 'jobs', 'creationTime', {}],
  ['completedJobs', 'jobs', 'endTime', { state: 'COMPLETED' }],
];

/** Plays commands. Returns their records, and the open instances and jobs of the engine after each. */
async function played(kind: PlayKind, seed: number) {
  const play = await openPlay(kind, seed);
  const steps = [];
  for (let left = COMMANDS; left > 0; left--) {
    if (chance(play.random, 0.3)) void activate(play).run();
    const records = await playCommand(play, kind);
    const open = play.broker.engines.flatMap(({ engine: { state } }): readonly Subject[] => [
      ...[...state.elements.table.entries()].flatMap(([, row]) => (row.flowScopeKey < 0 ? { processDefinitionId: row.bpmnProcessId } : [])),
      ...[...state.jobs.table.entries()].map(([, { value }]) => ({ processDefinitionId: value.bpmnProcessId, jobType: value.type })),
    ]);
    if (records.length > 0) steps.push({ records, open, atMs: records.at(-1)?.timestampMs ?? 0 });
    await play.broker.wait(pick(play.random, [0, 7, 900, 70_000, 400_000]));
  }
  return { steps, random: play.random };
}

type Steps = Awaited<ReturnType<typeof played>>['steps'];

/** Returns where the sums of a subject differ from searches and from the engine. */
async function differencesOf(history: SummedHistory, steps: Steps, subject: Subject): Promise<readonly string[]> {
  const { processDefinitionId, jobType } = subject;
  const intervals = await history.overTime({ ...during(steps[0]?.atMs ?? 0, (steps.at(-1)?.atMs ?? 0) + 1, RESOLUTION_MS), ...subject });
  const differences: string[] = [];
  const compare = (name: keyof Interval, expected: (fromMs: number, toMs: number) => number | undefined): void => {
    for (const interval of intervals) {
      const [wanted, found] = [expected(Date.parse(interval.time), Date.parse(interval.time) + RESOLUTION_MS), Number(interval[name])];
      if (wanted !== undefined && wanted !== found)
        differences.push(`${JSON.stringify(subject)} ${interval.time} ${name}: ${found}, not ${wanted}`);
    }
  };
  for (const [name, collection, field, condition] of SEARCHES) {
    if (jobType !== undefined && collection !== 'jobs') continue;
    const filter = { ...condition, processDefinitionId, type: jobType };
    const { items } = answered(await history.readModel.search(collection, { filter, page: { limit: 10_000 } }));
    const times = items.map((item) => Date.parse(String((item as Record<string, unknown>)[field])));
    compare(name, (fromMs, toMs) => times.filter((atMs) => atMs >= fromMs && atMs < toMs).length);
  }
  if (processDefinitionId === undefined) {
    const about = { from: '1970-01-01', to: '9999-01-01', by: [], resolutionMs: RESOLUTION_MS, filter: { type: jobType } };
    const { items } = answered(await history.readModel.statistics('jobEvents', about));
    compare('failedJobs', (fromMs) => items.find(({ event, time }) => event === 'failed' && Date.parse(time) === fromMs)?.count ?? 0);
  }
  const backlog = (ofJobs: boolean) => (_fromMs: number, toMs: number) => {
    // Timers fire between two commands, and the engine is not looked at then.
    const next = steps.findIndex(({ atMs }) => atMs >= toMs);
    if (steps[next]?.records.some(({ timestampMs }) => timestampMs < toMs)) return undefined;
    const open = steps.at(next < 0 ? -1 : next - 1)?.open ?? [];
    const isAsked = (one: Subject): boolean => Object.entries(subject).every(([name, value]) => one[name as keyof Subject] === value);
    return open.filter((one) => (one.jobType !== undefined) === ofJobs && isAsked(one)).length;
  };
  compare('openInstances', backlog(false));
  compare('openJobs', backlog(true));
  return differences;
}

async function allDifferences(history: SummedHistory, steps: Steps): Promise<readonly string[]> {
  const subjects = steps.flatMap(({ open }) => open).flatMap(({ jobType, ...process }) => [process, { jobType }]);
  const differences: string[] = [];
  for (const subject of new Set([{}, ...subjects].map((one) => JSON.stringify(one))))
    differences.push(...(await differencesOf(history, steps, JSON.parse(subject) as Subject)));
  return differences;
}

test.each(seeds.flatMap((seed) => [['tasks', seed] as const, ['random', seed] as const]))('%s, seed %i', async (kind, seed) => {
  const { steps, random } = await played(kind, seed);
  const records = steps.flatMap((step) => step.records);
  const [calm, troubled, late] = [
    await SummedHistory.open(database),
    await SummedHistory.open(database),
    await SummedHistory.open(database),
  ];
  await calm.write(records);
  const upgradedAt = random.integer(steps.length);
  for (const [index, step] of steps.entries()) {
    if (chance(random, 0.5)) await troubled.restart();
    if (chance(random, 0.2)) await troubled.fail(step.records);
    await troubled.write(step.records);
    await late.write(step.records);
    if (index === upgradedAt) await late.upgrade(HAS_TIME_SUMS);
  }
  const endMs = (steps.at(-1)?.atMs ?? 0) + 1;
  await troubled.age(endMs);
  expect([...(await allDifferences(troubled, steps)), ...(await allDifferences(late, steps))]).toEqual([]);
  const all = during(steps[0]?.atMs ?? 0, endMs, RESOLUTION_MS);
  expect(await troubled.overTime(all)).toEqual(await calm.overTime(all));
});

test('a planted bug is found: a transaction counts twice', async () => {
  const { steps } = await played('tasks', 1);
  const history = await SummedHistory.open(database);
  const isStart = ({ valueType, intent }: AnyRecord): boolean => valueType === 'PROCESS_INSTANCE' && intent === 'ELEMENT_ACTIVATING';
  const repeated = steps.find(({ records }) => records.some(isStart));
  for (const step of steps) for (const { records } of step === repeated ? [step, step] : [step]) await history.write(records);
  expect((await allDifferences(history, steps)).join()).toContain('startedInstances');
});
