/**
 * `npm run try-exporters [-- NAME ...]` exports records to real servers while the broker is killed;
 * see test/features/exporters/try.ts.
 */
import { run } from '../support/run.mjs';
import { setUp } from '../build/set-up.mjs';

await setUp();
const command = ['node', '--enable-source-maps', 'test/features/exporters/try.ts', ...process.argv.slice(2)];
process.exitCode = (await run(command, { show: true })).code;
