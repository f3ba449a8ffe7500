/**
 * Runs the sources directly: with the export condition `source`, the packages of this repository
 * resolve to TypeScript files. `npm test` runs the projects `short` and `units`, and `npm run test:long` runs `long` and `seeds`.
 */
import { defineConfig } from 'vitest/config';
import { simulatorOptions } from './scripts/simulator-options.mjs';

const FOLDERS = '{proto,bpmn,broker,clients/typescript,workers,agent,codec,conformance,http-tasks,mcp,test,examples}';
const generated = ['**/node_modules/**', '**/dist/**'];

/** Simulations, fault runs, installations, and the suites that repeat all scenarios, try many random cases, start many processes or wait in real time. */
const long = [
  `${FOLDERS}/**/*.long.test.ts`,
  'test/{durability,faults,fuzz,history,install,simulation,soak}/**/*.test.ts',
  'test/conformance/worker-suite/*.test.ts',
  'test/scenarios/{cluster,paged-out,restarts}.test.ts',
  'broker/src/shell/downstream/read-model/postgres.test.ts',
  'broker/src/app/{lost-majority,restore/restore,restore/warnings}.test.ts',
  'broker/src/cli/questions/{questions,retry-cluster}.test.ts',
  'broker/src/core/engine/message-transfer.test.ts',
  'broker/src/shell/downstream/exporters/failing-exporters.test.ts',
  'broker/src/shell/partition/log/log-crash.test.ts',
  'test/builder/{layout,random-programs}.test.ts',
  'test/cluster/{enqueued-jobs,schedules}.test.ts',
  'test/mcp/mcp.test.ts',
  'conformance/src/conformance.test.ts',
  'workers/src/testing/fault-gateway/faults.test.ts',
];

/**
 * Short tests that share a process, because loading the engine takes longer than most of them. A file that calls `vi.mock`
 * needs a process of its own. Files run in any order, so each must leave modules and imported JSON as it found them.
 */
const units = [
  '{bpmn,broker/src/core}/**/*.test.ts',
  // One that imports other test files would lack the tests of those that have run in its process before.
  'broker/src/shell/{cluster,gateway,partition/{replica,store},downstream/{archive,read-model,restore},api}/**/!(gateway-through-proxies).test.ts',
  '{codec,http-tasks}/src/**/*.test.ts',
  // Those that are left out replace modules, the environment or the clock, or count the memory or the handles of their process.
  'clients/typescript/src/**/!(finished-calls|freed-requests|gateway-list|proxy|rest-calls|stream-watch).test.ts',
  'workers/src/**/!(day|errors|handler-context|sigterm|test-broker|timing).test.ts',
  'test/scenarios/*.test.ts',
];

/**
 * The simulators share a process, because compiling the product takes as long as ten seeds. Node loads them itself: Vitest turns each
 * use of an import into the call of a getter. So `vi.mock` does not work here, and a file that calls it must lie above these folders.
 */
const seeds = ['test/simulation/*/**/*.test.ts'];

export default defineConfig({
  resolve: { conditions: ['source'] },
  ssr: { resolve: { conditions: ['source', 'node', 'default'] } },
  test: {
    // eventsource-parser, which the AI SDK imports, has a condition `source` too, and Node cannot load what that names.
    server: { deps: { inline: [/node_modules\/(ai|@ai-sdk|@modelcontextprotocol\/client|eventsource|eventsource-parser)\//] } },
    testTimeout: 60_000,
    hookTimeout: 60_000,
    // One more than two cores, because tests also wait for timers and disks.
    maxWorkers: 3,
    projects: [
      { extends: true, test: { name: 'short', include: [`${FOLDERS}/**/*.test.ts`], exclude: [...generated, ...long, ...units] } },
      { extends: true, test: { name: 'units', include: units, exclude: [...generated, ...long], isolate: false } },
      { extends: true, test: { name: 'long', include: long, exclude: [...generated, ...seeds] } },
      {
        extends: true,
        test: {
          name: 'seeds',
          include: seeds,
          isolate: false,
          execArgv: simulatorOptions,
          experimental: { viteModuleRunner: false, nodeLoader: false },
        },
      },
    ],
  },
});
