/** `npm run try -- proxy`: runs the conformance scenarios of our SDKs through a proxy with two clusters. See the README above. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { createClient } from '@millrace/client';
import { clusterOfKey } from '../../../broker/src/core/protocol/key.ts';
import { type RunOptions, runScenarios, type ScenarioResult, scenarios } from '../../../packages/conformance/src/index.ts';
import { commandOf, LANGUAGES } from '../languages/conformance-workers.ts';
import { startFleet } from '../runner/our-fleet.ts';
import { PROCESS_ID } from './real-jobs.ts';
import { type Relay, startRelay } from './relay.ts';

const CLUSTERS = 2;
/** These measure speed, or use up the processor. */
const ALONE = ['lease-ended-waiting', 'backlog', 'many-slots', 'slow-jobs-idle-nobody'];
const root = fileURLToPath(new URL('../../..', import.meta.url));

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    scenario: { type: 'string', multiple: true, default: scenarios.map(({ name }) => name) },
    mode: { type: 'string', multiple: true, default: ['zeebe', 'job-stream'] },
    parallel: { type: 'string', default: '4' },
  },
});
const languages = positionals.length > 0 ? positionals : LANGUAGES;
expectOneOf(values.mode, ['zeebe', 'job-stream']);
expectOneOf(
  values.scenario,
  scenarios.map(({ name }) => name),
);
if (!/^[1-9]\d*$/.test(values.parallel)) complain(`Expected --parallel to be a whole number from 1, but it is '${values.parallel}'`);
const commands = languages.map((language) => [language, commandOf(language, complain)] as const);

const fleet = await startFleet('system', CLUSTERS);
try {
  const client = createClient({ address: fleet.gatewayAddress, env: {} });
  const model = readFileSync(join(root, 'test/models/service-task.bpmn'), 'utf8');
  const content = model.replace('id="service-task"', `id="${PROCESS_ID}"`).replace('type="work"', 'type="=scenarioType"');
  await client.deploy([{ name: 'conformance.bpmn', content }]);
  await client.close();
  for (const [language, command] of commands)
    for (const mode of values.mode) if (!(await run(language, command, mode))) process.exitCode = 1;
} finally {
  await fleet.stop();
}

/** Resolves with whether all scenarios have passed. */
async function run(language: string, command: string, mode: string): Promise<boolean> {
  const relays: Relay[] = [];
  const options: RunOptions = {
    client: { command, directory: root },
    jobStream: mode === 'job-stream',
    async startGateway(script) {
      const relay = await startRelay(fleet.gatewayAddress, script);
      relays.push(relay);
      return relay;
    },
    onResult({ verdict, name, figures, faults, output }) {
      console.log([`${verdict.padEnd(10)} ${name.padEnd(30)} ${figures}`, ...faults, output].filter(Boolean).join('\n  '));
    },
  };
  const chosen = scenarios.filter(({ name }) => values.scenario.includes(name));
  const alone = chosen.filter(({ name }) => ALONE.includes(name));
  const others = chosen.filter((scenario) => !alone.includes(scenario));
  const results = [
    ...(await runScenarios(others, { ...options, parallel: Number(values.parallel) })),
    ...(await runScenarios(alone, options)),
  ];
  const count = (wanted: ScenarioResult['verdict']): number => results.filter(({ verdict }) => verdict === wanted).length;
  const clusters = relays.flatMap(({ jobs }) => [...jobs.numbers.keys()].map(clusterOfKey));
  const jobs = Array.from({ length: CLUSTERS }, (_, id) => `${clusters.filter((one) => one === id).length} of cluster ${id}`);
  const failures = new Set(relays.flatMap((relay) => relay.jobs.failures));
  for (const failure of failures) console.log(`a call for a job of a scenario has failed: ${failure}`);
  console.log(
    `${language}, ${mode}: ${count('pass')} passed, ${count('fail')} failed, ${count('not asked')} not asked; jobs: ${jobs.join(', ')}\n`,
  );
  return count('fail') === 0 && failures.size === 0;
}

function expectOneOf(given: readonly string[], known: readonly string[]): void {
  const unknown = given.find((name) => !known.includes(name));
  if (unknown !== undefined) complain(`Expected one of ${known.join(', ')}, but got '${unknown}'`);
}

function complain(problem: string): never {
  console.error(problem);
  process.exit(2);
}
