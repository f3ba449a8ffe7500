/**
 * `npm run try-archive` uses a real S3 server as the archive of a broker;
 * see test/features/archive/try.ts.
 */
import { run } from '../support/run.mjs';
import { setUp } from '../build/set-up.mjs';

await setUp();
const command = ['node', '--enable-source-maps', 'test/features/archive/try.ts'];
process.exitCode = (await run(command, { show: true })).code;
