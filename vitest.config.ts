/**
 * Runs the sources directly: with the export condition `source`, the packages of this repository resolve to TypeScript files.
 * Each tier of test/support/tiers.ts is two projects, such as `unit` and `unit-isolated`.
 */
import { defineConfig, type TestProjectInlineConfiguration } from 'vitest/config';
import { TIERS, type Tier, testFiles } from './test/support/tiers.ts';
import { sharedProcessOptions, simulatorOptions } from './tools/tests/node-options.mjs';

const FILE_CPU = 'test/support/file-cpu.ts';

/**
 * Files share a process, because loading the broker takes longer than most tests. They run in any order, so each must leave modules
 * and imported JSON as it found them. Node loads them itself: Vitest would turn each use of an import into the call of a getter.
 */
export const sharedProcess = {
  isolate: false,
  execArgv: sharedProcessOptions,
  experimental: { viteModuleRunner: false, nodeLoader: false },
  setupFiles: [FILE_CPU, 'test/support/shared-process.ts'],
  sequence: { setupFiles: 'list' as const },
};

const files = testFiles(import.meta.dirname);

function projectsOf(tier: Tier): TestProjectInlineConfiguration[] {
  const paths = (isIsolated: boolean): string[] =>
    files.filter((file) => file.tier === tier && file.isIsolated === isIsolated).map(({ path }) => path);
  const options = tier === 'seeds' ? { execArgv: simulatorOptions, setupFiles: [FILE_CPU] } : {};
  // Node parses extra certificates at each start, which takes time. Only the long tests install from a registry.
  const env = tier === 'long' ? {} : { NODE_EXTRA_CA_CERTS: '' };
  return [
    { extends: true, test: { name: tier, include: paths(false), env, ...sharedProcess, ...options } },
    { extends: true, test: { name: `${tier}-isolated`, include: paths(true), env, setupFiles: [FILE_CPU] } },
  ];
}

export default defineConfig({
  resolve: { conditions: ['source'] },
  ssr: { resolve: { conditions: ['source', 'node', 'default'] } },
  test: {
    // eventsource-parser, which the AI SDK imports, has a condition `source` too, and Node cannot load what that names.
    server: { deps: { inline: [/node_modules\/(ai|@ai-sdk|@modelcontextprotocol\/client|eventsource|eventsource-parser)\//] } },
    testTimeout: 60_000,
    hookTimeout: 60_000,
    // Vitest's default of one second is too short for a busy machine.
    expect: { poll: { timeout: 5_000 } },
    // One more than two cores, because tests also wait for timers and disks.
    maxWorkers: 3,
    projects: TIERS.flatMap(projectsOf),
  },
});
