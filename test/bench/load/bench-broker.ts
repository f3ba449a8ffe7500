/** A broker with models for a benchmark, and what it has used between two moments. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DeployResourceRequest } from '@millrace/proto/gateway';
import { type BrokerProcess, startBrokerProcess } from '../../support/broker-process.ts';
import { type BareConnection, connectBare } from './bare-grpc.ts';
import { longestStopMs } from './loop-stops.ts';

/** What a broker has used. */
export interface Usage {
  readonly seconds: number;
  readonly cpuMicros: number;
  /**
   * Time that the broker's main thread waited for a processor, as a share of the time that it had one. Above
   * 0.1, other programs have changed the figures.
   */
  readonly waitedShare: number;
}

export class BenchBroker {
  readonly process: BrokerProcess;
  readonly connection: BareConnection;
  readonly folder: string;

  private constructor(broker: BrokerProcess, folder: string) {
    this.process = broker;
    this.connection = connectBare(broker.gateway);
    this.folder = folder;
  }

  /** Starts a broker without a read model. `nodeFlags` go to node itself, `flags` to the broker. */
  static async start(nodeFlags: readonly string[] = [], flags: readonly string[] = []): Promise<BenchBroker> {
    const folder = mkdtempSync(join(tmpdir(), 'millrace-bench-'));
    return new BenchBroker(await startBrokerProcess(folder, ['--read-model', 'off', ...flags], nodeFlags), folder);
  }

  /** Deploys a model of test/models. */
  deployModel(name: string): Promise<void> {
    return this.deploy(name, readFileSync(new URL(`../../models/${name}`, import.meta.url)));
  }

  async deploy(name: string, content: Buffer): Promise<void> {
    const request = DeployResourceRequest.encode(DeployResourceRequest.fromPartial({ resources: [{ name, content }] })).finish();
    const code = await new Promise((resolve) => this.connection.unary('/gateway_protocol.Gateway/DeployResource', request, resolve));
    if (code !== 0) throw new Error(`Expected to deploy ${name}, but the gateway answered ${String(code)}`);
  }

  /** Begins a measurement. The result returns what was used since then. */
  measure(): () => Usage {
    const startMs = performance.now();
    const cpuMicros = this.process.cpuMicros();
    const before = this.#schedule();
    return () => {
      const after = this.#schedule();
      return {
        seconds: (performance.now() - startMs) / 1000,
        cpuMicros: this.process.cpuMicros() - cpuMicros,
        waitedShare: (after.waited - before.waited) / (after.ran - before.ran),
      };
    };
  }

  /** The longest stop of the event loop since the last call, in milliseconds. Needs `loop-stops.mjs`. */
  longestStopMs(): Promise<number> {
    return longestStopMs(this.process);
  }

  async stop(): Promise<void> {
    this.connection.close();
    await this.process.stop();
    rmSync(this.folder, { recursive: true, force: true });
  }

  #schedule(): { readonly ran: number; readonly waited: number } {
    const [ran = 0, waited = 0] = readFileSync(`/proc/${this.process.child.pid}/schedstat`, 'utf8').split(' ').map(Number);
    return { ran, waited };
  }
}

/** Prints the figures of one part of a benchmark as a line of JSON. */
export function printFigures(figures: Readonly<Record<string, unknown>>): void {
  console.log(JSON.stringify(figures, (_, value: unknown) => (typeof value === 'number' ? Number(value.toPrecision(4)) : value)));
}
