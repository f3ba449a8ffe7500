/** Compares the files that describe the public API with the accepted ones in a folder. */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** Differences that are shown for one file. */
const SHOWN_MAX = 20;

/**
 * Any difference is a problem, so that a review sees it.
 * @param {string} folder of the accepted files
 * @param {Map<string, string>} current the text of each file, by its name
 * @param {{ accept: boolean }} options accept: writes the files
 * @returns {string[]} the problems
 */
export function compareApi(folder, current, { accept }) {
  const read = (name) => (existsSync(join(folder, name)) ? readFileSync(join(folder, name), 'utf8').replaceAll('\r\n', '\n') : '');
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
  return changed.length === 0
    ? []
    : [...differences, 'If no documented program breaks, or the changelog has its upgrade step, run: npm run check -- accept-api'];
}

function linesOnlyIn(text, other) {
  const others = new Set(other.split('\n'));
  return text.split('\n').filter((line) => line.trim() !== '' && !others.has(line));
}
