/** Records the metrics of real brokers during faults, as a test of the alert rules. See test/features/deploy/record-alerts.ts. */
import { run } from '../support/run.mjs';
import { setUp } from '../build/set-up.mjs';

await setUp();
const command = ['node', '--enable-source-maps', 'test/features/deploy/record-alerts.ts'];
process.exitCode = (await run(command, { show: true })).code;
