/** `npm run add-release -- COMMIT` runs test/releases/add.ts with the compiled client. */
import { run } from '../support/run.mjs';
import { setUp } from '../build/set-up.mjs';

await setUp();
const command = ['node', '--enable-source-maps', 'test/releases/add.ts', ...process.argv.slice(2)];
process.exitCode = (await run(command, { show: true })).code;
