/**
 * The command `millrace-conformance`: `list` prints the scenarios, `run` tests a client program.
 * Exit code 0: all passed; 1: some failed; 2: wrong arguments.
 */
import { parseArgs } from 'node:util';
import { runScenarios, type ScenarioResult } from './run-scenarios.ts';
import { scenarios } from './scenarios.ts';

const usage = `millrace-conformance list
millrace-conformance run --client 'COMMAND' [--scenario NAME]... [--parallel N] [--job-stream] [--json]

Starts a scripted gateway and COMMAND for each scenario. A NAME that ends with * stands for all that begin so. COMMAND finds in its environment
  MILLRACE_CONFORMANCE_ADDRESS, ZEEBE_ADDRESS   host:port of the gateway, without TLS
  MILLRACE_CONFORMANCE_SCENARIO                 the scenario's name
  MILLRACE_CONFORMANCE_TYPE, _MAX, _LEASE_MS, _POLL_MS
                                                the job type, jobs at once, lease, wait of a long poll
  MILLRACE_CONFORMANCE_IDLE_TYPES               further job types, separated by commas, to register first
  MILLRACE_CONFORMANCE_TIMEOUT_MS               longest time of a handler; usually empty
It works on jobs of that type until SIGTERM, then drains and exits. What a handler does stands in the job's variables:
  {"do":"complete"}  complete with {"done":true}          {"do":"sleep","ms":N}    wait, then complete
  {"do":"fail"}      fail with one retry less, a message  {"do":"echo","value":V}  complete with {"value":V}
  {"do":"error"}     raise the BPMN error REFUSED         {"do":"compute","ms":N}  keep the thread busy, then complete
  {"do":"bad-result"}, {"do":"bad-error"}   complete, or fail, with a text that is no valid Unicode
  {"do":"obey","fail":B}   print obeying, wait until told to stop, print told, then return {"done":false} or fail
  {"do":"checkpoint"}      without the variable page, save {"page":1} and fail; with it, complete with {"value":page}
  {"do":"plan","plan":[...]}  make the durable steps of the plan; see docs/conformance.md
  {"do":"crash"}     panic or exit          {"do":"future","ms":N,"fail":B}  return a future that completes or fails`;

// Whoever reads our output may stop reading, as `head` does: that is no error.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code === 'EPIPE') process.exit(0);
  throw error;
});

process.exitCode = await main(process.argv.slice(2));

async function main(argv: readonly string[]): Promise<number> {
  const given = read(argv);
  if (typeof given === 'string') return complain(given);
  const { positionals, values } = given;
  if (positionals[0] === 'list') {
    for (const { name, shows } of scenarios) say(`${name.padEnd(30)} ${shows}`);
    return 0;
  }
  const names = values.scenario ?? [];
  const unknown = names.find((name) => !scenarios.some((scenario) => matches(scenario.name, name)));
  if (positionals[0] !== 'run' || values.client === undefined) return complain('Expected a command: list, or run with --client');
  if (unknown !== undefined) return complain(`Expected the name of a scenario, but '${unknown}' is none`);
  const parallel = Number(values.parallel ?? 1);
  if (!Number.isInteger(parallel) || parallel < 1)
    return complain(`Expected --parallel to be a whole number from 1, but it was '${values.parallel}'`);
  const chosen = scenarios.filter(({ name }) => names.length === 0 || names.some((pattern) => matches(name, pattern)));
  const results = await runScenarios(chosen, {
    client: { command: values.client },
    parallel,
    jobStream: values['job-stream'] ?? false,
    onResult: (result) => (values.json ? say(JSON.stringify(result)) : print(result)),
  });
  const failed = results.filter(({ verdict }) => verdict === 'fail').length;
  if (!values.json) say(`\n${results.length} scenarios, ${failed} failed`);
  return failed === 0 ? 0 : 1;
}

function matches(name: string, pattern: string): boolean {
  return pattern.endsWith('*') ? name.startsWith(pattern.slice(0, -1)) : name === pattern;
}

function read(argv: readonly string[]) {
  try {
    return parseArgs({
      args: [...argv],
      allowPositionals: true,
      options: {
        client: { type: 'string' },
        scenario: { type: 'string', multiple: true },
        parallel: { type: 'string' },
        'job-stream': { type: 'boolean' },
        json: { type: 'boolean' },
      },
    });
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
}

function print({ verdict, name, figures, faults, output }: ScenarioResult): void {
  say(`${verdict.padEnd(10)} ${name.padEnd(30)} ${figures}`);
  for (const fault of faults) say(`${' '.repeat(11)}${fault}`);
  if (output.trim() !== '') say(output.trim().replace(/^/gm, `${' '.repeat(11)}| `));
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}

function complain(problem: string): number {
  process.stderr.write(`${problem}\n\n${usage}\n`);
  return 2;
}
