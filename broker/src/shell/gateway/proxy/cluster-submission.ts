/**
 * Routes one client command from a proxy to a cluster of the fleet: the cluster in its key, the owner of its id or correlation key, the
 * *home* (which takes deployments), any cluster, or all. The cluster checks the request and the caller's limits. A *foreign* cluster speaks
 * only Zeebe's protocol.
 */

import { isProblem } from '../../../core/protocol/problem.ts';
import { status } from '../../../core/protocol/status.ts';
import { sleep } from '../../platform/timers.ts';
import { lastResort } from '../fleet/remedies.ts';
import type { ServiceContext } from '../service/context/gateway-context.ts';
import type { WrittenCommand } from '../service/context/submit.ts';
import { Submission } from '../service/dispatch/submission.ts';
import type { Merge } from '../service/operations/merge.ts';
import { type Refusal, refuse } from '../service/requests/refusal.ts';
import { followsMoves } from '../service/routing/moved-keys.ts';
import { changeEveryCluster } from './cluster-calls.ts';
import type { Clusters, ProxiedCluster } from './clusters.ts';
import { isPlainCreate } from './foreign/plain-create.ts';
import { KeyedCall, type KeyedCallParts } from './routing-keys/keyed-call.ts';
import { subjectOf } from './routing-keys/subject.ts';

/** A proxy can learn of a new home before that cluster does. It then waits for up to 5 s, which is below the time-out of a command. */
const HOME_PAUSE_MS = 200;
const HOME_PAUSES_MAX = 25;

interface ProxyContext extends ServiceContext, Pick<KeyedCallParts, 'searches'> {
  readonly clusters: Clusters;
}

/** If the list of this proxy names no cluster that takes the command, it is routed once more with the newest list. */
export class ClusterSubmission<Request, Response> extends Submission<Request, Response, ProxiedCluster, ProxyContext> {
  #isListNew = false;
  #mayBeForeign = false;
  #homePauses = 0;

  protected submit(): void {
    this.startTimeout();
    this.route(this.rpc.operation.fleet);
  }

  protected toIssuer(key: bigint): void {
    this.#sendBound(() => this.context.clusters.ofKey(key));
  }

  protected toMoved(key: bigint): void {
    this.#isListNew = false;
    this.toIssuer(key);
  }

  protected toHome(): void {
    this.#sendBound(() => this.context.clusters.home());
  }

  protected toOwner(routingKey: string): void {
    const subject = subjectOf(this.rpc, this.request, routingKey);
    new KeyedCall(this.context, this.rpc, this.request, subject, this).start((result, written) => this.end(result, written));
  }

