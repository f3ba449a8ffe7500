/** Finds the row of table.mjs that the arguments of an npm script name, and describes the rows. */
import { commands } from './table.mjs';

/**
 * @param {string} script a key of `commands`
 * @param {string[]} given the arguments of the npm script
 * @returns {{ row?: import('./table.mjs').Row, name?: string, args: string[] }} name: only if the first argument names a row;
 * args: the other arguments
 */
export function choose(script, given) {
  const { named, otherwise } = commands[script];
  const [name = '', ...args] = given;
  return Object.hasOwn(named, name) ? { row: named[name], name, args } : { row: otherwise, args: given };
}

/**
 * Describes one named row of a script, or all of its rows.
 * @param {string} script
 * @param {string} [name]
 */
export function helpOf(script, name) {
  const { named, otherwise } = commands[script];
  const rows = name === undefined ? Object.entries({ ...(otherwise && { '': otherwise }), ...named }) : [[name, named[name]]];
  const start = script === 'test' ? 'npm test' : `npm run ${script}`;
  const describe = ([word, { usage, about }]) => {
    const args = [word, usage].filter(Boolean).join(' ');
    return `${start}${args && ` -- ${args}`}\n${about.replace(/^ */gm, '    ')}`;
  };
  return rows.map(describe).join('\n');
}
