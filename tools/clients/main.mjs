/**
 * Generates, tests and lints the clients that are not in TypeScript. clients/README.md says what the folder of a language contains.
 */
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { setUp } from '../build/set-up.mjs';
import { outdatedCopies, writeCopies } from '../generator/generated-copies.mjs';
import { outdatedCalls, typedCalls, writeCalls } from '../generator/typed-calls.mjs';
import { inWords, root, run } from '../support/run.mjs';
import { ClientChecks } from './client-checks.mjs';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    full: { type: 'boolean' },
    'calls-only': { type: 'boolean' },
    check: { type: 'boolean' },
    strict: { type: 'boolean' },
    parallel: { type: 'string', default: '2' },
    'minutes-max': { type: 'string' },
  },
});
const [task, ...wanted] = positionals;
const hasScript = (language, script) => existsSync(join(root, 'clients', language, script));
const all = readdirSync(join(root, 'clients')).filter((name) => hasScript(name, 'test.sh'));
const unknown = wanted.filter((name) => !all.includes(name));
if (unknown.length > 0) {
  console.error(`Expected languages out of ${all.join(', ')}, but got ${unknown.join(', ')}`);
  process.exit(2);
}
const languages = wanted.length > 0 ? wanted : all;
/** The languages whose messages and services are committed. */
const generated = languages.filter((language) => hasScript(language, 'generate.sh'));
const tasks = { test, lint, servers, generate: values.check ? findOutdated : generate };
const minutesMax = values['minutes-max'] === undefined ? undefined : Number(values['minutes-max']);
const parallel = Number(values.parallel);
if (!Object.hasOwn(tasks, task) || !(minutesMax === undefined || minutesMax > 0) || !(parallel >= 1)) {
  console.error('Expected the task test, lint, servers or generate, a number above 0 for --minutes-max, and one from 1 for --parallel');
  process.exit(2);
}
await setUp({ compile: task === 'test' || task === 'servers' });
const isStrict = values.strict === true || process.env.CI === 'true';
const checks = new ClientChecks({ isStrict, isFull: values.full, limitMs: minutesMax === undefined ? undefined : minutesMax * 60_000 });
const failed = await tasks[task]();
if (failed.length > 0) console.error(`clients: ${failed.join(', ')} failed`);
process.exitCode = failed.length === 0 ? 0 : 1;

/** Writes the generated code of each language, and notes from which contract it comes. */
async function generate() {
  writeCopies();
  writeCalls(await typedCalls());
  if (values['calls-only']) return [];
  const contract = await contractHash();
  const faults = [];
  for (const language of generated) {
    const verdict = await checks.run(language, ['generate.sh']);
    if (verdict === 'ok') writeFileSync(stampOf(language), `${contract}\n`);
    else if (verdict === 'FAILED') faults.push(language);
  }
  return faults;
}

/** Finds languages whose code comes from an older contract. It needs no tool chain. */
async function findOutdated() {
  const contract = await contractHash();
  const outdated = generated.filter(
    (language) => !existsSync(stampOf(language)) || readFileSync(stampOf(language), 'utf8').trim() !== contract,
  );
  for (const language of outdated) console.error(`clients/${language} comes from an older contract: run npm run generate -- clients`);
  const files = outdatedCalls(await typedCalls());
  for (const path of files) console.error(`clients/${path} is not what the generator writes: run npm run generate -- clients`);
  const copies = outdatedCopies();
  for (const { source, path } of copies) console.error(`${path} is not what ${source} says: run npm run generate -- clients`);
  return [...new Set([...outdated, ...files.map((path) => path.split('/')[0]), ...copies.map(({ path }) => path)])];
}

/**
 * Runs a check for each language, `--parallel` of them at a time.
 * @param {(language: string) => Promise<import('./client-checks.mjs').Verdict>} check
 * @returns {Promise<{ passed: string[], faults: string[] }>} the languages by their verdict
 */
async function checkEach(check) {
  const verdicts = new Map();
  const queue = languages.values();
  const work = async () => {
    for (const language of queue) verdicts.set(language, await check(language));
  };
  await Promise.all(languages.slice(0, parallel).map(work));
  const having = (verdict) => languages.filter((language) => verdicts.get(language) === verdict);
  return { passed: having('ok'), faults: having('FAILED') };
}

/** Runs the linters, type checks and format checks of each language. */
async function lint() {
  return (await checkEach((language) => checks.lint(language))).faults;
}

/** Runs the tests of each language. At the end, the languages exchange values of the codec. */
async function test() {
  const { passed: built, faults } = await checkEach((language) => checks.run(language, ['test.sh', ...(values.full ? ['full'] : [])]));
  if (built.length === 0) return faults;
  const { code, output, durationMs } = await run(['node', 'test/conformance/languages/codec-pairs.ts', ...built]);
  console.log(`${(code === 0 ? 'ok' : 'FAILED').padEnd(9)} codec    pairs        ${inWords(durationMs)}: ${output.trimEnd()}`);
  return code === 0 ? faults : [...faults, 'codec'];
}

/** Tries the Python clients under real web servers. */
async function servers() {
  return (await checks.run('python', ['servers.sh'])) === 'FAILED' ? ['python'] : [];
}

function stampOf(language) {
  return join(root, 'clients', language, 'contract.sha256');
}

/** The hash of the contract without its comments, and without what only brokers and proxies call. */
async function contractHash() {
  const path = join(root, '.cache', 'contract.binpb');
  const left = ['--exclude-source-info', '--exclude-path', 'proto/millrace/fleet'];
  const { code, output } = await run(['node', 'node_modules/@bufbuild/buf/bin/buf', 'build', 'proto', ...left, '-o', path]);
  if (code !== 0) throw new Error(output);
  return createHash('sha256').update(readFileSync(path)).digest('hex');
}
