/** `npm run backlog [-- --scale 0.1 --memory-mib 512]` runs test/faults/backlog/main.ts against the compiled packages. */
import { run } from '../support/run.mjs';
import { setUp } from '../build/set-up.mjs';

await setUp();
const command = ['node', '--enable-source-maps', 'test/faults/backlog/main.ts', ...process.argv.slice(2)];
process.exitCode = (await run(command, { show: true })).code;
