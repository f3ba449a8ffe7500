/** The checks of `npm run check`. */

const tool = (path, ...args) => ['node', `node_modules/${path}`, ...args];

/** The command of each check. Its exit code decides. */
export const gates = {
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
