/** Orders of a web shop: one is paid, one is refused, and one waits for a person. */
import { fileURLToPath } from 'node:url';
import { BpmnError, worker } from '@millrace/worker';

/** Deploys the process. */
export async function deployOrders(client) {
  await client.deploy(fileURLToPath(new URL('orders.bpmn', import.meta.url)));
}

/** Starts the worker that charges cards. */
export function startCharge(address) {
  return worker({ address, max: 8 })
    .task('charge-shop-order', async (job) => {
      if (job.variables.card === 'expired') throw new BpmnError('CARD_REFUSED', 'the card has expired');
      return { charged: job.variables.total };
    })
    .run();
}

/**
 * Places three orders and prints what became of them. `page` is the address where a person approves
 * the third one; undefined if there is no page.
 */
export async function showOrders(client, page) {
  const place = (number, variables) => ({ processId: 'shop-order', businessId: `order-${number}`, variables });
  const first = await client.createInstance({ ...place(1, { total: 12, card: 'valid' }), awaitResult: true });
  console.log(`Order 1 is ${first.variables.charged === 12 ? 'paid' : 'not paid'}.`);
  const second = await client.createInstance({ ...place(2, { total: 80, card: 'expired' }), awaitResult: true });
  console.log(`Order 2 is ${second.variables.charged === undefined ? 'refused: the card has expired' : 'paid'}.`);
  await client.createInstance(place(3, { total: 2400, card: 'valid' })).catch((error) => {
    // It waits since an earlier start: the broker has kept it.
    if (error.code !== 'ALREADY_EXISTS') throw error;
  });
  console.log(
    `Order 3 waits for you: ${page === undefined ? 'run "npx --no-install millrace show order-3" in a second terminal' : `open ${page}`}`,
  );
}
