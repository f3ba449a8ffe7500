/**
 * `npm run simulate -- --seeds N --from S`: sets the clone up and runs seeds of the simulator; see
 * test/simulation/README.md.
 */
import { run } from './run.mjs';
import { setUp } from './set-up.mjs';

/** Threads that collect garbage cost more processor time than they save, and most objects of a seed die young. */
const MEMORY_OPTIONS = ['--single-threaded-gc', '--min-semi-space-size=32', '--max-semi-space-size=32'];

await setUp();
const command = [
  'node',
  '--enable-source-maps',
  ...MEMORY_OPTIONS,
  '--import',
  './scripts/typescript.mjs',
  'test/simulation/main.ts',
  ...process.argv.slice(2),
];
process.exitCode = (await run(command, { show: true })).code;
