/**
 * `npm run try -- init [LANGUAGE ... --from clone|packed|git|registry]` writes a project with `millrace init` outside the clone, and
 * runs the install and test commands of its README. It needs the registries and the tool chain of each language. `git` installs the last
 * commit. `registry` installs the packages of dist/release by name.
 */
import { lstatSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { packAll } from '../build/pack.mjs';
import { setUp } from '../build/set-up.mjs';
import { inWords, root, run } from '../support/run.mjs';
import { offerSdk, startNpmRegistry } from './local-registries.mjs';

/** For one installation, or one project. */
const STEP_MAX_MS = 10 * 60_000;
/** What a new TypeScript service may install in production. */
const PRODUCTION_BYTES_MAX = 30_000_000;
/** Loads the entry points of an installation from git, by `require` and by `import`. */
const IMPORTS = `for (const name of ['client', 'worker', 'worker/rx', 'worker/testing', 'bpmn']) {
  for (const loaded of [require('millrace/' + name), import('millrace/' + name)])
    Promise.resolve(loaded).then((exported) => require('node:assert').ok(Object.keys(exported).length > 0, name));
}`;

const { values, positionals } = parseArgs({ allowPositionals: true, options: { from: { type: 'string', default: 'clone' } } });
const folder = mkdtempSync(join(tmpdir(), 'millrace-try-init-'));
process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
// What `npm run` hands down would make npm in the project follow the settings of this clone.
for (const name of Object.keys(process.env)) if (/^npm_config_(ignore_scripts|local_prefix)$/.test(name)) delete process.env[name];

if (values.from === 'clone' || values.from === 'packed') await setUp();
const npmrc = values.from === 'registry' ? await startNpmRegistry(folder) : undefined;
const millrace = await install(values.from);
for (const language of positionals.length > 0 ? positionals : ['typescript', 'python', 'go', 'java', 'rust']) {
  if (!(await step(`init ${language}`, ['node', millrace, 'init', `shop-${language}`, '--lang', language], folder))) continue;
  const project = join(folder, `shop-${language}`);
  const commands = /```sh\n([^`]*)```/.exec(readFileSync(join(project, 'README.md'), 'utf8'))[1];
  if (npmrc) writeFileSync(join(project, '.npmrc'), npmrc);
  const env = npmrc ? await offerSdk(language, project) : {};
  const isGood = await step(commands.trim().replaceAll('\n', '; '), ['sh', '-ec', commands], project, env);
  if (isGood && language === 'typescript') await tryProduction(project);
  rmSync(project, { recursive: true, force: true });
}

/** @returns {Promise<string>} the path of the program `millrace` */
async function install(from) {
  if (from === 'clone') return join(root, 'broker', 'bin', 'millrace.js');
  if (from !== 'packed' && from !== 'git' && from !== 'registry')
    throw new Error(`Expected --from clone, packed, git or registry, but got ${from}`);
  writeFileSync(join(folder, 'package.json'), '{ "private": true }');
  if (npmrc) writeFileSync(join(folder, '.npmrc'), npmrc);
  const source = from === 'git' ? `git+${pathToFileURL(root).href}` : '@millrace/broker';
  const sources = from === 'packed' ? (await packAll()).map(({ file }) => file) : [source];
  if (!(await step(`install from ${from}`, ['npm', 'install', '--no-audit', '--no-fund', ...sources], folder))) process.exit();
  if (from === 'git') await step('imports of millrace', ['node', '--input-type=commonjs', '--eval', IMPORTS], folder);
  return join(folder, 'node_modules', '.bin', 'millrace');
}

/**
 * Installs a built project as its Dockerfile does, and loads its worker.
 * @param {string} project
 */
async function tryProduction(project) {
  const commands = `npm ci --omit=dev --ignore-scripts --prefer-offline --no-audit; node --eval "import('./dist/worker.js')"`;
  if (!(await step('installation for production', ['sh', '-ec', commands], project))) return;
  const paths = readdirSync(join(project, 'node_modules'), { recursive: true, encoding: 'utf8' });
  const files = paths.map((path) => lstatSync(join(project, 'node_modules', path))).filter((stats) => stats.isFile());
  const bytes = files.reduce((sum, { size }) => sum + size, 0);
  const native = paths.filter((path) => /\.node$|(linux|darwin|win32)-(x64|arm64)[^/]*$/.test(path));
  const isGood = bytes <= PRODUCTION_BYTES_MAX && native.length === 0;
  console.log(`${isGood ? 'ok    ' : 'FAILED'} ${(bytes / 1e6).toFixed(1)} MB, native code: ${native.join(', ') || 'none'}`);
  if (!isGood) process.exitCode = 1;
}

/** @returns {Promise<boolean>} whether it succeeded */
async function step(title, command, cwd, env) {
  // The shell's `times` ends with the user and system time of its children.
  const timed = ['sh', '-c', '"$@" 2>&1; code=$?; times; exit $code', 'sh', ...command];
  const { code, output, durationMs } = await run(timed, { cwd, env, limitMs: STEP_MAX_MS });
  const times = [...output.matchAll(/(\d+)m([\d.]+)s/g)].slice(-2);
  const cpuSeconds = times.reduce((sum, [, minutes, seconds]) => sum + 60 * Number(minutes) + Number(seconds), 0);
  console.log(`${code === 0 ? 'ok    ' : 'FAILED'} ${title} (${inWords(durationMs)}, CPU ${cpuSeconds.toFixed(1)} s)`);
  if (code !== 0) {
    console.log(output);
    process.exitCode = 1;
  }
  return code === 0;
}
