/**
 * The examples of `npm start`. It runs a broker, places orders in a web shop, diagnoses server
 * faults, and stays up for the user's own clients.
 */
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { createClient } from '@millrace/client';
import { deployDiagnosis, showDiagnosis, startDiagnosis } from './fault-diagnosis/diagnose.mjs';
import { deployOrders, showOrders, startCharge } from './orders/orders.mjs';

/**
 * Starts `millrace broker` with the caller's flags; resolves with its addresses once it is ready,
 * or exits as it did.
 */
function startBroker(flags) {
  const program = fileURLToPath(new URL('../broker/bin/millrace.js', import.meta.url));
  const child = spawn(process.execPath, [program, 'broker', ...flags], { stdio: ['ignore', 'pipe', 'inherit'] });
  child.on('exit', (code) => process.exit(code ?? 1));
  broker.stop = (signal) => child.kill(signal);
  // After an error in the examples, the broker must not stay behind.
  process.on('exit', () => child.kill());
  return new Promise((resolve) => {
    createInterface(child.stdout).on('line', (line) => {
      console.log(line);
      if (!/millrace broker ready/.test(line)) return;
      const addressOf = (name) => line.match(new RegExp(`"?${name}"?: ?"([^"]+)"`))?.[1];
      resolve({ gateway: addressOf('gateway'), rest: addressOf('rest'), management: addressOf('management') });
    });
  });
}

/** The address of the page for people, if this broker has one. */
async function pageOf(rest) {
  const address = `http://${rest}`;
  const { ok } = await fetch(address);
  return ok ? address : undefined;
}

const broker = { stop: () => {} };
Object.assign(broker, await startBroker(process.argv.slice(2)));
const client = createClient({ address: broker.gateway });
await deployOrders(client);
await deployDiagnosis(client);
const workers = [startCharge(broker.gateway), ...startDiagnosis(broker.gateway)];
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => void stop(signal));

/** Workers first, so that none of them finds its broker gone. */
async function stop(signal) {
  await Promise.all(workers.map((running) => running.drain({ deadline: '2s' })));
  await client.close();
  broker.stop(signal);
}

console.log('\nFault diagnosis: one process instance a server log\n');
await showDiagnosis(client, broker.management);
console.log('\nA web shop\n');
await showOrders(client, await pageOf(broker.rest));
console.log(`\nThe broker stays up at ${broker.gateway} for your own clients; Ctrl-C ends it.`);
console.log('Next: "npx --no-install millrace instances" lists what runs, and docs/guide/first-process.md shows your first own process.');
