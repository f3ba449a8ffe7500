/**
 * `npm run check [-- NAME ... --skip NAME]` runs every check that is no test. It runs all of them, also after a
 * failure.
 */
import { parseArgs } from 'node:util';
import { inWords, root, run } from '../support/run.mjs';
import { setUp } from '../build/set-up.mjs';

const tool = (path, ...args) => ['node', `node_modules/${path}`, ...args];

/** The command of each check. Its exit code decides. */
const gates = {
  'types of sources': tool('@typescript/native/bin/tsc', '-b', '--pretty', 'false'),
  'types of tests': tool('@typescript/native/bin/tsc', '-p', 'test/tsconfig.json', '--pretty', 'false'),
  'types of the page': tool('@typescript/native/bin/tsc', '-b', 'packages/page', '--pretty', 'false'),
  lint: tool('oxlint/bin/oxlint', '--type-aware', '--deny-warnings', '--no-error-on-unmatched-pattern'),
  'import borders': ['node', 'tools/check/borders.mjs'],
  'dead code': tool('knip/bin/knip.js', '--no-progress'),
  format: tool('@biomejs/biome/bin/biome', 'check', '--max-diagnostics=50'),
  'lock file': ['node', 'tools/check/lock.mjs'],
  packages: ['node', 'tools/check/packages.mjs'],
  snippets: ['node', 'tools/check/snippets.mjs'],
  deployment: ['sh', 'deploy/check.sh'],
  'contract style': tool('@bufbuild/buf/bin/buf', 'lint', 'proto'),
  'contract unbroken': ['node', 'tools/check/contract.mjs'],
  'public API': ['node', 'tools/check/api.mjs'],
  'API reference': tool('typedoc/bin/typedoc', '--logLevel', 'Warn'),
  'generated clients': ['node', 'tools/clients/main.mjs', 'generate', '--check'],
};

await setUp({ compile: false });
const { values, positionals: wanted } = parseArgs({
  allowPositionals: true,
  options: { skip: { type: 'string', multiple: true, default: [] } },
});
const failed = [];
for (const [name, command] of Object.entries(gates)) {
  const isNamed = (part) => name.includes(part);
  if (values.skip.some(isNamed) || (wanted.length > 0 && !wanted.some(isNamed))) continue;
  const { code, output, durationMs } = await run(command, { env: { NO_COLOR: '1' } });
  console.log(`${code === 0 ? 'ok    ' : 'FAILED'} ${name.padEnd(22)} ${inWords(durationMs)}`);
  if (code === 0) continue;
  failed.push(name);
  console.log(output.replaceAll(`${root}/`, '').trimEnd().replace(/^/gm, '       '));
}
console.log(failed.length === 0 ? 'check: all good' : `check: ${failed.length} failed (${failed.join(', ')})`);
process.exitCode = failed.length === 0 ? 0 : 1;
