/** `npm run test:releases` runs test/releases/programs.ts with the compiled packages. */
import { run } from '../support/run.mjs';
import { setUp } from '../build/set-up.mjs';

await setUp();
const command = ['node', 'test/releases/programs.ts', ...process.argv.slice(2)];
process.exitCode = (await run(command, { show: true })).code;
