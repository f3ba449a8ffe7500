/**
 * Checks that package-lock.json contains the builds for every platform. npm omits those that the
 * registry did not have when the file was written, and then `npm ci` fails on macOS, Windows or
 * ARM. It also refuses packages with an install script that nobody has read.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../support/run.mjs';

/**
 * Their install scripts only look for a binary or print a hint, and the set-up skips them. Newer versions of @carbon/grid and
 * @carbon/layout, which the form viewer names but does not load, send telemetry; package.json overrides them.
 */
const KNOWN_INSTALL_SCRIPTS = new Set(['@bufbuild/buf', 'fsevents', 'msgpackr-extract', 'protobufjs', 'win-ca']);

const { packages } = JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8'));
const missing = [];
let builds = 0;
for (const [path, { optionalDependencies = {} }] of Object.entries(packages)) {
  for (const name of Object.keys(optionalDependencies)) {
    builds += 1;
    if (!isHeld(path, name)) missing.push(`${name}, wanted by ${path || 'the repository'}`);
  }
}
for (const one of missing) console.log(`package-lock.json lacks ${one}`);
if (missing.length > 0)
  console.log('Delete the entries of what wants them and of what depends on that, then run: npm install --package-lock-only');
console.log(`${builds} optional packages, ${missing.length} missing`);
const unknown = Object.keys(packages).filter(
  (path) =>
    path.includes('node_modules/') && packages[path].hasInstallScript && !KNOWN_INSTALL_SCRIPTS.has(path.split('node_modules/').at(-1)),
);
for (const path of unknown)
  console.log(`${path} has an install script: read it, then list it in tools/check/lock.mjs or avoid the package`);
process.exitCode = missing.length + unknown.length === 0 && builds > 0 ? 0 : 1;

/** Whether the file contains the package in a folder where Node looks for it. */
function isHeld(path, name) {
  for (let folder = path; ; folder = folder.slice(0, Math.max(0, folder.lastIndexOf('/node_modules/')))) {
    if (packages[`${folder === '' ? '' : `${folder}/`}node_modules/${name}`] !== undefined) return true;
    if (folder === '') return false;
  }
}
