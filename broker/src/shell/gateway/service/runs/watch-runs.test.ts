/** Counts the work of watches, with a history in memory and without real time. */
import { RunFilter, RunState, type WatchRunsResponse } from '@millrace/proto/v1/runs';
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { wireKey } from '../../../../core/protocol/key.ts';
import type { QueryOptions } from '../../../downstream/read-model/queries.ts';
import { Caller } from '../authorization/caller.ts';
import type { ServiceContext } from '../context/gateway-context.ts';
import { demandsOf, traitsOf, WatchIndex } from './watch-index.ts';
import { watchRuns } from './watch-runs.ts';

const NULLS = Object.fromEntries(
  'businessId queue errorMessage done of progressMessage dueDate endDate parentProcessInstanceKey options'
    .split(' ')
    .map((name) => [name, null]),
);

interface Asked {
  readonly filter: { changeDate?: { $gte: string; $lte?: string }; processDefinitionId?: { $in: string[] }; tags?: string[] };
  readonly page: { readonly limit: number; readonly after?: string };
}

function runOf(number: number, type: string, tags: readonly string[]) {
  const [processInstanceKey, date] = [String(wireKey(1, number)), new Date().toISOString()];
  const fields = { type, processDefinitionId: `job.${type}`, tags, tenantId: '<default>', queue: null, state: 'WAITING' as const };
  return { ...NULLS, ...fields, processInstanceKey, attempt: 1, startDate: date, changeDate: date };
}

function broker() {
  const [runs, listeners] = [[] as ReturnType<typeof runOf>[], new Set<() => void>()];
  /** `own`: those with the filter of a watch. */
  const queries = { all: 0, own: 0 };
  let position = 0;
  const model = {
    onChange: (listener: () => void) => (listeners.add(listener), () => listeners.delete(listener)),
    async statistics() {
      queries.all++;
      return { items: [{ partition: 1, position, timeMs: Date.parse(runs.at(-1)?.changeDate ?? '') || 0 }] };
    },
    async search(_collection: string, { filter, page }: Asked, { visible }: QueryOptions) {
      const { changeDate: range, processDefinitionId: processes, tags = [] } = filter;
      queries.all++;
      if (processes !== undefined) queries.own++;
      const matches = runs.filter(
        (run) =>
          (range === undefined || (run.changeDate >= range.$gte && run.changeDate <= (range.$lte ?? run.changeDate))) &&
          (!processes?.$in.length || processes.$in.includes(run.processDefinitionId)) &&
          (visible?.some(({ processIds }) => processIds?.includes(run.processDefinitionId)) ?? true) &&
          tags.every((tag) => run.tags.includes(tag)),
      );
      const from = Number(page.after ?? 0);
      await new Promise((resolve) => setTimeout(resolve, 1));
      return { items: matches.slice(from, from + page.limit), endCursor: String(from + page.limit) };
    },
  };
  const context = {
    router: {},
    cluster: {},
    readModel: () => model,
    repairs: { partitionNumbers: () => [1], processedPosition: async () => ({ partitionId: 1, position }) },
    clock: { nowMs: () => Date.now(), monotonicMs: () => Date.now() },
    timers: {
      schedule(delayMs: number, run: () => void) {
        const timer = setTimeout(run, delayMs);
        return () => clearTimeout(timer);
      },
    },
  } as unknown as ServiceContext;
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  return {
    /** Without runs, only the position of the history moves. */
    write(...added: readonly (readonly [type: string, ...tags: string[]])[]): void {
      for (const [type, ...tags] of added) runs.push(runOf(runs.length + 1, type, tags));
      position++;
      for (const listener of [...listeners]) listener();
    },
    /** Returns the types of the waiting runs that it gets. */
    watch(filter: Partial<RunFilter>, caller?: Caller): readonly string[] {
      const types: string[] = [];
      const send = async ({ changes }: WatchRunsResponse): Promise<void> => {
        for (const { run } of changes) if (run?.state === RunState.RUN_STATE_WAITING) types.push(run.type);
      };
      const signal = AbortSignal.any([stop.signal]);
      void watchRuns({ filter: RunFilter.create(filter), after: '' }, { signal, send }, context, { caller });
      return types;
    },
    /** The queries of the next second. */
    async work(): Promise<typeof queries> {
      Object.assign(queries, { all: 0, own: 0 });
      await vi.advanceTimersByTimeAsync(1_000);
      return { ...queries };
    },
  };
}

