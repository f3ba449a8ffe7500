/**
 * Writes the ES modules of the packages below; the compiler writes only their declarations. A bundle is loaded
 * sooner than a file for each source, and does not repeat the comments of the declarations. The set-up calls it.
 */
import { copyFileSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { isAbsolute, join, relative } from 'node:path';
import { root } from '../support/run.mjs';
import { publicDeclarations } from './build-cjs.mjs';

/** Packages whose `tsconfig.json` has `emitDeclarationOnly`. */
export const bundledPackages = ['packages/bpmn', 'clients/typescript', 'workers', 'packages/codec'];

/**
 * Ships the client's `bundled-require` as it is written. In the bundle it would run after the imports of other packages, and
 * would get rolldown's own stub for `require`.
 * @param {string} dist
 * @returns {import('rolldown').Plugin}
 */
function requireApart(dist) {
  return {
    name: 'require-apart',
    resolveId(id) {
      if (id !== './bundled-require.ts') return null;
      copyFileSync(join(dist, '../src', id), join(dist, 'bundled-require.js'));
      return { id: './bundled-require.js', external: true };
    },
  };
}

/**
 * Writes the entry points of one package into its `dist`, with source maps that lead to `src`. Rejects when the package is not compiled.
 * @param {string} folder from the top of the repository
 */
export async function buildEsm(folder) {
  const { rolldown } = await import('rolldown');
  const dist = join(root, folder, 'dist');
  const files = readdirSync(dist, { recursive: true }).filter((file) => !file.startsWith('cjs'));
  for (const file of files) if (/\.js(\.map)?$/.test(file)) rmSync(join(dist, file));
  const { exports, devDependencies = {} } = JSON.parse(readFileSync(join(root, folder, 'package.json'), 'utf8'));
  /** @type {Record<string, string>} */
  const input = {};
  for (const { source } of Object.values(exports))
    if (source !== undefined) input[relative('src', source).replace(/\.ts$/, '')] = join(root, folder, source);
  const bundle = await rolldown({
    input,
    platform: 'neutral',
    treeshake: false,
    tsconfig: false,
    transform: { target: 'esnext', typescript: { onlyRemoveTypeImports: true } },
    // A development dependency is bundled: the builder reads durations, but its users need not install the contract and gRPC.
    external: (id) => !/^[.\0]/.test(id) && !isAbsolute(id) && !Object.keys(devDependencies).some((name) => id.startsWith(`${name}/`)),
    plugins: [requireApart(dist)],
    experimental: { attachDebugInfo: 'none' },
  });
  await bundle.write({
    dir: dist,
    format: 'esm',
    sourcemap: true,
    sourcemapExcludeSources: true,
    comments: { legal: true, annotation: true, jsdoc: false },
    minifyInternalExports: false,
    entryFileNames: '[name].js',
    // What entry points share is loaded once, so a class is the same from each of them.
    chunkFileNames: 'shared/[name].js',
  });
  await bundle.close();
  // The next compilation needs all declarations, so npm is told to leave out those that nobody can import.
  const reached = publicDeclarations(folder, Object.keys(input), files);
  const unreached = files.filter((file) => file.endsWith('.d.ts') && !reached.has(file));
  writeFileSync(join(dist, '.npmignore'), unreached.map((file) => `/${file.replaceAll('\\', '/')}*\n`).join(''));
}
