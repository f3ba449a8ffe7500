/** The relays of TypeScript and Python behind one interface. */
import { spawn, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { createClient } from '@millrace/client';
import { type Queryable, relayOutbox } from '@millrace/outbox';
import { root } from '../../../tools/support/run.mjs';
import { runWithTools } from '../../conformance/languages/tool-chain.ts';
import { stopProgram } from '../exporters/target.ts';

/** `once`: one batch. `die`: the same, but the relay ends before it notes the answers. `start`: one more relay that runs until `stop`. */
type Order = 'once' | 'die' | 'start' | 'stop';

export interface Relays {
  /** `address`: of the broker. */
  order(order: Order, address: string, leaseSeconds?: number): Promise<void>;
  close(): Promise<void>;
}

const LEASE_SECONDS = 60;

export const hasPython = process.env['CI'] === 'true' || spawnSync('python3', ['--version']).status === 0;

export async function typescriptRelays(pool: Queryable): Promise<Relays> {
  const running: (() => Promise<void>)[] = [];
  const dying: Queryable = {
    query: (text, values) => (text.includes('DELETE') ? Promise.reject(new Error('gone')) : pool.query(text, values)),
  };
  const close = async (): Promise<void> => void (await Promise.all(running.splice(0).map((stop) => stop())));
  return {
    close,
    async order(order, address, leaseSeconds = LEASE_SECONDS) {
      if (order === 'stop') return close();
      const client = createClient({ address });
      const settings = { client, lease: leaseSeconds * 1_000, pollInterval: 20, onError: () => undefined };
      const relay = relayOutbox({ pool: order === 'die' ? dying : pool, ...settings });
      // A relay finishes the batch that it has begun.
      const stop = () => relay.stop().then(() => client.close());
      if (order === 'start') running.push(stop);
      else await stop();
    },
  };
}

/** It uses the environment of `npm test -- clients`, and installs it if it is missing. */
export async function pythonRelays(_pool: Queryable, url: string): Promise<Relays> {
  const { code, output } = await runWithTools('python', root, 'echo "$venv/bin/python"');
  if (code !== 0) throw new Error(output);
  const child = spawn(output.trim().split('\n').at(-1) ?? '', [join(import.meta.dirname, 'relay.py'), url], {
    env: { ...process.env, PYTHONPATH: join(root, 'clients/python/src') },
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const answers = createInterface(child.stdout)[Symbol.asyncIterator]();
  return {
    close: () => stopProgram(child),
    async order(order, address, leaseSeconds = LEASE_SECONDS) {
      child.stdin.write(`${JSON.stringify([order, address, leaseSeconds])}\n`);
      if ((await answers.next()).done === true) throw new Error("Python's relay has ended");
    },
  };
}
