/**
 * `npm run release [-- --dry-run]` publishes the packages to npm with provenance, which is a signed
 * statement of the commit and the build. It first checks that everything is ready. After a failure,
 * run it again: it publishes the packages that are missing.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { packAll } from './pack.mjs';
import { root, run } from './run.mjs';
import { setUp } from './set-up.mjs';
import { publicPackages } from './shipped-files.mjs';

const isDryRun = process.argv.includes('--dry-run');
const manifests = publicPackages.map((folder) => ({ folder, ...JSON.parse(readFileSync(join(root, folder, 'package.json'), 'utf8')) }));
const version = manifests[0].version;
const ownNames = new Set(manifests.map(({ name }) => name));

const problems = [
  ...manifests.filter((one) => one.version !== version).map((one) => `${one.name} has version ${one.version}, but all need one version`),
  ...manifests.flatMap((one) => foreignVersions(one).map((name) => `${one.name} asks for another version of ${name} than ${version}`)),
  ...manifests
    .filter((one) => one.repository === undefined)
    .map((one) => `${one.folder}/package.json names no "repository"; npm compares it with the one in the provenance`),
  ...((await run(['git', 'status', '--porcelain'])).output.trim() === '' ? [] : ['there are changes that are not committed']),
  ...(canProve()
    ? []
    : [
        'provenance can only be made by a build on GitHub Actions (with the permission "id-token: write") or GitLab CI (with SIGSTORE_ID_TOKEN)',
      ]),
];

const missing = [];
for (const manifest of manifests) if (!(await isPublished(manifest.name))) missing.push(manifest);
// A version such as 1.0.0-beta.1 must not become what `npm install` takes.
const tag = version.includes('-') ? 'next' : 'latest';
console.log(
  `Version ${version}, tag "${tag}". To publish, in this order: ${missing.map(({ name }) => name).join(', ') || 'nothing, all are there'}`,
);
if (problems.length > 0) console.log(`Not in place yet:\n${problems.map((problem) => `- ${problem}`).join('\n')}`);
if (!isDryRun && problems.length > 0) process.exit(1);

await setUp();
const packed = await packAll();
for (const { folder, name } of missing) {
  const { file } = packed.find((one) => one.folder === folder);
  const command = ['npm', 'publish', file, '--access', 'public', '--provenance', '--tag', tag];
  console.log(`${isDryRun ? 'Would run' : 'Running'}: ${command.join(' ')}`);
  if (isDryRun) continue;
  const { code } = await run(command, { show: true });
  if (code === 0) continue;
  console.error(`Expected npm to publish ${name}, but it failed. Once the cause is gone, the same command goes on from here.`);
  process.exit(1);
}

/** Our own packages that the manifest wants in another version. */
function foreignVersions({ dependencies = {}, peerDependencies = {} }) {
  return Object.entries({ ...dependencies, ...peerDependencies })
    .filter(([name, wanted]) => ownNames.has(name) && wanted !== version)
    .map(([name]) => name);
}

function canProve() {
  return process.env.ACTIONS_ID_TOKEN_REQUEST_URL !== undefined || process.env.SIGSTORE_ID_TOKEN !== undefined;
}

async function isPublished(name) {
  const { code, output } = await run(['npm', 'view', `${name}@${version}`, 'version']);
  if (code === 0) return output.trim() !== '';
  if (output.includes('E404')) return false;
  throw new Error(`Expected the registry to say whether ${name}@${version} is there, but npm said:\n${output}`);
}
