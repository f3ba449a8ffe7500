/**
 * `npm run try-proxy [-- LANGUAGE ...]` runs the conformance scenarios of our SDKs through a proxy;
 * see test/conformance/through-proxy/try.ts.
 */
import { run } from '../support/run.mjs';
import { setUp } from '../build/set-up.mjs';

await setUp();
const command = ['node', '--enable-source-maps', 'test/conformance/through-proxy/try.ts', ...process.argv.slice(2)];
process.exitCode = (await run(command, { show: true })).code;
