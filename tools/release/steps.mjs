/** Commands and edits of a release, which throw when they fail. */
// @ts-check
import { readFileSync, writeFileSync } from 'node:fs';
import { run } from '../support/run.mjs';

const COMMAND_MS_MAX = 30 * 60_000;

/**
 * @param {string[]} command
 * @param {string} cwd
 * @param {Record<string, string>} [env]
 * @returns {Promise<string>} its output
 */
export async function execute(command, cwd, env = {}) {
  const { code, output } = await run(command, { cwd, env, limitMs: COMMAND_MS_MAX, isKilled: true });
  if (code === 127) throw new Error(`Expected ${command[0]} on the PATH, but it is missing. Install it`);
  if (code !== 0) throw new Error(`Expected '${command.join(' ')}' to succeed, but it ended with ${code}:\n${output}`);
  return output;
}

/**
 * @param {string} file
 * @param {string | RegExp} old
 * @param {string} replacement
 */
export function replaceIn(file, old, replacement) {
  const text = readFileSync(file, 'utf8');
  const changed = text.replace(old, replacement);
  if (changed === text) throw new Error(`Expected ${old} in ${file}, but it is missing`);
  writeFileSync(file, changed);
}