const times = <T>(length: number, make: (index: number) => T): T[] => Array.from({ length }, (_, index) => make(index));
const reader = (name: string, processes?: readonly string[]) => new Caller(name, [], [{ who: [name], may: ['read'], processes }]);

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test.each<[string, (index: number) => [Partial<RunFilter>, Caller?]]>([
  ['equal watches', () => [{ types: ['still'] }]],
  ['watches by tag', (index) => [{ tags: [`tag-${index}`] }]],
  ['watches of different callers', (index) => [{ types: ['still'] }, reader(`user-${index}`)]],
  ['watches of callers who may not see the runs', (index) => [{}, reader(`user-${index}`, ['job.still'])]],
])('changes of other runs cost 50 %s no more queries than four', async (_name, watchOf) => {
  const workOf = async (count: number) => {
    const { write, watch, work } = broker();
    // Their own runs are the last that have changed.
    write(...times(50, (index) => ['still', `tag-${index}`] as const));
    times(count, (index) => watch(...watchOf(index)));
    await work();
    const all = [];
    for (const added of [0, 1, 0, 150]) {
      write(...times(added, () => ['busy'] as const));
      all.push(await work());
    }
    return all;
  };
  const many = await workOf(50);
  expect(many.map(({ own }) => own)).toEqual([0, 0, 0, 0]);
  expect(many).toEqual(await workOf(4));
});

test('a burst of several pages wakes only the watch that it concerns', async () => {
  const { write, watch, work } = broker();
  const seen = times(100, (index) => watch({ tags: [`tag-${index}`] }));
  await work();
  write(...times(6_000, () => ['busy'] as const), ['last', 'tag-7']);
  expect((await work()).own).toBe(1);
  expect([seen[7], seen.flat()]).toEqual([['last'], ['last']]);
});

test('a burst that is too large to share loses no run', async () => {
  const { write, watch, work } = broker();
  const seen = watch({ types: ['rare'] });
  await work();
  write(...times(500, () => ['busy'] as const), ['rare']);
  await work();
  expect(seen).toEqual(['rare']);
});

test('equal watches share a query, but not with callers who see other runs', async () => {
  const { write, watch, work } = broker();
  const [whole, limited] = [times(100, (index) => watch({}, reader(`user-${index}`))), watch({}, reader('bo', ['job.shown']))];
  await work();
  write(['shown'], ['hidden']);
  expect((await work()).own).toBe(2);
  expect([whole, limited]).toEqual([times(100, () => ['shown', 'hidden']), ['shown']]);
});

test('a change in the same millisecond as the last one that was told is news', async () => {
  const { write, watch, work } = broker();
  const seen = watch({ types: ['early', 'late'] });
  await work();
  const atMs = Date.now();
  write(['early']);
  await work();
  vi.setSystemTime(atMs);
  write(['late']);
  await work();
  expect(seen).toEqual(['early', 'late']);
});

test('the index looks at no watch of another tag or type', () => {
  const [index, looked] = [new WatchIndex<{ readonly demands: ReturnType<typeof demandsOf> }>(), new Set<string>()];
  for (const name of times(100, String))
    for (const filter of [{ tags: [name] }, { processDefinitionId: { $in: [`job.${name}`] } }]) {
      const demands = demandsOf({ tenantId: '<default>', state: { $in: ['WAITING'] }, ...filter }, undefined);
      index.add({
        get demands() {
          looked.add(name);
          return demands;
        },
      });
    }
  looked.clear();
  expect([...index.concernedBy(traitsOf(runOf(1, '3', ['5'])))]).toHaveLength(2);
  expect([...looked].sort()).toEqual(['3', '5']);
});
