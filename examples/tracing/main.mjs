/** One trace from an enqueue through steps, a retry and a called job. docs/guide/tracing.md explains it. */
import { commandTracing, createClient } from '@millrace/client';
import { tracing, worker } from '@millrace/worker';
import * as api from '@opentelemetry/api';
import { provider } from './telemetry.mjs';

let charges = 0;
const client = createClient({ interceptors: [commandTracing({ api })] });
const running = worker({ use: [tracing({ api })] })
  .task('onboard', async (job, ctx) => {
    await ctx.step('create', () => ({ account: 7 }));
    await ctx.step('charge', () => {
      if (++charges === 1) throw new Error('The bank is busy');
    });
    return ctx.call('welcome', { job: 'send-mail' }, { to: job.variables.user });
  })
  .task('send-mail', (job) => {
    if (job.attempt === 1) throw new Error('The mail server is busy');
    return { id: `mail-to-${job.variables.to}` };
  })
  .run();

const run = await api.trace.getTracer('shop').startActiveSpan('sign up', async (span) => {
  return client.enqueue('onboard', { user: 'ada' }).finally(() => span.end());
});
console.log(await client.result(run.key));

await running.drain();
await client.close();
await provider.shutdown();
