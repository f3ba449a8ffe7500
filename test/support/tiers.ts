/** Sorts the test files of the repository into tiers. `npm test -- TIER` runs one. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

export const TIERS = ['unit', 'repository', 'integration', 'long', 'seeds'] as const;
export type Tier = (typeof TIERS)[number];

/** Whole stories on a real broker that `npm test` runs beside the unit tests. */
const STORIES = [/^examples\/(first-worker|live-page|orders|rx-pipeline)\//, /^test\/conformance\/clients\/zeebe-node\./];

/** The simulators, and other tests that draw many cases from seeds and need no broker process. */
const SEEDS = [
  /^test\/simulation\/(?!deletions\/|fuzz\/)[^/]+\//,
  /^test\/features\/builder\/(layout|random-programs)\./,
  /^broker\/src\/core\/engine\/fleet\/message-transfer\./,
  /^broker\/src\/shell\/partition\/log\/log-crash\./,
];

/** Fault runs, installations, and the suites that repeat all scenarios, try many random cases, start many processes or wait in real time. */
const LONG = [
  /\.long\.test\./,
  /^test\/(faults(?!\/hostile)|features\/(history|install)|simulation|conformance\/worker-suite)\//,
  /^test\/scenarios\/(cluster|paged-out|restarts)\./,
  /^test\/(features\/cluster\/(enqueued-jobs|schedules)|features\/mcp\/mcp|releases\/fixtures)\./,
  /^broker\/src\/main\./,
  /^broker\/src\/app\/(lost-majority|restore\/restore|restore\/warnings)\./,
  /^broker\/src\/cli\/queries\/(queries|retry-cluster)\./,
  /^broker\/src\/shell\/downstream\/(read-model\/postgres|exporters\/failing-exporters)\./,
  /^packages\/conformance\/src\/conformance\./,
  /^workers\/src\/testing\/fault-gateway\/faults\./,
];

/** Tests of the repository itself: its rules, its manual, its scripts and the generator. */
const REPOSITORY = [/^test\/(repository|conformance\/languages)\//];

/** Tests that start brokers or other processes, or use the disk. */
const INTEGRATION = [
  /\.integration\.test\./,
  /^(packages\/agent|examples)\//,
  /^broker\/src\/(?!core\/)/,
  /^test\/(?!scenarios\/|features\/page\/)/,
  /^workers\/src\/testing\/broker\//,
];

/** The first rule that matches a path decides. All other files are unit tests, so a new package needs no entry. */
const RULES: readonly (readonly [Tier, readonly RegExp[]])[] = [
  ['seeds', SEEDS],
  ['long', LONG],
  ['unit', STORIES],
  ['repository', REPOSITORY],
  ['integration', INTEGRATION],
];

/** A file with one of these texts needs a process of its own. */
const SIGNS_OF_ISOLATION = [
  // It replaces modules, which needs Vitest's module runner.
  /\bvi\.(mock|doMock|resetModules)\(/,
  // It imports other test files, whose tests would be left out if they had run in the process before.
  /\bimport[ (]'[^']+\.test\.ts'/,
  // It measures or changes its process.
  /setFlagsFromString|old-generation|memoryUsage|getActiveResourcesInfo|getHeap|\/proc\/self|setGlobal|setupPrimary/,
  /\bprocess\.(chdir|emit|on|once|listeners|listenerCount)\(|emitWarning/,
  // Its fake clock would also get the timers of connections that an earlier file is closing.
  /\bvi\.useFakeTimers\(/,
  // A comment in it gives another reason.
  /@isolated\b/,
];

/** Folders of builds and of installed packages. */
const GENERATED = /^(\..*|node_modules|dist|target)$/;

export interface TestFile {
  /** From the top of the repository, with slashes. */
  readonly path: string;
  readonly tier: Tier;
  /** Whether the file needs a process of its own. */
  readonly isIsolated: boolean;
}

/** Whether a test file must run alone. The others share a process, because loading the packages takes longer than most tests. */
export function needsOwnProcess(file: string): boolean {
  const text = readFileSync(file, 'utf8');
  // Only Vitest's module runner reads JSX.
  return file.endsWith('.tsx') || SIGNS_OF_ISOLATION.some((sign) => sign.test(text));
}

/** Finds every test file below `top`. */
export function testFiles(top: string, folder = ''): TestFile[] {
  return readdirSync(join(top, folder), { withFileTypes: true }).flatMap((entry): TestFile[] => {
    const path = folder + entry.name;
    if (entry.isDirectory()) return GENERATED.test(entry.name) ? [] : testFiles(top, `${path}/`);
    if (!/\.test\.(tsx?|m?js)$/.test(path)) return [];
    const tier = RULES.find(([, patterns]) => patterns.some((pattern) => pattern.test(path)))?.[0] ?? 'unit';
    return [{ path, tier, isIsolated: needsOwnProcess(join(top, path)) }];
  });
}
