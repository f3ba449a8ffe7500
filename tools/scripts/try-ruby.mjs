/** `npm run try-ruby` generates Ruby stubs from the contract, and runs the Ruby example on them; see test/features/contract/try-ruby.ts. */
import { run } from '../support/run.mjs';
import { setUp } from '../build/set-up.mjs';

await setUp();
const command = ['node', '--enable-source-maps', 'test/features/contract/try-ruby.ts'];
process.exitCode = (await run(command, { show: true })).code;
