/** `npm run scenario FILE ...` runs scenario files of the engine. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { root, run } from '../support/run.mjs';
import { setUp } from '../build/set-up.mjs';

const runner = 'test/scenarios/main.ts';
const files = process.argv.slice(2);

if (files.length === 0) {
  console.error('Expected one or more .scenario files, but got none.');
  process.exit(2);
}
if (!existsSync(join(root, runner))) {
  console.error(`Expected the scenario runner at ${runner}, but it is not there.`);
  process.exit(1);
}
await setUp();
const command = ['node', '--enable-source-maps', '--conditions=source', runner, ...files];
process.exitCode = (await run(command, { show: true })).code;
