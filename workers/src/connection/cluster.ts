/** One cluster of a worker: its gateway, its health and its job stream. */

import type { Timing } from '../time/timing.ts';
import { CancelWatch } from './cancel-watch.ts';
import { ClusterHealth } from './cluster-health.ts';
import type { CallLimits, JobCommand, JobGateway, RawJob } from './gateway.ts';
import { JobStreamChannel } from './job-stream-channel.ts';
import type { Waiter } from './result-wait.ts';

/** `active` and `draining` clusters are asked for jobs; a `standby` only while no other is up. */
export type ClusterRole = 'active' | 'draining' | 'standby';

/** A cluster as the worker uses it. */
export class Cluster {
  readonly id: string;
  /** Part of the demand relative to other clusters. */
  readonly weight: number;
  readonly role: ClusterRole;
  readonly gateway: JobGateway;
  readonly health: ClusterHealth;
  readonly jobStream: JobStreamChannel;
  /** A job session: the job stream's protocol over long polls or a server stream, for networks without bidirectional streams. */
  readonly session: JobStreamChannel;
  readonly cancelWatch: CancelWatch;
  readonly #holds = new Set<Promise<void>>();

  constructor(id: string, gateway: JobGateway, timing: Timing, sessionWaitMs: number, weight = 1, role: ClusterRole = 'active') {
    this.id = id;
    this.weight = weight;
    this.role = role;
    this.gateway = gateway;
    this.health = new ClusterHealth(timing);
    this.jobStream = new JobStreamChannel(gateway, this.health, timing);
    this.session = new JobStreamChannel(gateway, this.health, timing, sessionWaitMs);
    this.cancelWatch = new CancelWatch(gateway, timing);
  }

  /** The channel for commands. */
  get channel(): JobStreamChannel {
    return this.session.state === 'open' && this.jobStream.state !== 'open' ? this.session : this.jobStream;
  }

  /**
   * Sends a command for a job: over the job stream while that is open, as a call of its own
   * otherwise.
   */
  sendCommand(jobKey: RawJob['key'], command: JobCommand, limits: CallLimits, waiter: Waiter): void {
    if (this.#holds.size > 0 && (command.kind === 'giveBack' || command.kind === 'fail'))
      void Promise.all(this.#holds).then(() => this.#send(jobKey, command, limits, waiter));
    else this.#send(jobKey, command, limits, waiter);
  }

  /**
   * Delays commands that would make a job available again, until the returned function is called. This keeps the broker from sending such a
   * job to a poll or stream that is being cancelled.
   */
  holdReturns(): () => void {
    const { promise: hold, resolve: release } = Promise.withResolvers<void>();
    this.#holds.add(hold);
    return () => {
      this.#holds.delete(hold);
      release();
    };
  }

  #send(jobKey: RawJob['key'], command: JobCommand, limits: CallLimits, waiter: Waiter): void {
    try {
      if (this.channel.takesCommands) return this.channel.sendCommand(jobKey, command, limits, waiter);
      // A gateway of the program's own may throw, or return no promise.
      Promise.resolve(this.gateway.sendCommand(jobKey, command, limits)).then(
        () => waiter.resolve(),
        (error: unknown) => waiter.reject(error),
      );
    } catch (error) {
      waiter.reject(error);
    }
  }

  /** Sets the lease of a job to end `leaseMs` milliseconds from now. */
  extendLease(jobKey: RawJob['key'], leaseMs: number, limits: CallLimits, leaseToken?: string): Promise<void> {
    const carrier = this.channel.takesCommands ? this.channel : this.gateway;
    return carrier.extendLease(jobKey, leaseMs, limits, leaseToken);
  }
}
