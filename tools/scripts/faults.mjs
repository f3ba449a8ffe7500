/** `npm run faults [flags]` runs test/faults/main.ts against the compiled broker. */
import { run } from '../support/run.mjs';
import { setUp } from '../build/set-up.mjs';

await setUp();
const command = ['node', '--enable-source-maps', 'test/faults/main.ts', ...process.argv.slice(2)];
process.exitCode = (await run(command, { show: true })).code;
