/**
 * A worker as an RxJS pipeline: it books payments, one at a time for each account. With a broker running:
 * `node examples/rx-pipeline/pipeline.mjs`.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { createClient } from '@millrace/client';
import { drainOnSignal, outcome, retry } from '@millrace/worker';
import { filterJobs, fromStream, groupByKey } from '@millrace/worker/rx';
import { scan } from 'rxjs';

export const model = fileURLToPath(new URL('payment.bpmn', import.meta.url));

/**
 * Emits how many payments have been handled.
 *
 * @param {import('@millrace/client').Client} client
 * @param {Map<string, number>} balances
 */
export function bookPayments(client, balances) {
  // At most 16 payments are in this process; the others wait in the broker.
  return fromStream({ id: 'main', client }, 'book-payment', { max: 16, timeout: '20s', use: [retry()] }).pipe(
    filterJobs((job) => job.variables['amount'] !== 0, outcome.complete({ skipped: true })),
    groupByKey(
      (job) => String(job.variables['account']),
      async ({ variables }, ctx) => {
        const account = String(variables['account']);
        const balance = (balances.get(account) ?? 0) + Number(variables['amount']);
        // Stands for a slow ledger. Two payments of one account at once would lose one of them here.
        await sleep(10, undefined, { signal: ctx.signal });
        balances.set(account, balance);
        return { balance };
      },
    ),
    scan((count) => count + 1, 0),
  );
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const client = createClient();
  const balances = new Map();
  await client.deploy(model);
  bookPayments(client, balances).subscribe((count) => console.log(`${count} booked`, balances));
  drainOnSignal();
  for (const amount of [10, 0, 20, 30]) await client.createInstance({ processId: 'payment', variables: { account: 'ada', amount } });
}
