/** The agent that diagnoses a server's fault, and its tools, which are ordinary job handlers. */
import { readdir, readFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { agent } from '@millrace/agent';
import { worker } from '@millrace/worker';

/** The process, and the form on which a person approves an order. */
export const resources = ['diagnosis.bpmn', 'approve-part.form'].map((name) => fileURLToPath(new URL(name, import.meta.url)));

const logs = new URL('../fault-diagnosis/logs/', import.meta.url);
/** Lines of a log that the model gets: every line costs tokens in each later call. */
const LINES_MAX = 4;

const parts = [
  { kind: 'disk', part: 'HD-4000', euros: 140 },
  { kind: 'memory', part: 'RAM-32', euros: 95 },
  { kind: 'network card', part: 'NIC-25', euros: 210 },
];

const answerSchema = {
  type: 'object',
  properties: { cause: { type: 'string', maxLength: 200 }, ordered: { type: 'boolean' } },
  required: ['cause', 'ordered'],
  additionalProperties: false,
};

/**
 * Starts the agent and its tools.
 * @param {import('ai').LanguageModel} model
 * @param {import('@millrace/worker').WorkerOptions} options
 */
export function startDiagnosis(model, options) {
  const diagnose = agent({
    model,
    instructions: 'You diagnose faults of servers. Read the log first. Order a spare part only if hardware has failed.',
    prompt: ({ variables }) => `Server ${variables.server} raised an alarm.`,
    limits: { modelCalls: 8, tokens: 20_000 },
    answerSchema,
  });
  return worker(options)
    .task('diagnose', diagnose)
    .task('read-log', async ({ variables }) => ({ toolCallResult: await readLog(variables.host) }))
    .task('find-part', ({ variables }) => ({ toolCallResult: parts.find(({ kind }) => kind === variables.kind) }))
    .task('place-order', ({ id, variables: { part, quantity } }) => ({ toolCallResult: placeOrder(id, part, quantity) }))
    .run();
}

/** @param {string} server comes from the model, so it is compared with the names of the files and never becomes a path */
async function readLog(server) {
  const name = (await readdir(logs)).find((file) => file.startsWith(`${server}-`));
  if (name === undefined) return `There is no server ${server}.`;
  const lines = (await readFile(new URL(name, logs), 'utf8')).split('\n');
  const alarming = lines.filter((line) => /error|fail|warn|unreadable|down|panic/i.test(line));
  return alarming.slice(-LINES_MAX).join('\n');
}

/**
 * @param {string | undefined} jobId is the same when a job is retried or moved, so a real supplier would get it as the idempotency key
 * @param {string} part
 * @param {number} quantity
 */
function placeOrder(jobId, part, quantity) {
  if (!parts.some((one) => one.part === part)) return `There is no part ${part}.`;
  console.error(`order ${jobId}: ${quantity} × ${part}`);
  return { ordered: part, quantity };
}
