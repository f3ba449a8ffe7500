/**
 * `npm run pack` packs the published packages into dist/packages. `npm install DIR/*.tgz` then
 * installs them without a registry.
 */
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { inWords, root, run } from './run.mjs';
import { setUp } from './set-up.mjs';
import { publicPackages } from './shipped-files.mjs';

const target = join(root, 'dist', 'packages');

/**
 * Packs all published packages of a built clone. Throws when that fails.
 * @returns {Promise<{ folder: string, file: string, bytes: number, unpackedBytes: number }[]>} in
 * the order of `publicPackages`
 */
export async function packAll() {
  rmSync(target, { recursive: true, force: true });
  mkdirSync(target, { recursive: true });
  const paths = publicPackages.map((name) => `./${name}`);
  const { code, output } = await run(['npm', 'pack', ...paths, '--ignore-scripts', '--json', '--pack-destination', target]);
  if (code !== 0) throw new Error(`Expected npm to pack ${paths.join(', ')}, but it said:\n${output}`);
  const packed = JSON.parse(output.slice(output.indexOf('[\n')));
  return packed.map(({ filename, size, unpackedSize }, index) => ({
    folder: publicPackages[index],
    file: join(target, filename),
    bytes: size,
    unpackedBytes: unpackedSize,
  }));
}

if (process.argv[1]?.endsWith('pack.mjs')) {
  await setUp();
  const startedAtMs = Date.now();
  const files = await packAll();
  console.log(`${files.length} packages in ${inWords(Date.now() - startedAtMs)}:`);
  for (const { file, bytes } of files) console.log(`  ${file} (${Math.round(bytes / 1_000)} kB)`);
  console.log(`In your project: npm install ${target}/*.tgz`);
}
