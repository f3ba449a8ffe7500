/** How the client program for @millrace/worker follows a plan of durable steps. */
import { existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { BpmnError, StepFailed } from '@millrace/worker';

function failAtFirst(job) {
  if (job.retries === 3) throw new Error('asked to');
}

async function runStep({ name, gate, fail }, job, { id, signal }) {
  process.stdout.write(`${name}\n`);
  if (gate) while (!existsSync(gate)) await sleep(10, undefined, { signal });
  if (fail) failAtFirst(job);
  return id;
}

function act(action, job, ctx) {
  const { op, name, ms, attempts = 1, branches } = action;
  if (op === 'step') return ctx.step(name, (step) => runStep(action, job, step), { attempts });
  if (op === 'sleep') return ctx.sleep(name, ms);
  if (op === 'wait') return ctx.waitFor(name, { correlationKey: 'key', timeout: ms });
  if (op === 'call') return ctx.call(name, { job: 'other' }, { n: 1 });
  if (op === 'all') return Promise.all(branches.map((branch) => follow(branch, job, ctx)));
  if (op === 'race') return Promise.race(branches.map((branch, index) => follow(branch, job, ctx).then(() => index)));
  if (op === 'attempt') return job.attempt;
  if (op === 'log') return ctx.log.info(name);
  if (op === 'report') return ctx.report({ done: 1, of: 2, message: name });
  return failAtFirst(job);
}

/** Resolves with the value of each action. */
export async function follow(plan, job, ctx) {
  const values = [];
  for (const action of plan) {
    try {
      values.push((await act(action, job, ctx)) ?? null);
    } catch (error) {
      if (!action.caught || !(StepFailed.is(error) || BpmnError.is(error))) throw error;
      values.push(BpmnError.is(error) ? error.code : error.message);
    }
  }
  return values;
}
