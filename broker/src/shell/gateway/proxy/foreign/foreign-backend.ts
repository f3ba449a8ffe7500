/** The way of a proxy to a cluster that speaks only Zeebe's protocol: commands, probes and jobs. */

import { status } from '../../../../core/protocol/status.ts';
import type { Clock } from '../../../platform/clock.ts';
import type { Timers } from '../../../platform/timers.ts';
import type { CommandRpc } from '../../service/context/command-rpc.ts';
import type { Answered, ForwardOptions } from '../../service/context/submit.ts';
import type { ClusterBackend, HealthSigns } from '../cluster-backend.ts';
import type { ProxiedCluster } from '../clusters.ts';
import type { ClusterJobs } from '../jobs/cluster-jobs.ts';
import { type CommandParts, runCommand } from './foreign-commands.ts';
import { ForeignGateway } from './foreign-gateway.ts';
import { ForeignLeases } from './foreign-leases.ts';
import { ForeignPolls } from './foreign-polls.ts';

/** Most commands of one cluster without an answer. */
const OPEN_CALLS_MAX = 10_000;

export class ForeignBackend implements ClusterBackend {
  readonly foreignJobs: ClusterJobs;
  readonly #parts: CommandParts;
  readonly #signs: HealthSigns;
  #openCalls = 0;
  #isProbing = false;
  #retired: (() => void) | undefined;

  constructor(
    cluster: Pick<ProxiedCluster, 'id' | 'channel' | 'health'>,
    signs: HealthSigns,
    { clock, timers }: { readonly clock: Clock; readonly timers: Timers },
  ) {
    const gateway = new ForeignGateway(cluster.id, cluster.channel);
    const leases = new ForeignLeases(gateway, clock);
    this.foreignJobs = new ForeignPolls({ cluster, gateway, leases, timers });
    this.#parts = { gateway, leases, clock };
    this.#signs = signs;
  }

  probe(): void {
    if (this.#isProbing) return;
    this.#isProbing = true;
    void this.#parts.gateway.probe().then((found) => {
      this.#isProbing = false;
      if (this.#retired !== undefined) return;
      if ('problem' in found) this.#signs.failed(found.problem);
      else this.#signs.received(found.isLeaderless);
    });
  }

  forward<Request, Response>(
    rpc: CommandRpc<Request, Response>,
    request: Request,
    options: ForwardOptions,
    answered: Answered<Response>,
  ): void {
    if (this.#openCalls >= OPEN_CALLS_MAX) {
      const problem = `too many commands wait for cluster ${this.#parts.gateway.id}; retry later`;
      return answered({ code: status.RESOURCE_EXHAUSTED, problem, isUnwritten: true }, undefined);
    }
    this.#openCalls++;
    void runCommand(rpc, request, options.caller, this.#parts).then((result) => {
      answered(result, undefined);
      if (--this.#openCalls === 0) this.#retired?.();
    });
  }

  refuseWaiting(): void {
    // Each command is a call of its own, so none waits here.
  }

  retire(done: () => void): void {
    this.#retired = done;
    if (this.#openCalls === 0) done();
  }
}
