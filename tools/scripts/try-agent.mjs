/**
 * `npm run try-agent -- model URL [NAME]` runs the agent example with a real model; `npm run try-agent -- diagrams FOLDER` runs
 * diagrams written for Camunda with the scripted one. See test/features/agent/README.md.
 */
import { run } from '../support/run.mjs';
import { setUp } from '../build/set-up.mjs';

await setUp();
const command = ['node', '--enable-source-maps', 'test/features/agent/try.ts', ...process.argv.slice(2)];
process.exitCode = (await run(command, { show: true })).code;
