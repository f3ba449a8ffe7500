/**
 * Runs the process of examples/five-languages. Each of its steps is served by a program in another
 * language: `npm run try -- languages`. TypeScript serves the steps whose tool chain is not installed.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createClient } from '@millrace/client';
import { startBrokerProcess } from '../../support/broker-process.ts';
import { buildOfStep, typescript } from './services.ts';

/** Orders, of which each fourth has a card that is refused. */
const ORDERS = 40;
/** Longest time for one order, the start of the slowest service included. */
const ORDER_TIMEOUT = '60s';
/** Longest time for a service to end after SIGTERM. Milliseconds. */
const END_MS_MAX = 15_000;

const services = Object.entries(buildOfStep).map(([step, build]) => {
  const service = build() ?? typescript();
  if (service === undefined) throw new Error('Expected Node to be installed');
  console.log(`${step.padEnd(14)} ${service.language}`);
  return { step, ...service };
});

const folder = mkdtempSync(join(tmpdir(), 'millrace-languages-'));
const broker = await startBrokerProcess(folder);
const running = services.map(({ step, language, command: [program = '', ...flags] }) => {
  const child = spawn(program, [...flags, step], { env: { ...process.env, MILLRACE_ADDRESS: broker.gateway }, stdio: 'inherit' });
  return { language, child };
});

/** Returns what the service did wrong at its end, or undefined. */
async function end(language: string, child: ChildProcess): Promise<string | undefined> {
  const timer = setTimeout(() => child.kill('SIGKILL'), END_MS_MAX);
  const ended = child.exitCode === null ? once(child, 'exit') : Promise.resolve([child.exitCode]);
  child.kill('SIGTERM');
  const [code] = await ended;
  clearTimeout(timer);
  return code === 0 ? undefined : `Expected the service in ${language} to end with 0, but got ${code}`;
}

async function order(index: number): Promise<string | undefined> {
  const isRefused = index % 4 === 3;
  const variables = { items: index + 1, total: isRefused ? 2000 : 12, email: `customer-${index}@example.com` };
  const result = await client.createInstance({ processId: 'order-service', variables, awaitResult: true, requestTimeout: ORDER_TIMEOUT });
  const expected = isRefused
    ? { ...variables, reserved: 0 }
    : {
        ...variables,
        reserved: index + 1,
        charged: 12,
        parcels: Math.ceil((index + 1) / 10),
        mail: `To ${variables.email}: your order is on its way`,
      };
  const isEqual = Object.entries(expected).every(([name, value]) => result.variables[name] === value);
  return isEqual
    ? undefined
    : `Expected order ${index} to end with ${JSON.stringify(expected)}, but got ${JSON.stringify(result.variables)}`;
}

const client = createClient({ address: broker.gateway });
const faults: string[] = [];
try {
  const model = readFileSync(new URL('../../../examples/five-languages/order.bpmn', import.meta.url));
  await client.deploy({ name: 'order.bpmn', content: model });
  const results = await Promise.all(Array.from({ length: ORDERS }, (_, index) => order(index)));
  faults.push(...results.filter((fault) => fault !== undefined));
} finally {
  const ends = await Promise.all(running.map(({ language, child }) => end(language, child)));
  faults.push(...ends.filter((fault) => fault !== undefined));
  await client.close();
  await broker.stop();
  rmSync(folder, { recursive: true, force: true });
}
for (const fault of faults) console.error(fault);
const languages = new Set(services.map(({ language }) => language));
console.log(`${ORDERS} orders, served by ${languages.size} languages: ${faults.length} faults`);
process.exitCode = faults.length === 0 ? 0 : 1;
