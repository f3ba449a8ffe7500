/** Gives published files the address of the repository, which the sources do not know. */
// @ts-check
import { existsSync } from 'node:fs';
import { join, posix } from 'node:path';
import { root } from '../support/run.mjs';
import { version } from './version.mjs';

/** @typedef {{ url: string, sources: string, issues: string }} Repository sources: the prefix for files at the release's tag */

/**
 * Throws unless the URL is that of a repository's web page.
 * @param {string | undefined} given
 * @returns {Repository}
 */
export function repositoryAt(given) {
  const url = given?.replace(/(\.git)?\/?$/, '');
  if (url !== undefined && /^https:\/\/[\w.-]+(:\d+)?(\/[\w.~-]+)+$/.test(url))
    return { url, sources: `${url}/blob/v${version}`, issues: `${url}/issues` };
  const remedy = 'Pass --repository https://HOST/OWNER/NAME, or set MILLRACE_REPOSITORY';
  throw new Error(`Expected the public URL of the repository, but ${given ? 'it has another form' : 'there is none'}. ${remedy}`);
}

/**
 * Makes the links of a README work on a registry's page. Throws if a link names a missing file.
 * @param {string} text
 * @param {string} folder of the README, from the top of the repository
 * @param {Repository} repository
 */
export function withAbsoluteLinks(text, folder, { sources }) {
  // Code comes first, because `call[T](argument)` looks like a link.
  return text.replace(/^ *```[\s\S]*?^ *```|`[^`]*`|\]\((?![a-z]+:|#)([^)\s]+)\)/gm, (all, target) => {
    if (target === undefined) return all;
    const path = posix.join(folder, target);
    if (!existsSync(join(root, path.replace(/#.*/, '')))) throw new Error(`${folder}/README.md links to ${target}, which does not exist`);
    return `](${sources}/${path})`;
  });
}
