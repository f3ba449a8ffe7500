/**
 * `npm run try-rest-clients [-- NAME ...]` runs REST clients of others against a broker;
 * see test/conformance/rest/try.ts.
 */
import { run } from '../support/run.mjs';
import { setUp } from '../build/set-up.mjs';

await setUp();
const command = ['node', '--enable-source-maps', 'test/conformance/rest/try.ts', ...process.argv.slice(2)];
process.exitCode = (await run(command, { show: true })).code;
