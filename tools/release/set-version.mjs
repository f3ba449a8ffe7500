/** `npm run release -- set-version [VERSION]` gives all packages of all languages one version, by default that of the top package.json. */
// @ts-check
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../support/run.mjs';
import { changesFor, version } from './version.mjs';

const wanted = process.argv[2] ?? version;
try {
  const changes = changesFor(wanted);
  for (const [path, text] of changes) writeFileSync(join(root, path), text);
  console.log(`Version ${wanted}: changed ${changes.size} files.`);
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 2;
}
