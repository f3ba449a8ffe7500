/** `npm run test:steps [-- LANGUAGE ... --seeds N]` tests the step machine of the SDKs; see docs/conformance.md. */
import { run } from '../support/run.mjs';
import { setUp } from '../build/set-up.mjs';

await setUp();
const command = ['node', 'test/conformance/languages/steps/main.ts', ...process.argv.slice(2)];
process.exitCode = (await run(command, { show: true })).code;
