/**
 * Bundles the packages that only some users of the broker need. Installed, they are 5,000 files in 46 packages.
 * The set-up calls it.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../support/run.mjs';
import { packageOf } from './build-cjs.mjs';

/** Modules of the broker that only export from such a package, without a suffix. */
export const packageModules = ['shell/downstream/archive/stores/s3-package', 'shell/downstream/exporters/targets/kafka-package'];

const OWN_REQUIRE = 'const require = createRequire(import.meta.url);';

/**
 * Replaces the compiled module with a bundle, and writes the licences of all that is in it beside it.
 * @param {string} path one of `packageModules`
 */
export async function bundlePackage(path) {
  const { rolldown } = await import('rolldown');
  const bundle = await rolldown({
    input: join(root, 'broker', 'src', `${path}.ts`),
    platform: 'node',
    tsconfig: false,
    // The other entry point reads its WebAssembly from a file.
    resolve: { alias: { '@platformatic/wasm-utils': join(root, 'node_modules/@platformatic/wasm-utils/dist/bundled.js') } },
    // The exporter uses no schema registry.
    treeshake: { moduleSideEffects: (id) => (/[\\/](registries|avsc)[\\/]/.test(id) ? false : undefined) },
    // The bundler follows only the global `require`.
    plugins: [{ name: 'require', transform: { filter: { id: /murmur2\.js$/ }, handler: (code) => code.replace(OWN_REQUIRE, '') } }],
    experimental: { attachDebugInfo: 'none' },
  });
  const target = join(root, 'broker', 'dist', path);
  // Errors are told apart by the names of their classes.
  const { output } = await bundle.write({ file: `${target}.js`, format: 'esm', codeSplitting: false, keepNames: true, comments: false });
  await bundle.close();
  const folders = new Set(output.flatMap(({ moduleIds = [] }) => moduleIds.flatMap((id) => packageOf(id) ?? [])));
  writeFileSync(`${target}.licenses.txt`, [...folders].map(noticeOf).sort().join('\n'));
}

/** @param {string} folder of an installed package */
function noticeOf(folder) {
  const { name, version, license } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
  const texts = readdirSync(folder).flatMap((file) => (/^(licen[cs]e|notice)/i.test(file) ? readFileSync(join(folder, file), 'utf8') : []));
  return [`## ${name} ${version} (${license})\n`, ...texts].join('\n');
}
