/**
 * `npm run check [-- NAME ... --skip NAME]` runs every check that is no test. It runs all of them, also after a
 * failure.
 */
import { parseArgs } from 'node:util';
import { setUp } from '../build/set-up.mjs';
import { helpOf } from '../commands/choice.mjs';
import { inWords, root, run } from '../support/run.mjs';
import { gates } from './gates.mjs';

const { values, positionals: wanted } = parseArgs({
  allowPositionals: true,
  options: { skip: { type: 'string', multiple: true, default: [] } },
});
const unknown = [...wanted, ...values.skip].filter((part) => !Object.keys(gates).some((name) => name.includes(part)));
if (unknown.length > 0) {
  console.error(`Expected one of these commands, but no check is named ${unknown.join(', ')}.\n\n${helpOf('check')}`);
  process.exit(2);
}

await setUp({ compile: false });
const failed = [];
for (const [name, command] of Object.entries(gates)) {
  const isNamed = (part) => name.includes(part);
  if (values.skip.some(isNamed) || (wanted.length > 0 && !wanted.some(isNamed))) continue;
  const { code, output, durationMs } = await run(command, { env: { NO_COLOR: '1' } });
  console.log(`${code === 0 ? 'ok    ' : 'FAILED'} ${name.padEnd(22)} ${inWords(durationMs)}`);
  if (code === 0) continue;
  failed.push(name);
  console.log(output.replaceAll(`${root}/`, '').trimEnd().replace(/^/gm, '       '));
}
console.log(failed.length === 0 ? 'check: all good' : `check: ${failed.length} failed (${failed.join(', ')})`);
process.exitCode = failed.length === 0 ? 0 : 1;
