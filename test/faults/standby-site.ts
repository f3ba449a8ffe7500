/** A site that runs `millrace restore --follow`: a standby, and after its promotion a broker at the same ports. */
import { createWriteStream } from 'node:fs';
import type { StandbyStatus } from '../../broker/src/shell/downstream/standby/standby.ts';
import { freePorts } from '../../broker/src/shell/platform/free-ports.ts';
import { succeeds } from '../features/archive/program.ts';
import { type BrokerProcess, startStandbyProcess } from '../support/broker-process.ts';
import { until } from './fleet-row.ts';

export class StandbySite {
  readonly dataDir: string;
  readonly gateway: string;
  readonly management: string;
  readonly rest: string;
  readonly #flags: readonly string[];
  #process: BrokerProcess | undefined;

  private constructor(dataDir: string, flags: readonly string[], [port, management, rest]: readonly number[]) {
    this.dataDir = dataDir;
    this.gateway = `127.0.0.1:${port}`;
    this.management = `127.0.0.1:${management}`;
    this.rest = `127.0.0.1:${rest}`;
    this.#flags = ['--data-dir', dataDir, '--port', `${port}`, '--management-port', `${management}`, '--rest-port', `${rest}`, ...flags];
  }

  /** It has not started. Its log is beside its data folder. */
  static async at(dataDir: string, archive: string, flags: readonly string[] = []): Promise<StandbySite> {
    return new StandbySite(dataDir, ['--archive', archive, ...flags], await freePorts(3));
  }

  async start(): Promise<void> {
    this.#process = await startStandbyProcess(this.#flags);
    const [{ child }, log] = [this.#process, createWriteStream(`${this.dataDir}.log`, { flags: 'a' })];
    for (const output of [child.stdout, child.stderr]) output?.pipe(log, { end: false });
    child.once('close', () => log.end());
  }

  async kill(): Promise<void> {
    await this.#process?.kill();
  }

  /** Undefined while it is no standby. */
  async status(): Promise<StandbyStatus | undefined> {
    const answer = await fetch(`http://${this.management}/standby`)
      .then((response) => response.json())
      .catch(() => ({}));
    return (answer as { readonly standby?: StandbyStatus }).standby;
  }

  /** Resolves when it has all that happened before this call. */
  caughtUp(): Promise<void> {
    const sinceMs = performance.now();
    return until(async () => {
      const waitedMs = performance.now() - sinceMs;
      const status = await this.status();
      return status?.state === 'following' && status.lagMs < waitedMs ? undefined : `the standby says ${JSON.stringify(status)}`;
    });
  }

  promote(...flags: readonly string[]): Promise<string> {
    return succeeds('admin', 'promote', '--standby', this.management, ...flags);
  }
}
