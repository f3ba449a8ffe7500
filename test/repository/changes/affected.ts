/** Finds the test files and the gates of `.ci/run` that changed files can affect. What no rule here excludes is affected. */
import { type TestFile, TIERS, type Tier } from '../../support/tiers.ts';
import type { ImportGraph } from './import-graph.ts';

/** Manifests, configuration, the contract, scripts and the set-up of tests. */
const AFFECTS_ALL = /^(?!.*\.md$)([^/]+$|(test\/support|\.ci|proto)\/|tools\/.*\.mjs$|.*\/(package|tsconfig)[^/]*\.json$)/;

const DOCS = /^docs\/|^(?!packages\/templates\/).*\.md$/;
/** Those of examples are also run as parts of their projects. */
const TESTS = /^(?!examples\/).*\.(test|suite)\.tsx?$/;
const PAGE_TESTS = /^test\/features\/page\//;
const RECIPES = /^test\/features\/recipes\//;
const BENCHMARKS = /^test\/bench\//;
/** Test code that no program starts or reads, other than its own gate. Whoever imports it counts as changed, too. */
const TEST_CODE = [TESTS, PAGE_TESTS, RECIPES, BENCHMARKS];
const OTHER_SDKS = /^clients\/(python|go|java|rust)\//;
const DEPLOYMENT = /^(deploy|\.github)\//;
const SIMULATORS = /^test\/simulation\/(?!deletions\/|fuzz\/)/;
const SDKS = /^(clients|workers)\//;
const NO_NODE_PROGRAM = [DOCS, ...TEST_CODE, OTHER_SDKS, DEPLOYMENT, SIMULATORS];

/** What the readers of the graph use only by importing it. The first row that matches decides; a reader without one uses every file. */
const UNREAD: readonly (readonly [reader: RegExp, unread: readonly RegExp[]])[] = [
  [/^broker\/src\/(core|shell)\/|^test\/scenarios\//, [...NO_NODE_PROGRAM, SDKS]],
  [SIMULATORS, [DOCS, ...TEST_CODE, SDKS, DEPLOYMENT]],
  [/^broker\/src\/cli\/project\//, [DOCS, ...TEST_CODE, DEPLOYMENT, SIMULATORS]],
  [/^(broker|workers|packages)\/|^test\/support\//, NO_NODE_PROGRAM],
  [
    /^test\/(features\/(builder|cluster|codec|history|runs)|conformance(?!\/languages)|simulation|faults(?!\/soak|\/backlog))\//,
    NO_NODE_PROGRAM,
  ],
  [/^test\/features\/exporters\/target\.ts$/, NO_NODE_PROGRAM],
  [/^(bin|clients|examples|proto)\/|^test\/releases\/(?!programs\.ts)/, TEST_CODE],
  [/^test\/features\/(agent|archive|contract|deploy|durations|exporters|http-tasks|mcp|outbox)\//, TEST_CODE],
];

/** What cannot affect a gate, by a part of its command. Gates without a row always run. */
const UNUSED: Readonly<Record<string, readonly RegExp[]>> = {
  'check -- clients': [DOCS, ...TEST_CODE, DEPLOYMENT, SIMULATORS, /^(broker|workers)\//],
  // The SDKs run the examples of the manual.
  'test -- clients': [...TEST_CODE, DEPLOYMENT, SIMULATORS],
  'test -- steps': [DOCS, ...TEST_CODE, DEPLOYMENT],
  'test -- recipes': [DOCS, TESTS, PAGE_TESTS, BENCHMARKS, DEPLOYMENT, SIMULATORS],
  'try -- init': [DOCS, ...TEST_CODE, DEPLOYMENT, SIMULATORS],
  'test -- releases': [...TEST_CODE, DEPLOYMENT, SIMULATORS, /^docs\//],
  'test -- page': [DOCS, TESTS, RECIPES, BENCHMARKS, DEPLOYMENT, OTHER_SDKS],
  'test -- faults': [DOCS, ...TEST_CODE, DEPLOYMENT, OTHER_SDKS],
};

const gateOf = (tier: Tier): string => `test -- ${tier}`;
const isIn = (path: string, areas: readonly RegExp[]): boolean => areas.some((area) => area.test(path));

/** Returns the gates that need not run in full, each with the test files that it must run. One without files is left out. */
export function narrowedGates(changed: readonly string[], graph: ImportGraph, tests: readonly TestFile[]): ReadonlyMap<string, string[]> {
  if (changed.some((path) => AFFECTS_ALL.test(path))) return new Map();
  const reached = [...changed, ...graph.withImporters(changed.filter((path) => isIn(path, TEST_CODE)))];
  const isAllIn = (areas: readonly RegExp[] = []): boolean => reached.every((path) => isIn(path, areas));
  const readers = graph.readers.filter((path) => !isAllIn(UNREAD.find(([reader]) => reader.test(path))?.[1]));
  const affected = graph.withImporters([...changed, ...readers]);
  const gates = new Map<string, string[]>();
  for (const [gate, unused] of Object.entries(UNUSED)) if (isAllIn(unused)) gates.set(gate, []);
  for (const tier of TIERS) gates.set(gateOf(tier), []);
  for (const { path, tier } of tests) if (affected.has(path)) gates.get(gateOf(tier))?.push(path);
  return gates;
}
