/** The version of all packages is the one in the top package.json. This file knows every place that repeats it. */
// @ts-check
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../support/run.mjs';

/** @type {string} */
export const version = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')).version;

/** The forms that npm, PyPI, Maven, Cargo and Go all order alike. */
const VERSION = String.raw`(?:0|[1-9]\d*)\.(?:0|[1-9]\d*)\.(?:0|[1-9]\d*)(?:-(?:alpha|beta|rc)\.[1-9]\d*)?`;
/** History names other versions on purpose. */
const PAGES = /^(?!CHANGELOG|.*upgrade-notes).*\.md$/;

/** @type {[paths: RegExp, textBefore: RegExp][]} */
const PLACES = [
  [/(^|\/)package(-lock)?\.json$/, /"name": "(?:millrace|@millrace\/[\w-]+)",\s+"version": "|"@millrace\/[\w-]+": "/],
  [/^broker\/src\/shell\/platform\/version\.ts$/, /brokerVersion: string = '/],
  [/^clients\/.*\/(version\.ts|Connection\.java|client\/mod\.rs)$/, /millrace-(?:typescript|java|rust)\//],
  [/^clients\/.*\/(pyproject\.toml|_version\.py|version\.go)$/, /^(?:const )?(?:version|VERSION) = "/],
  [/^clients\/go\/.*go\.mod$/, /millrace\.dev\/clients\/go v/],
  [/^clients\/java\/(?!tools).*pom\.xml$/, /<artifactId>millrace-[\w-]+<\/artifactId>\s+<version>/],
  [/^clients\/rust\/Cargo\.(toml|lock)$/, /name = "millrace"\nversion = "/],
  [/^deploy\/.*\.yaml$/, /image: \S*millrace:|millrace, newTag: /],
  [PAGES, /<artifactId>millrace-[\w-]+<\/artifactId>\s*<version>|dev\.millrace:[\w-]+:|millrace-[a-z{},-]+-|clients\/go[/@]v/],
];

/**
 * Returns the new text of each file that names another version, by its path. Throws if the version is not valid.
 * @param {string} wanted
 * @returns {Map<string, string>}
 */
export function changesFor(wanted) {
  if (!new RegExp(`^${VERSION}$`).test(wanted)) throw new Error(`Expected a version such as 0.6.0 or 0.6.0-rc.1, but got '${wanted}'`);
  const changes = new Map();
  for (const path of execFileSync('git', ['ls-files', '-z'], { cwd: root, encoding: 'utf8' }).split('\0')) {
    const before = PLACES.find(([paths]) => paths.test(path))?.[1];
    if (before === undefined || !existsSync(join(root, path))) continue;
    const text = readFileSync(join(root, path), 'utf8');
    const changed = text.replace(new RegExp(`(${before.source})${VERSION}`, 'gm'), (_, start) => start + wanted);
    if (changed !== text) changes.set(path, changed);
  }
  return changes;
}
