/**
 * `npm run try-languages` runs one process whose steps are served by programs in five languages; see
 * test/conformance/languages/try.ts.
 */
import { run } from '../support/run.mjs';
import { setUp } from '../build/set-up.mjs';

await setUp();
const command = ['node', '--enable-source-maps', 'test/conformance/languages/try.ts'];
process.exitCode = (await run(command, { show: true })).code;
