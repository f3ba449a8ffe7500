/**
 * `npm run soak [flags]` runs test/faults/soak/worker.ts against the compiled packages, for twenty minutes
 * by default.
 */
import { run } from '../support/run.mjs';
import { setUp } from '../build/set-up.mjs';

await setUp();
const command = ['node', '--enable-source-maps', 'test/faults/soak/worker.ts', ...process.argv.slice(2)];
process.exitCode = (await run(command, { show: true })).code;
