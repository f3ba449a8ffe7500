/**
 * `npm run try-init [-- LANGUAGE ... --from clone|packed|git]` writes a project with `millrace init` outside the clone, and runs the
 * install and test commands of its README. It needs the registries and the tool chain of each language. `git` installs the last commit.
 */
import { lstatSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { packAll } from './pack.mjs';
import { inWords, root, run } from './run.mjs';
import { setUp } from './set-up.mjs';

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

await setUp();
const millrace = await install(values.from);
for (const language of positionals.length > 0 ? positionals : ['typescript', 'python', 'go', 'java', 'rust']) {
  if (!(await step(`init ${language}`, ['node', millrace, 'init', `shop-${language}`, '--lang', language], folder))) continue;
  const project = join(folder, `shop-${language}`);
  const commands = /```sh\n([^`]*)```/.exec(readFileSync(join(project, 'README.md'), 'utf8'))[1];
  const isGood = await step(commands.trim().replaceAll('\n', '; '), ['sh', '-ec', commands], project);
  if (isGood && language === 'typescript') await tryProduction(project);
  rmSync(project, { recursive: true, force: true });
}

/** @returns {Promise<string>} the path of the program `millrace` */
async function install(from) {
  if (from === 'clone') return join(root, 'broker', 'bin', 'millrace.js');
  if (from !== 'packed' && from !== 'git') throw new Error(`Expected --from clone, packed or git, but got ${from}`);
  writeFileSync(join(folder, 'package.json'), '{ "private": true }');
  const sources = from === 'git' ? [`git+${pathToFileURL(root).href}`] : (await packAll()).map(({ file }) => file);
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
async function step(title, command, cwd) {
  const { code, output, durationMs } = await run(command, { cwd, limitMs: STEP_MAX_MS });
  console.log(`${code === 0 ? 'ok    ' : 'FAILED'} ${title} (${inWords(durationMs)})`);
  if (code !== 0) {
    console.log(output);
    process.exitCode = 1;
  }
  return code === 0;
}
