/**
 * Writes a table of the results of `millrace-conformance run --json`:
 * `npm run generate -- conformance-table FOLDER CLIENT...`. The folder has a file CLIENT.MODE.json for each
 * mode of a client, such as `go.poll.json`. A client passes a scenario if it does so in each mode.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const [folder, ...clients] = process.argv.slice(2);
if (folder === undefined || clients.length === 0) {
  console.error('Expected a folder and the names of clients: npm run generate -- conformance-table FOLDER CLIENT...');
  process.exit(2);
}

/** Results by scenario, each with its mode. */
function resultsOf(client) {
  const results = new Map();
  for (const file of readdirSync(folder)
    .filter((name) => name.startsWith(`${client}.`) && name.endsWith('.json'))
    .sort()) {
    const mode = file.slice(client.length + 1, -'.json'.length);
    for (const line of readFileSync(join(folder, file), 'utf8').split('\n').filter(Boolean)) {
      const result = JSON.parse(line);
      results.set(result.name, [...(results.get(result.name) ?? []), { ...result, mode }]);
    }
  }
  if (results.size === 0) throw new Error(`Expected results of '${client}' in ${folder}, but there are none`);
  return results;
}

function cell(results = []) {
  const failed = results.filter(({ verdict }) => verdict === 'fail');
  const judged = results.filter(({ verdict }) => verdict !== 'not asked');
  if (failed.length === 0) return judged.length === 0 ? '–' : '✓';
  const only = failed.length < judged.length ? `${failed.map(({ mode }) => mode).join(', ')}: ` : '';
  return `**✗** ${only}${failed[0].figures}`;
}

const columns = clients.map(resultsOf);
const scenarios = [...new Set(columns.flatMap((results) => [...results.keys()]))];
const row = (cells) => `| ${cells.join(' | ')} |`;
console.log(row(['Scenario', ...clients]));
console.log(row(['Scenario', ...clients].map(() => '---')).replaceAll(' ', ''));
for (const scenario of scenarios) console.log(row([`\`${scenario}\``, ...columns.map((results) => cell(results.get(scenario)))]));
