/** `millrace enqueue`, `millrace send` and `millrace result`. */

import type { Duration, EnqueueOptions } from '@millrace/client';
import { stringifyJson } from '@millrace/client/internal';
import { jsonObject, keyOf, positiveNumber, wholeNumber } from './arguments.ts';
import type { ClientCommand, CommandCall } from './client-command.ts';
import { print, printResult } from './output.ts';
import { listOf, RUN_FLAGS, runOptionsOf } from './run-flags.ts';
import { refOf } from './runs-command.ts';

const TIMEOUT = ['--timeout <duration>', 'how long to wait for the result; default 1m'] as const;

async function enqueue(call: CommandCall): Promise<boolean> {
  const { client, positional, options, json } = call;
  // The client checks durations.
  const duration = (name: string): Duration | undefined => options.text(name) as Duration | undefined;
  const run = await client.enqueue(positional[0] ?? '', jsonObject(options.text('variables'), '--variables'), {
    id: options.text('id'),
    keepId: duration('keepId'),
    delay: duration('delay'),
    debounce: duration('debounce'),
    priority: wholeNumber(options.text('priority'), '--priority'),
    attempts: positiveNumber(options.text('attempts'), '--attempts'),
    backoff: { from: duration('backoffFrom'), to: duration('backoffTo') },
    ...runOptionsOf(options),
    ifExists: options.text('ifExists') as EnqueueOptions['ifExists'],
    at: options.text('at'),
    tags: listOf(options, 'tags'),
    sequence: options.text('sequence'),
    maxDebounce: duration('maxDebounce'),
  });
  if (options.isSet('result')) return await printOutcome(call, run.key);
  printResult({ key: run.key, repeated: run.repeated }, json);
  return true;
}

async function send(call: CommandCall): Promise<boolean> {
  const { client, positional, options, json } = call;
  const input = options.text('orEnqueue');
  const orEnqueue = input === undefined ? undefined : { ...jsonObject(input, '--or-enqueue') };
  printResult(await client.runs.send(refOf(call), positional[0] ?? '', jsonObject(options.text('data'), '--data'), { orEnqueue }), json);
  return true;
}

/** Prints the result as JSON even without `--json`, so that its values keep their types. A missing result is printed as `{}`. */
async function printOutcome({ client, options }: CommandCall, key: string): Promise<boolean> {
  print(stringifyJson(await client.result(key, { timeout: options.text('timeout') as Duration | undefined })) ?? '{}');
  return true;
}

export const enqueueCommands: readonly ClientCommand[] = [
  {
    name: 'enqueue',
    description: 'enqueue a job, which needs no deployment',
    arguments: '<type>',
    options: [
      ['--variables <json>', 'the input: a JSON object, or @FILE with one'],
      ['--id <id>', 'a second call with this id gets the first run'],
      ['--keep-id <duration>', 'how long the id stays taken after the end; default 24h'],
      ['--delay <duration>', 'time until workers get the job'],
      ['--debounce <duration>', 'with --id: the last call within this time wins'],
      ['--max-debounce <duration>', 'with --debounce: longest wait after the first call'],
      ['--if-exists <rule>', 'when a run has the id: keep (default), replace, fail or after'],
      ['--at <time>', 'when workers get the job, such as 2030-03-01T08:00:00Z'],
      ['--tags <list>', 'tags by which `millrace runs` finds it, with commas between them'],
      ['--sequence <name>', 'runs with one name run one at a time, in order'],
      ['--priority <n>', 'jobs with a higher number come first; default 0'],
      ['--attempts <n>', 'how often the job is tried; default 20'],
      ['--backoff-from <duration>', 'wait after the first failure; default 1s'],
      ['--backoff-to <duration>', 'longest wait after a failure; default 1h'],
      ...RUN_FLAGS,
      ['--result', 'wait for the end, and print the result'],
      TIMEOUT,
    ],
    run: enqueue,
  },
  {
    name: 'send',
    description: 'add a message to the mailbox of a run',
    arguments: '<name> [key]',
    options: [
      ['--job <type>', 'with --id: the job type of the run, in place of a key'],
      ['--id <id>', 'with --job: the id of the run'],
      ['--sequence <name>', 'with --id: the sequence of that run'],
      ['--data <json>', 'a JSON object, or @FILE with one'],
      ['--or-enqueue <json>', 'with --id: start the run with this input if none is open'],
    ],
    run: send,
  },
  {
    name: 'result',
    description: 'wait for the end of a job or another instance, and print its result as JSON',
    arguments: '<key>',
    options: [TIMEOUT],
    run: (call) => printOutcome(call, keyOf(call.positional[0] ?? '')),
  },
];
