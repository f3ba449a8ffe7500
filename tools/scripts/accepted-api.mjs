/** Compares the files that describe the public API with the accepted ones in a folder. */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** The file with one name a line. The others are reports with signatures. */
export const NAMES = 'names.txt';
/** Differences that are shown for one file. */
const SHOWN_MAX = 20;

/**
 * Any difference is a problem, so that a review sees it. Accepting ends all of them, except a name that is gone.
 * @param {string} folder of the accepted files
 * @param {Map<string, string>} current the text of each file, by its name
 * @param {{ accept: boolean }} options accept: writes the files, unless a name is gone
 * @returns {string[]} the problems
 */
export function compareApi(folder, current, { accept }) {
  const read = (name) => (existsSync(join(folder, name)) ? readFileSync(join(folder, name), 'utf8').replaceAll('\r\n', '\n') : '');
  const gone = linesOnlyIn(read(NAMES), current.get(NAMES) ?? '');
  if (gone.length > 0)
    return [
      ...gone.map((name) => `gone: ${name}`),
      `Programs may use these names. Keep them, marked as deprecated. One that was never released can be deleted from tools/api/${NAMES}.`,
    ];
  mkdirSync(folder, { recursive: true });
  const names = new Set([...current.keys(), ...readdirSync(folder).filter((name) => name.endsWith('.api.md'))]);
  const changed = [...names].filter((name) => read(name) !== (current.get(name) ?? ''));
  if (accept) {
    for (const name of changed) {
      if (current.has(name)) writeFileSync(join(folder, name), current.get(name));
      else rmSync(join(folder, name));
    }
    return [];
  }
  const differences = changed.flatMap((name) => {
    const [before, after] = [read(name), current.get(name) ?? ''];
    const lines = [...linesOnlyIn(before, after).map((line) => `  - ${line}`), ...linesOnlyIn(after, before).map((line) => `  + ${line}`)];
    return [`tools/api/${name} differs in ${lines.length} lines`, ...lines.slice(0, SHOWN_MAX)];
  });
  return changed.length === 0 ? [] : [...differences, 'If every program of the last release still works, run: npm run api:accept'];
}

function linesOnlyIn(text, other) {
  const others = new Set(other.split('\n'));
  return text.split('\n').filter((line) => line.trim() !== '' && !others.has(line));
}
