/** Starts brokers on this machine for a measurement, each as a process of its own, and removes them. */
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { freePorts } from '../../shell/platform/free-ports.ts';
import { EXIT } from '../exit.ts';

const PROGRAM = fileURLToPath(new URL('../../main.js', import.meta.url));
/** Longest wait until all brokers are ready, in milliseconds. */
const READY_MS_MAX = 60_000;
const HOST = '127.0.0.1';
/** On these signals, the brokers are ended and their data is removed before the command exits. */
const SIGNALS = ['SIGINT', 'SIGTERM'] as const;

/** Where a broker can be reached, host:port. */
interface Addresses {
  readonly gateway: string;
  readonly management: string;
}

export class MeasuredBrokers {
  /** Ends the brokers and removes their data. */
  readonly stop: () => Promise<void>;
  readonly #addresses: readonly Addresses[];

  private constructor(stop: () => Promise<void>, addresses: readonly Addresses[]) {
    this.stop = stop;
    this.#addresses = addresses;
  }

  /**
   * Starts so many brokers, each with a copy of every partition, in a new folder below `parent`. There is a
   * partition for each broker.
   */
  static async start(count: number, parent: string): Promise<MeasuredBrokers> {
    const folder = mkdtempSync(join(parent, 'millrace-capacity-'));
    const ports = await freePorts(count);
    const children = ports.map((port, node) => startBroker(join(folder, String(node)), port, node, ports));
    const interrupt = (): void => void end(children, folder).then(() => process.exit(EXIT.failure));
    const stop = async (): Promise<void> => {
      for (const signal of SIGNALS) process.off(signal, interrupt);
      await end(children, folder);
    };
    for (const signal of SIGNALS) process.once(signal, interrupt);
    try {
      return new MeasuredBrokers(stop, await Promise.all(children.map(ready)));
    } catch (error) {
      await stop();
      throw error;
    }
  }

  /** The gateways, host:port. */
  get gateways(): readonly string[] {
    return this.#addresses.map(({ gateway }) => gateway);
  }

  /** Processor time of all brokers so far, in microseconds. */
  async cpuMicros(): Promise<number> {
    const seconds = await Promise.all(
      this.#addresses.map(async ({ management }) => {
        const text = await (await fetch(`http://${management}/metrics`)).text();
        return Number(/^process_cpu_seconds_total (\S+)/m.exec(text)?.[1]);
      }),
    );
    return seconds.reduce((sum, one) => sum + one, 0) * 1_000_000;
  }
}

function startBroker(dataDir: string, port: number, node: number, ports: readonly number[]): ChildProcess {
  const flags = {
    ...{ 'data-dir': dataDir, port: 0, 'management-port': 0, 'internal-port': port, 'log-level': 'info' },
    ...{ 'node-id': node, 'cluster-size': ports.length, partitions: ports.length, 'replication-factor': ports.length },
    ...{ 'contact-points': ports.map((one) => `${HOST}:${one}`).join(','), 'advertise-host': HOST },
  };
  const texts = Object.entries(flags).flatMap(([name, value]) => [`--${name}`, String(value)]);
  return spawn(process.execPath, [PROGRAM, 'broker', ...texts], { stdio: ['ignore', 'pipe', 'inherit'] });
}

/** Resolves with the addresses of a broker. Rejects if it ends, or is not ready in time. */
function ready(child: ChildProcess): Promise<Addresses> {
  return new Promise((resolve, reject) => {
    let output = '';
    const fail = (): void => reject(new Error(`a broker for the measurement did not start: ${output.trimEnd()}`));
    const timer = setTimeout(fail, READY_MS_MAX);
    child.once('close', fail);
    child.stdout?.setEncoding('utf8').on('data', function read(text: string) {
      output += text;
      const line = output.split('\n').find((one) => one.includes('millrace broker ready') && one.endsWith('}'));
      if (line === undefined) return;
      clearTimeout(timer);
      child.off('close', fail);
      // The pipe has to be read, or the broker would wait.
      child.stdout?.off('data', read).resume();
      resolve(JSON.parse(line) as Addresses);
    });
  });
}

async function end(children: readonly ChildProcess[], folder: string): Promise<void> {
  const running = children.filter(({ exitCode, signalCode }) => exitCode === null && signalCode === null);
  // SIGKILL is enough, because their data is deleted.
  await Promise.all(running.map((child) => new Promise((resolve) => child.once('close', resolve).kill('SIGKILL'))));
  rmSync(folder, { recursive: true, force: true });
}
