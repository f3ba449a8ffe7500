/**
 * `npm test -- recipes` installs the examples for frameworks and for tracing outside the clone, and runs them against a broker.
 * It needs the registries of npm and Python. The frameworks stay installed in the shared cache; the examples and our packages are
 * replaced in each run. Arguments go to Vitest.
 */
import { cpSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fingerprint, listFiles } from '../build/freshness.mjs';
import { packAll } from '../build/pack.mjs';
import { setUp } from '../build/set-up.mjs';
import { withLock } from '../support/file-lock.mjs';
import { inWords, root, run, sharedCache } from '../support/run.mjs';

const STEP_MAX_MS = 5 * 60_000;
const EXAMPLES = ['nestjs', 'nextjs', 'fastapi', 'django', 'tracing'];
const PACKAGES = ['proto', 'clients/typescript', 'workers', 'packages/nestjs'];
const QUIET = { NEXT_TELEMETRY_DISABLED: '1', PIP_DISABLE_PIP_VERSION_CHECK: '1', npm_config_update_notifier: 'false' };

const folder = resolve(sharedCache, 'recipes');
// With this, npm would install into the clone.
delete process.env.npm_config_local_prefix;

await setUp();
const archives = (await packAll()).filter((one) => PACKAGES.includes(one.folder)).map(({ file }) => file);
process.exitCode = await withLock(`${folder}.lock`, async () => {
  if (!(await install())) return 1;
  const vitest = [
    'node',
    'node_modules/vitest/vitest.mjs',
    'run',
    '--config',
    'test/features/recipes/vitest.config.ts',
    ...process.argv.slice(2),
  ];
  return (await run(vitest, { show: true, env: { ...QUIET, RECIPES_FOLDER: folder } })).code;
});

/** @returns {Promise<boolean>} whether it succeeded */
async function install() {
  const stamp = join(folder, 'installed');
  const versions = await versionsKey();
  // An installation that was interrupted has no stamp.
  const isReusable = existsSync(stamp) && readFileSync(stamp, 'utf8') === versions;
  rmSync(stamp, { force: true });
  for (const path of isReusable ? [...EXAMPLES, 'node_modules/@millrace'] : [''])
    rmSync(join(folder, path), { recursive: true, force: true });
  cpSync(join(root, 'test', 'features', 'recipes', 'project'), folder, { recursive: true });
  const isSource = (/** @type {string} */ path) => !/[\\/](node_modules|\.next|venv)$/.test(path);
  for (const name of EXAMPLES) cpSync(join(root, 'examples', name), join(folder, name), { recursive: true, filter: isSource });
  if ((await Promise.all([installNode(), installPython()])).includes(false)) return false;
  writeFileSync(stamp, versions);
  return true;
}

/** @returns {Promise<string>} a text that changes with anything that decides which foreign packages are installed */
async function versionsKey() {
  const manifests = [
    ...PACKAGES.map((name) => `${name}/package.json`),
    ...EXAMPLES.flatMap((name) => [`examples/${name}/package.json`, `examples/${name}/requirements.txt`]),
    'clients/python/pyproject.toml',
    'test/features/recipes/project',
  ];
  const python = await run(['python3', '-c', 'import sys; print(sys.base_prefix, sys.version)']);
  return [folder, fingerprint(listFiles(manifests)), python.output].join('\n');
}

/** @returns {Promise<boolean>} whether it succeeded */
async function installNode() {
  const flags = ['--no-save', '--ignore-scripts', '--prefer-offline', '--no-audit', '--no-fund'];
  return (
    (await step('npm install', ['npm', 'install', ...flags, ...archives])) &&
    (await step('build NestJS', ['npm', 'run', 'build', '--workspace', 'nestjs'])) &&
    (await step('build Next.js', ['npm', 'run', 'build', '--workspace', 'nextjs']))
  );
}

/** @returns {Promise<boolean>} whether it succeeded */
async function installPython() {
  const python = join(folder, 'venv', 'bin', 'python');
  const wanted = ['-r', 'fastapi/requirements.txt', '-r', 'django/requirements.txt', '-c', 'constraints.txt'];
  // pip installs a folder again even if its version is there.
  return (
    (existsSync(python) || (await step('venv', ['python3', '-m', 'venv', 'venv']))) &&
    (await step('pip install', [python, '-m', 'pip', 'install', '--no-compile', ...wanted, join(root, 'clients', 'python')]))
  );
}

/**
 * @param {string} title
 * @param {string[]} command
 * @returns {Promise<boolean>} whether it succeeded
 */
async function step(title, command) {
  const { code, output, durationMs } = await run(command, { cwd: folder, env: QUIET, limitMs: STEP_MAX_MS, isKilled: true });
  console.log(`${code === 0 ? 'ok    ' : 'FAILED'} ${title} (${inWords(durationMs)})${code === 0 ? '' : `\n${output}`}`);
  return code === 0;
}
