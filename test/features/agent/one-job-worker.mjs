/**
 * The workers of the agent example for one job, after which the test kills this process. It gets `{ address, reports }` from its
 * parent, and says which job it has done. The broker never learns of that if `reports.agent` or `reports.tool` is false for its kind.
 */
import { once } from 'node:events';
import { silentLogger } from '@millrace/worker';
import { startDiagnosis } from '../../../examples/ai-agent/diagnosis.mjs';
import { script } from '../../../examples/ai-agent/script.mjs';

const [{ address, reports }] = await once(process, 'message');
process.on('disconnect', () => process.exit(1));
const never = new Promise(() => {});
let done;

/** @type {import('@millrace/worker').Interceptor} */
const oneJob = async (job, ctx, next) => {
  if (done !== undefined) return await never;
  done = { type: job.type, key: job.key };
  const outcome = await next(ctx);
  if (job.type === 'diagnose' ? reports.agent : reports.tool) return outcome;
  process.send(done);
  return await never;
};

// A parallel job can lose the race in five workers in a row, and would then count as one that crashes them.
startDiagnosis(script, { address, log: silentLogger, use: [oneJob], maxLostLeases: 0 }).outcomes$.subscribe(() => process.send(done));
