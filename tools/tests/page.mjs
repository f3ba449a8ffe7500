/**
 * `npm test -- page` uses the web page as a person does, in the Chromium of this machine. Without
 * one it says so and tests nothing, which is a failure in CI.
 */
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { setUp } from '../build/set-up.mjs';
import { run } from '../support/run.mjs';

/** Names under which Chromium and its relatives are installed. The first is the lightest. */
const names = ['chromium-headless-shell', 'chromium', 'chromium-browser', 'google-chrome', 'google-chrome-stable', 'microsoft-edge'];

const folders = (process.env.PATH ?? '').split(delimiter).filter(Boolean);
const browser = names.flatMap((name) => folders.map((folder) => join(folder, name))).find((path) => existsSync(path));
if (browser === undefined) {
  console.log(`No browser is on the PATH, so the web page was not tested. Install one of: ${names.join(', ')}`);
  process.exit(process.env.CI ? 1 : 0);
}
await setUp();
const command = [
  'node',
  'node_modules/vitest/vitest.mjs',
  'run',
  '--config',
  'test/features/page/vitest.config.ts',
  ...process.argv.slice(2),
];
const { code } = await run(command, { show: true, env: { MILLRACE_TEST_BROWSER: browser } });
process.exitCode = code;
