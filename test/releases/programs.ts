/** `npm test -- releases [LANGUAGE ...]` runs the templates and examples of the last release against this build. See README.md. */
import { execFileSync } from 'node:child_process';
import { copyFileSync, cpSync, globSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { withLock } from '../../tools/support/file-lock.mjs';
import { inWords, root, run } from '../../tools/support/run.mjs';
import { RUN_MS_MAX, runWithTools } from '../conformance/languages/tool-chain.ts';
import { releases } from './releases.ts';

/** In the clone, so that imports of packages find its node_modules. */
const tree = join(root, '.cache', 'release');
const examples = join(tree, 'examples');
const templateOf = (language: string): string => join(tree, 'packages/templates', language);
const sdkOf = (language: string): string => join(root, 'clients', language);
const serviceIn = (file: string): string => join(examples, 'five-languages', file);

/** The upgrade steps of the changelog that these programs need: a file of the release, a text in it, and its replacement. */
const UPGRADE_STEPS = [
  [
    'packages/templates/java/service/src/test/java/com/example/OrderTest.java',
    'record Amounts(',
    '@com.fasterxml.jackson.annotation.JsonInclude(com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT) record Amounts(',
  ],
] as const;

/** Each fails unless its tool has run tests. */
const runners: Readonly<Record<string, () => ReturnType<typeof run>>> = {
  typescript() {
    // Node loads the packages itself, as it does for a user.
    const settings = 'testTimeout: 60_000, hookTimeout: 60_000, maxWorkers: 2, server: { deps: { external: [/\\/dist\\//] } }';
    writeFileSync(join(tree, 'vitest.config.ts'), `export default { test: { ${settings} } };`);
    return run(['node', join(root, 'node_modules/vitest/vitest.mjs'), 'run'], { cwd: tree, limitMs: RUN_MS_MAX, isKilled: true });
  },
  python: () => runWithTools('python', templateOf('python'), 'PYTHONPATH="$top/clients/python/src" "$venv/bin/python" -m pytest --quiet'),
  go() {
    const project = templateOf('go');
    const header = `module release\nrequire $1 v0.0.0\nreplace $1 => "${sdkOf('go')}"`;
    writeFileSync(join(project, 'go.mod'), readFileSync(join(sdkOf('go'), 'go.mod'), 'utf8').replace(/^module (.*)$/m, header));
    copyFileSync(join(sdkOf('go'), 'go.sum'), join(project, 'go.sum'));
    cpSync(serviceIn('service.go'), join(project, 'example/service.go'));
    return runWithTools('go', project, 'go test -count=1 -vet=off -v ./... >output || { cat output; exit 1; }; grep -e "--- PASS" output');
  },
  java() {
    // They become the only tests of a copy of the SDK, whose module `testing` has all that they need.
    const copy = join(tree, 'clients/java');
    const tests = join(copy, 'testing/src/test/java');
    cpSync(sdkOf('java'), copy, { recursive: true, filter: (path) => !['target', 'test'].includes(basename(path)) });
    for (const folder of ['gateway', 'millrace']) cpSync(join(root, 'proto', folder), join(tree, 'proto', folder), { recursive: true });
    for (const part of ['main', 'test']) cpSync(join(templateOf('java'), 'service/src', part, 'java'), tests, { recursive: true });
    copyFileSync(serviceIn('Service.java'), join(tests, 'Service.java'));
    completeProject(copy);
    const line = 'build; maven test -Dprotobuf.skip --projects testing --also-make; grep "Tests run" testing/target/surefire-reports/*.txt';
    return runWithTools('java', copy, line);
  },
  rust() {
    const project = templateOf('rust');
    writeFileSync(join(project, 'Cargo.toml'), rustManifest());
    copyFileSync(join(sdkOf('rust'), 'Cargo.lock'), join(project, 'Cargo.lock'));
    cpSync(serviceIn('service.rs'), join(project, 'examples/service.rs'));
    return runWithTools('rust', project, 'cargo test --all-features >output || { cat output; exit 1; }; grep "ok. [1-9]" output');
  },
};

const named = process.argv.slice(2);
const unknown = named.filter((word) => !Object.hasOwn(runners, word));
if (unknown.length > 0) {
  console.error(`Expected any of ${Object.keys(runners).join(', ')}, but got ${unknown.join(', ')}`);
  process.exit(2);
}

// The programs must reach only the brokers that they start.
for (const name of Object.keys(process.env)) if (/^(MILLRACE_(?!CACHE$)|ZEEBE_|CAMUNDA_)/.test(name)) delete process.env[name];

await withLock(`${tree}.lock`, async () => {
  const commit = releases.at(-1)?.commit.slice(0, 9) ?? '';
  checkOut(commit);
  for (const [language, runPrograms] of Object.entries(runners)) {
    if (named.length > 0 && !named.includes(language)) continue;
    completeProject(templateOf(language));
    const { code, output, durationMs } = await runPrograms();
    console.log(`${code === 0 ? 'ok    ' : 'FAILED'} the ${language} programs of ${commit} (${inWords(durationMs)})`);
    if (code === 0) continue;
    console.log(output);
    process.exitCode = 1;
  }
});

function checkOut(commit: string): void {
  rmSync(tree, { recursive: true, force: true });
  mkdirSync(tree, { recursive: true });
  const archive = execFileSync('git', ['archive', commit, 'examples', 'packages/templates'], { cwd: root, maxBuffer: 1 << 26 });
  // With the times of the commit, Cargo would take the files for those that it has compiled before.
  execFileSync('tar', ['-xm', '-C', tree], { input: archive });
  for (const file of globSync(join(tree, '**/*.tmpl')).filter((path) => !/(package\.json|vitest\.config\.ts)\.tmpl$/.test(path)))
    writeFileSync(file.replace(/\.tmpl$/, ''), readFileSync(file, 'utf8').replaceAll('{{name}}', 'shop'));
  for (const [file, before, after] of UPGRADE_STEPS) {
    const text = readFileSync(join(tree, file), 'utf8');
    if (!text.includes(before)) throw new Error(`Expected "${before}" in ${file}, but it is not there. Remove its upgrade step`);
    writeFileSync(join(tree, file), text.replace(before, after));
  }
}

/** Gives a folder what a template finds after `millrace init` and its installation: the processes, and the command of this build. */
function completeProject(folder: string): void {
  cpSync(join(templateOf('shared'), 'processes'), join(folder, 'processes'), { recursive: true });
  mkdirSync(join(folder, 'node_modules/.bin'), { recursive: true });
  symlinkSync(join(root, 'broker/bin/millrace.js'), join(folder, 'node_modules/.bin/millrace'));
}

/** With the features and the dependencies of the SDK, so that Cargo compiles no library again. */
function rustManifest(): string {
  const tables = readFileSync(join(sdkOf('rust'), 'Cargo.toml'), 'utf8').split(/^(?=\[)/m);
  const features = tables.find((table) => table.startsWith('[features]'))?.match(/^[\w-]+(?= =)/gm);
  return [
    '[package]\nname = "release"\nedition = "2024"',
    ...tables.filter((table) => /^\[(features|dependencies|dev-dependencies)\]/.test(table)),
    `[dependencies.millrace]\npath = ${JSON.stringify(sdkOf('rust'))}\nfeatures = ${JSON.stringify(features)}`,
  ].join('\n');
}
