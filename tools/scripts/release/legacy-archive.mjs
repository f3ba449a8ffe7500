/** Projects that installed packed files up to 323d9dbb name the legacy version, in file paths and in ranges of peer dependencies. */
// @ts-check
import { readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { LEGACY_VERSION, version } from './version.mjs';

/**
 * Writes a copy of a packed package, with the legacy version in its name and manifest.
 * @param {string} file
 * @param {string} manifest the text of its package.json
 * @param {string} folder of the copy
 */
export function writeLegacyArchive(file, manifest, folder) {
  const tar = gunzipSync(readFileSync(file));
  const offset = tar.indexOf(manifest);
  if (offset < 0) throw new Error(`Expected ${file} to hold the current package.json, but it does not. Pack again`);
  // Tar has no checksum of contents, so a text of the same length can replace a file.
  const legacy = manifest.replace(/(?<="(?:version|@millrace\/[\w-]+)": ")[^"]+/g, LEGACY_VERSION);
  tar.write(legacy.padEnd(manifest.length), offset);
  writeFileSync(join(folder, basename(file).replace(`-${version}.tgz`, `-${LEGACY_VERSION}.tgz`)), gzipSync(tar));
}
