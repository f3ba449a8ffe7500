/** `.ci/run changed` leaves out only what a change cannot reach. */
import { expect, test } from 'vitest';
import { narrowedGates } from './affected.ts';
import { ImportGraph } from './import-graph.ts';

const SOURCES: Readonly<Record<string, string>> = {
  'workers/package.json': JSON.stringify({ name: '@millrace/worker', exports: { './rx': { source: './src/rx.ts' } } }),
  'workers/src/rx.ts': "export * from './deleted.ts';",
  'workers/src/alone.test.ts': '',
  'packages/agent/src/imports.test.ts': "await import('@millrace/worker/rx');",
  'test/support/broker-process.ts': "import { spawn } from 'node:child_process';",
  'test/features/cluster/spawns.test.ts': "import '../../support/broker-process.ts';",
  'test/new/reads.test.ts': "import { readFileSync } from 'node:fs';",
  'test/simulation/runs/table.test.ts': "const page = new URL('../../../docs/reference/jobs.md', import.meta.url);",
  'test/features/page/runs.browser.ts': "import './operator.ts';",
  'test/faults/program.ts': "import '../bench/shared.ts';",
};
const paths = Object.keys(SOURCES);
const graph = new ImportGraph(paths, (path) => SOURCES[path] ?? '');
const tests = paths.filter((path) => path.endsWith('.test.ts')).map((path) => ({ path, tier: 'unit' as const, isIsolated: false }));

test.each([
  [['workers/src/deleted.ts'], ['imports', 'spawns', 'reads'], true],
  [['docs/guide/jobs.md', 'broker/src/main.ts'], ['spawns', 'reads', 'table'], true],
  [['unknown/file.bin'], ['spawns', 'reads', 'table'], true],
  [['workers/src/alone.test.ts'], ['alone', 'reads'], false],
  [['README.md'], ['reads'], false],
  [['docs/reference/jobs.md'], ['reads', 'table'], false],
  [['test/features/page/runs.browser.ts', 'test/features/recipes/next.recipe.ts', 'test/bench/results.json'], ['reads'], false],
  [['workers/src/shared.suite.ts'], ['reads'], false],
  // A program that any test may start imports this file.
  [['test/bench/shared.ts'], ['spawns', 'reads', 'table'], true],
])('a change of %j runs the tests %j', (changed, names, runsFaults) => {
  const gates = narrowedGates(changed, graph, tests);
  expect(gates.get('test -- unit')).toEqual(names.map((name) => expect.stringContaining(`/${name}.test.ts`)));
  expect(!gates.has('test -- faults')).toBe(runsFaults);
});

test.each([
  ['test/features/page/runs.browser.ts', ['test -- page']],
  ['test/features/page/operator.ts', ['test -- page']],
  ['test/features/recipes/next.recipe.ts', ['test -- recipes']],
  ['test/bench/results.json', []],
])('a change of %s runs the gates %j', (path, expected) => {
  const gates = narrowedGates([path], graph, tests);
  expect(['test -- page', 'test -- recipes', 'test -- clients'].filter((gate) => !gates.has(gate))).toEqual(expected);
});

test.each(['package-lock.json', 'workers/tsconfig.json', 'proto/gateway/gateway.proto', 'tools/support/run.mjs', 'test/support/tiers.ts'])(
  'a change of %s runs everything',
  (path) => expect(narrowedGates([path], graph, tests).size).toBe(0),
);
