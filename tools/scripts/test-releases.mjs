/** `npm run test:releases` runs test/releases/programs/main.ts with the compiled packages. */
import { run } from './run.mjs';
import { setUp } from './set-up.mjs';

await setUp();
const command = ['node', '--import', './tools/scripts/typescript.mjs', 'test/releases/programs/main.ts', ...process.argv.slice(2)];
process.exitCode = (await run(command, { show: true })).code;
