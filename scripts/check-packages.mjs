/**
 * Packs the published packages, checks them with publint and attw, and compares their size with the
 * limits.
 */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { dualPackages } from './build-cjs.mjs';
import { packAll } from './pack.mjs';
import { root, run } from './run.mjs';
import { setUp } from './set-up.mjs';

/**
 * Unpacked size each may have, in kilobytes. Comments are in it, source maps too: they are what
 * people read in an editor.
 */
const kilobytesMax = {
  proto: 3_250,
  bpmn: 600,
  'clients/typescript': 1_600,
  workers: 2_050,
  agent: 600,
  codec: 280,
  outbox: 120,
  webhook: 90,
};
/**
 * Everything an installation brings along, in kilobytes as npm leaves it on disk, and the files its
 * import loads. Time is told but not judged: it is the machine's.
 */
const installedKilobytesMax = { '@millrace/client': 16_350, '@millrace/worker': 22_850 };
const modulesMax = { '@millrace/client': 170, '@millrace/worker': 330 };

await setUp();
const problems = [];
const tool = (path, ...args) => ['node', `node_modules/${path}`, ...args];
for (const packed of await packAll()) if (dualPackages.includes(packed.folder)) await checkPackage(packed);
for (const name of Object.keys(installedKilobytesMax)) await checkInstallation(name);
await checkCommonJs();
for (const problem of problems) console.log(problem);
process.exitCode = problems.length === 0 ? 0 : 1;

async function checkPackage({ folder: name, file, bytes, unpackedBytes }) {
  console.log(`${name}: ${Math.round(unpackedBytes / 1_000)} kB unpacked, ${Math.round(bytes / 1_000)} kB to fetch`);
  if (unpackedBytes > kilobytesMax[name] * 1_000)
    problems.push(`${name}: expected at most ${kilobytesMax[name]} kB, but it has ${Math.round(unpackedBytes / 1_000)}`);
  // A .proto file has no types.
  const patterns = name === 'proto' ? ['--exclude-entrypoints', './gateway.proto'] : [];
  const checks = {
    publint: tool('publint/src/cli.js', 'run', file, '--strict'),
    attw: tool('@arethetypeswrong/cli/dist/index.js', file, '--profile', 'strict', ...patterns),
  };
  for (const [check, command] of Object.entries(checks)) {
    const { code, output } = await run(command, { env: { NO_COLOR: '1' } });
    if (code !== 0) problems.push(`${check} of ${name}:\n${output.replaceAll(`${root}/`, '')}`);
  }
}

/**
 * Jest and Node before 20.19 cannot require ES modules: nothing that the packages bring along may
 * be one.
 */
async function checkCommonJs() {
  const entries = [
    '@millrace/agent',
    '@millrace/agent/testing',
    '@millrace/bpmn',
    '@millrace/client',
    '@millrace/codec',
    '@millrace/outbox',
    '@millrace/webhook',
    '@millrace/worker',
    '@millrace/worker/rx',
    '@millrace/worker/testing',
    '@millrace/proto/v1/commands',
  ];
  const program = `for (const name of ${JSON.stringify(entries)}) require(name)`;
  const { code, output } = await run(['node', '--no-experimental-require-module', '--input-type=commonjs', '--eval', program]);
  if (code !== 0) problems.push(`expected require() to load all packages without ES modules, but it said:\n${output}`);
}

async function checkInstallation(name) {
  const folders = closure(name, root, new Map());
  const kilobytes = Math.round([...folders.values()].reduce((sum, path) => sum + bytesOf(path), 0) / 1_000);
  const { modules, tookMs } = JSON.parse((await run(['node', 'scripts/import-cost.mjs', name])).output);
  console.log(`${name} installed: ${kilobytes} kB in ${folders.size} packages; import: ${modules} files, ${tookMs} ms here`);
  if (kilobytes > installedKilobytesMax[name])
    problems.push(`${name}: expected an installation of at most ${installedKilobytesMax[name]} kB, but it has ${kilobytes}`);
  if (modules > modulesMax[name])
    problems.push(`${name}: expected an import of at most ${modulesMax[name]} files, but it loads ${modules}`);
}

/**
 * Folders of a package and all it depends on, by name; optional peers are not installed with it.
 */
function closure(name, from, found) {
  if (found.has(name)) return found;
  const path = folderOf(name, from);
  found.set(name, path);
  const { dependencies = {} } = JSON.parse(readFileSync(join(path, 'package.json'), 'utf8'));
  for (const dependency of Object.keys(dependencies)) closure(dependency, path, found);
  return found;
}

function folderOf(name, from) {
  for (let folder = from; folder.startsWith(root); folder = join(folder, '..')) {
    const path = join(folder, 'node_modules', name);
    if (statSync(path, { throwIfNoEntry: false })) return path;
  }
  return join(root, 'node_modules', name);
}

/** Of our own packages only what is shipped. */
function bytesOf(path) {
  const shipped = /@millrace/.test(path) ? JSON.parse(readFileSync(join(path, 'package.json'), 'utf8')).files : undefined;
  const entries = readdirSync(path, { withFileTypes: true }).filter(({ name }) => name !== 'node_modules');
  return entries
    .filter(({ name }) => shipped === undefined || shipped.some((one) => one.split('/')[0] === name))
    .reduce((sum, entry) => {
      const inside = join(path, entry.name);
      return sum + (entry.isDirectory() ? bytesOfAll(inside) : statSync(inside).size);
    }, 0);
}

function bytesOfAll(path) {
  return readdirSync(path, { withFileTypes: true, recursive: true })
    .filter((entry) => entry.isFile() && !/\.(test|suite)\.|tsbuildinfo/.test(entry.name))
    .reduce((sum, entry) => sum + statSync(join(entry.parentPath ?? entry.path, entry.name)).size, 0);
}
