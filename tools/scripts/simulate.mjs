/**
 * `npm run simulate -- --seeds N --from S`: sets the clone up and runs seeds of the simulator; see
 * test/simulation/README.md.
 */

import { simulatorOptions } from '../tests/node-options.mjs';
import { run } from '../support/run.mjs';
import { setUp } from '../build/set-up.mjs';

await setUp();
const command = ['node', '--enable-source-maps', ...simulatorOptions, 'test/simulation/main.ts', ...process.argv.slice(2)];
process.exitCode = (await run(command, { show: true })).code;
