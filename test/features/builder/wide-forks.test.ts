/** The work for a fork grows in proportion to its branches. V8 counts how often each block of the builder and the engine runs. */
import { Session } from 'node:inspector/promises';
import { afterAll, expect, test, vi } from 'vitest';
import type { Block, Statement } from './random/program.ts';

// The layout has a limit of its own.
vi.mock('../../../packages/bpmn/src/layout.ts', () => ({ layOut: (xml: string) => Promise.resolve(xml) }));

// V8 counts blocks only in code that it compiles afterwards.
const profiler = new Session();
profiler.connect();
await profiler.post('Profiler.enable');
await profiler.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true });
afterAll(() => profiler.disconnect());
const { EngineInstance } = await import('./random/engine-instance.ts');
const { define } = await import('./random/program.ts');

/** Since the last call. */
async function blocksRun(): Promise<number> {
  const { result } = await profiler.post('Profiler.takePreciseCoverage');
  const functions = result.filter(({ url }) => /\/(broker|bpmn)\/src\//.test(url)).flatMap((script) => script.functions);
  return functions.flatMap(({ ranges }) => ranges).reduce((sum, { count }) => sum + count, 0);
}

const task = (id: string): Statement => ({ id, kind: 'task', inputs: {}, codes: [], handlers: [] });
const parallel = (blocks: Block[], id = 'fork'): Statement => ({ id, kind: 'parallel', branches: blocks.map((body) => ({ body })) });
const inclusive = (blocks: Block[], id = 'fork'): Statement => ({
  id,
  kind: 'inclusive',
  branches: blocks.map((body) => ({ condition: 'true', body })),
});
const tasks = (ids: string[]) => ids.map((id) => [task(id)]);
const halfEmpty = (ids: string[]) => ids.map((id, at) => (at < ids.length / 2 ? [] : [task(id)]));

/** The blocks that it takes to define a process, to deploy it, and to run two instances in turn. */
async function workFor(width: number, shape: (ids: string[]) => Statement): Promise<number[]> {
  const engine = new EngineInstance();
  await blocksRun();
  const files = await define('p', [shape(Array.from({ length: width }, (_, at) => `t${at}`))]).toResources();
  const work = [await blocksRun()];
  engine.deploy(files);
  work.push(await blocksRun());
  engine.start('p', {});
  engine.start('p', {});
  const inTurn = engine.open.sort((one, other) => one.id.localeCompare(other.id, 'en', { numeric: true }));
  for (const open of inTurn) if (open.id.startsWith('t')) engine.finish(open, {});
  for (const open of engine.open) if (open.id === 'last') engine.finish(open, {});
  work.push(await blocksRun());
  expect([engine.result, engine.open]).toEqual([{}, []]);
  return work;
}

test.each<[string, (ids: string[]) => Statement]>([
  ['parallel tasks', (ids) => parallel(tasks(ids))],
  ['inclusive tasks', (ids) => inclusive(tasks(ids))],
  ['parallel branches, half of them empty', (ids) => parallel(halfEmpty(ids))],
  ['inclusive branches, half of them empty', (ids) => inclusive(halfEmpty(ids))],
  ['branches that end', (ids) => parallel(ids.map((id) => [task(id), { id: `end-${id}`, kind: 'end' }]))],
  ['tasks beside an inclusive join that waits', (ids) => parallel([...tasks(ids), [inclusive([[], [task('last')]], 'some')]])],
  [
    'tasks that are terminated',
    (ids) => parallel([...halfEmpty(ids.map((id) => `open-${id}`)), [task('t'), { id: 'stop', kind: 'terminate' }]]),
  ],
])('ten times the branches take ten times the work: %s', async (_name, shape) => {
  const [narrow, wide] = [await workFor(40, shape), await workFor(400, shape)];
  for (const [at, phase] of ['define', 'deploy', 'run'].entries()) expect((wide[at] ?? 0) / (narrow[at] ?? 0), phase).toBeLessThan(11);
});
