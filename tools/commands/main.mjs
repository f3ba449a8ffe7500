/** `node tools/commands/main.mjs SCRIPT [NAME] [ARGUMENT ...]` runs a row of table.mjs. The scripts of package.json call it. */
import { setUp } from '../build/set-up.mjs';
import { run } from '../support/run.mjs';
import { choose, helpOf } from './choice.mjs';

const [script, ...given] = process.argv.slice(2);
const { row, name, args } = choose(script, given);

if (args.includes('--help')) {
  console.log(helpOf(script, name));
  process.exit(0);
}
if (row === undefined || (row.usage === undefined && args.length > 0)) {
  console.error(`Expected one of these commands, but got ${given.join(' ') || 'no argument'}.\n\n${helpOf(script, name)}`);
  process.exit(2);
}

if (row.needsBuild) await setUp();
for (const command of [...(row.before ?? []), [...row.node, ...args]]) {
  const { code } = await run(['node', ...command], { show: true, env: row.env });
  if (code !== 0) process.exit(code);
}
