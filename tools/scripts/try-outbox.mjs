/**
 * `npm run try-outbox` uses the outbox through real ORMs and drivers;
 * see test/features/outbox/libraries/try.ts.
 */
import { run } from '../support/run.mjs';
import { setUp } from '../build/set-up.mjs';

await setUp();
const command = ['node', '--enable-source-maps', 'test/features/outbox/libraries/try.ts'];
process.exitCode = (await run(command, { show: true })).code;