  protected toAny(): void {
    const { clusters } = this.context;
    this.#mayBeForeign = isPlainCreate(this.rpc.operation, this.request, this.caller);
    const first = clusters.pick(undefined, this.#mayBeForeign);
    if (first === undefined) this.#pickByNewList(() => clusters.noneAvailable());
    else this.#sendFree(first);
  }

  protected toAll(): void {
    const merge = this.rpc.operation.merge as Merge<Response>;
    void changeEveryCluster<Response>(
      this.context.clusters,
      (cluster) => new Promise((resolve) => cluster.forward(this.rpc, this.request, this, resolve)),
      {
        withHome:
          'That cluster gives out jobs as before until the home has reached it. If no such job may run, stop its workers, or repeat the call at its own address',
        withoutHome:
          "The home can undo the change when it returns or its standby is promoted: repeat the call then, or keep the change with 'millrace clusters force-home ID' now",
      },
    ).then((responses) => {
      if (isProblem<Refusal>(responses)) this.end(responses, undefined);
      else this.end(merge(responses, { targets: 'clusters', answered: responses.length, gaps: [] }), undefined);
    });
  }

  protected untried(tried: readonly ProxiedCluster[]): ProxiedCluster | undefined {
    return this.context.clusters.pick(tried, this.#mayBeForeign);
  }

  /** The next cluster to try when one lacks the definition: the home, or a foreign cluster, which has definitions of its own. */
  protected withDefinitions(tried: readonly ProxiedCluster[]): ProxiedCluster | undefined {
    const { clusters } = this.context;
    const home = clusters.home();
    if (isProblem<Refusal>(home)) return undefined;
    const others = [home, ...clusters.all.filter(({ entry }) => this.#mayBeForeign && entry.isForeign)];
    return others.find((other) => other.health === 'up' && other.entry.state === 'active' && !tried.includes(other));
  }

  /** Sends a command that only one cluster can run. */
  #sendBound(find: () => ProxiedCluster | Refusal): void {
    const { clusters } = this.context;
    const cluster = find();
    if (isProblem<Refusal>(cluster)) {
      if (this.#isListNew) return this.#lookElsewhere(cluster);
      this.#isListNew = true;
      return void clusters.lookUp(find).then((found) => this.isOver || this.#sendBound(() => found));
    }
    // A reachable cluster forwards the keys of instances that have left it. Only for an unreachable, inactive one does the proxy search.
    if (cluster.entry.state !== 'active' && cluster.unavailable !== undefined && this.rpc.keyOf !== undefined)
      return this.#lookElsewhere(cluster.unavailable);
    cluster.forward(this.rpc, this.request, this, (result, written) => {
      if (!isProblem<Refusal>(result)) return this.end(result, written);
      if (result.reason?.name !== 'NOT_HOME') return this.end(this.#withRemedy(result, cluster), written);
      void this.#followHome(find);
    });
  }

  /** Sends the command again, after a cluster has said that it is not the home. */
  async #followHome(find: () => ProxiedCluster | Refusal): Promise<void> {
    if (this.#isListNew) {
      if (this.#homePauses++ === HOME_PAUSES_MAX)
        return this.end(refuse(status.UNAVAILABLE, 'the home of the fleet is changing; repeat the call'), undefined);
      await sleep(this.context.timers, HOME_PAUSE_MS);
    }
    this.#isListNew = true;
    await this.context.clusters.refresh();
    if (!this.isOver) this.#sendBound(find);
  }

  /** Looks for the instance of a key in the other clusters. `refusal` is the answer if none has it. */
  #lookElsewhere(refusal: Refusal): void {
    if (followsMoves(this.rpc.operation)) void this.follow(refusal, undefined, refusal.code === status.NOT_FOUND ? undefined : refusal);
    else this.end(refusal, undefined);
  }

  /** Explains why a call for an unavailable home cannot fail over as other calls do. */
  #withRemedy(refusal: Refusal, { unavailable }: ProxiedCluster): Refusal {
    if (this.rpc.operation.fleet !== 'home' || refusal.problem !== unavailable?.problem) return refusal;
    const remedy = `repeat the call when it is back. ${lastResort('force-home ID')}, and names its successor`;
    return { ...refusal, problem: `${refusal.problem}. It is the home, which decides on deployments: ${remedy}` };
  }

  /** Sends a command that any cluster can run. */
  #sendFree(cluster: ProxiedCluster): void {
    cluster.forward(this.rpc, this.request, this, (result, written) =>
      isProblem<Refusal>(result) ? this.#refusedBy(cluster, result, written) : this.end(result, written),
    );
  }

  /** The command goes to a second cluster only if the first has certainly changed nothing. */
  #refusedBy(cluster: ProxiedCluster, refusal: Refusal, written: WrittenCommand | undefined): void {
    const { code, reason, isUnwritten } = refusal;
    const isClosed = reason?.name === 'NO_NEW_INSTANCES';
    const isBusy = isUnwritten === true && (code === status.UNAVAILABLE || code === status.RESOURCE_EXHAUSTED);
    if (!isClosed && !isBusy && reason?.name !== 'DEFINITION_NOT_FOUND') return this.end(refusal, written);
    const next = this.failOver(cluster, isClosed || isBusy ? 'unwritten' : 'lacksDefinition');
    if (next !== undefined) {
      cluster.counts.failOvers++;
      this.#sendFree(next);
    } else if (isClosed) this.#pickByNewList(() => ({ ...refusal, code: status.UNAVAILABLE, isUnwritten: true }));
    else this.end(refusal, written);
  }

  #pickByNewList(refusal: () => Refusal): void {
    if (this.#isListNew) return this.end(refusal(), undefined);
    this.#isListNew = true;
    void this.context.clusters.refresh().then(() => {
      const other = this.isOver ? undefined : this.untried(this.tried);
      return other === undefined ? this.end(refusal(), undefined) : this.#sendFree(other);
    });
  }
}
