/** Writes and checks the committed files that repeat one source in several languages. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { root } from '../support/run.mjs';
import { boundCopies } from './bounds.mjs';
import { sqlCopies } from './outbox-sql.mjs';

/** @typedef {{ source: string, path: string, content: string }} Copy */

/** @returns {Copy[]} those that are missing or differ */
export function outdatedCopies() {
  const read = (/** @type {string} */ path) => readFileSync(join(root, path), 'utf8').replaceAll('\r\n', '\n');
  return [...sqlCopies(), ...boundCopies()].filter(({ path, content }) => !existsSync(join(root, path)) || read(path) !== content);
}

export function writeCopies() {
  for (const { path, content } of outdatedCopies()) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), content);
  }
}
