/** `npm test -- nightly [PART ... --minutes N]` runs what CI leaves out. It runs all parts, also after a failure. */
import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { inWords, run } from '../support/run.mjs';

/** How long new seeds are searched, in minutes. */
const SEARCH_MINUTES_DEFAULT = '60';
/** After this time, and that of the search, a part counts as hung. */
const PART_MINUTES_MAX = 240;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { minutes: { type: 'string', default: SEARCH_MINUTES_DEFAULT } },
});
const search = ['--from', 'new', '--minutes', values.minutes, '--processes', String(availableParallelism()), '--keep-going'];

/** @type {Record<string, string[]>} The npm script of each part, with its arguments. */
const parts = {
  seeds: ['simulate', '--', '--core', 'all', ...search],
  faults: ['test', '--', 'faults'],
  backlog: ['test', '--', 'backlog'],
  deletions: ['test', '--', 'deletions'],
  lint: ['check', '--', 'clients', '--strict', '--full'],
  languages: ['test', '--', 'clients', '--strict', '--full'],
  steps: ['test', '--', 'steps', '--seeds', '200', '--from', 'new'],
  'step-bugs': ['test', '--', 'steps', '--planted'],
  outbox: ['try', '--', 'outbox'],
  'python-servers': ['try', '--', 'python-servers', '--strict'],
  ruby: ['try', '--', 'ruby'],
  packages: ['try', '--', 'release'],
  docs: ['docs'],
};

if (!positionals.every((name) => Object.hasOwn(parts, name)) || !(Number(values.minutes) > 0)) {
  console.error(`Expected parts out of ${Object.keys(parts).join(', ')} and --minutes above 0, but got ${process.argv.slice(2).join(' ')}`);
  process.exit(2);
}

const summary = [];
for (const name of positionals.length > 0 ? positionals : Object.keys(parts)) {
  const limitMs = (PART_MINUTES_MAX + Number(values.minutes)) * 60_000;
  const { code, durationMs } = await run(['npm', 'run', '--silent', ...parts[name]], { show: true, limitMs, isKilled: true });
  summary.push(`${code === 0 ? 'ok    ' : 'FAILED'} ${name.padEnd(10)} ${inWords(durationMs)}`);
  if (code !== 0) process.exitCode = 1;
}
console.log(summary.join('\n'));
