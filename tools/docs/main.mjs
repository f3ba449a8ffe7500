/** `npm run docs` builds the manual and the TypeScript API reference into dist/docs. */
import { join } from 'node:path';
import { clearStamp, isFresh, leaveStamp } from '../build/freshness.mjs';
import { setUp } from '../build/set-up.mjs';
import { root, runStep } from '../support/run.mjs';

const site = join(root, 'tools', 'site');
const manifests = ['tools/site/package.json', 'tools/site/package-lock.json'];

await setUp();
const isBuilt =
  (await install()) &&
  (await runStep('checking the configuration', ['node', 'node_modules/@typescript/native/bin/tsc', '-p', site])) &&
  // VitePress empties dist/docs, so it goes first.
  (await runStep('building the manual', ['node', 'node_modules/vitepress/bin/vitepress.js', 'build'], { cwd: site })) &&
  (await runStep('building the API reference', ['node', 'node_modules/typedoc/bin/typedoc']));
if (isBuilt) console.log('The site is in dist/docs. To read it, run: npm run docs -- serve');
else process.exitCode = 1;

async function install() {
  if (isFresh('site', manifests, ['tools/site/node_modules'])) return true;
  clearStamp('site');
  const isInstalled = await runStep('installing the site generator', ['npm', 'ci', '--ignore-scripts', '--include=dev'], { cwd: site });
  if (isInstalled) leaveStamp('site', manifests);
  return isInstalled;
}
