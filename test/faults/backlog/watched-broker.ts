/** A broker with the heap of a small container, and what it uses in each phase of a load. Linux only. */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, createClient } from '@millrace/client';
import { type BrokerProcess, startServer } from '../../support/broker-process.ts';

const MIB = 1024 * 1024;
const POLL_MS = 250;
/** A search costs the broker time, so the pause grows to this share of the wait. */
const POLL_SHARE = 1 / 20;
const PROGRESS_MS = 60_000;
/** A start or a count that stands still for so long has failed, in milliseconds. The history can be minutes behind. */
const STALL_MS_MAX = 300_000;

export interface PhaseCost {
  readonly seconds: number;
  readonly cpuSeconds: number;
}

export class WatchedBroker {
  readonly process: BrokerProcess;
  readonly client: Client;
  /** How far the present phase is. A long one prints it. */
  progress = '';

  private constructor(process: BrokerProcess) {
    this.process = process;
    this.client = createClient({ address: process.gateway, restAddress: `http://${process.rest}`, env: {} });
  }

  /** In a container, Node takes half of the memory for its heap. The second flag is that of the Docker image. */
  static async start(folder: string, memoryMib: number): Promise<WatchedBroker> {
    const heap = [`--max-old-space-size=${Math.floor(memoryMib / 2)}`, '--max-semi-space-size=64'];
    return new WatchedBroker(await startServer(['broker', '--data-dir', folder, '--rest-port', '0'], heap, undefined, STALL_MS_MAX));
  }

  /** The most that the whole process has had in memory, as the kernel has counted it. */
  get peakMib(): number {
    return Math.ceil(Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${this.process.child.pid}/status`, 'utf8'))?.[1]) / 1024);
  }

  /** Runs a phase, and prints a line about it. */
  async phase(name: string, run: () => Promise<unknown>): Promise<PhaseCost> {
    const [startMs, startMicros] = [performance.now(), this.process.cpuMicros()];
    const timer = setInterval(() => console.log(`${name}: ${this.progress}; the peak is ${this.peakMib} MiB`), PROGRESS_MS);
    await run().finally(() => clearInterval(timer));
    const cost = { seconds: Math.round(performance.now() - startMs) / 1e3, cpuSeconds: (this.process.cpuMicros() - startMicros) / 1e6 };
    const metrics = await (await fetch(`http://${this.process.management}/metrics`)).text();
    const stateMib = Math.round(Number(/^millrace_partition_memory_bytes\S* (\S+)/m.exec(metrics)?.[1]) / MIB);
    const residentMib = Math.round(this.process.residentBytes() / MIB);
    console.log(JSON.stringify({ phase: name, ...cost, stateMib, residentMib, peakMib: this.peakMib }));
    return cost;
  }

  /** Waits until a count is as wanted. Rejects if it stands still, or the broker ends. */
  async reach(what: string, wanted: number, count: () => number | Promise<number>): Promise<void> {
    let [last, changedMs] = [-1, performance.now()];
    for (let now = await count(); now !== wanted; now = await count()) {
      if (now !== last) [last, changedMs] = [now, performance.now()];
      this.progress = `${now} of ${wanted} ${what}`;
      const end = this.process.child.exitCode ?? this.process.child.signalCode;
      if (end !== null) throw new Error(`Expected ${wanted} ${what}, but the broker ended with ${end} at ${now}`);
      if (performance.now() - changedMs > STALL_MS_MAX) throw new Error(`Expected ${wanted} ${what}, but they stay at ${now}`);
      await sleep(Math.max(POLL_MS, POLL_SHARE * (performance.now() - changedMs)));
    }
  }

  async kill(): Promise<void> {
    await this.process.kill();
    await this.client.close();
  }
}
