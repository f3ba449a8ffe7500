/** The way of a command through a proxy: routing, time-out and counting. The cluster checks the request and the caller's limits. */

import { isProblem } from '../../../core/protocol/problem.ts';
import { status } from '../../../core/protocol/status.ts';
import type { Cancel } from '../../platform/timers.ts';
import type { Caller } from '../service/authorization/caller.ts';
import type { CommandRpc } from '../service/command-rpc.ts';
import type { ServiceContext } from '../service/gateway-context.ts';
import type { Merge } from '../service/merge.ts';
import { followKeys, followsMoves } from '../service/moved-keys.ts';
import { type Refusal, refuse } from '../service/refusal.ts';
import { durationMs } from '../service/request-fields.ts';
import type { CommandCaller, WrittenCommand } from '../service/submit.ts';
import { tooFast } from '../service/submit.ts';
import { sendAnywhere } from './anywhere.ts';
import { changeEveryCluster } from './cluster-calls.ts';
import type { Clusters, ForwardOptions, ProxiedCluster } from './clusters.ts';
import { subjectOf } from './texts/subject.ts';
import { TextCall } from './texts/text-call.ts';

interface ProxyContext extends ServiceContext {
  readonly clusters: Clusters;
}

/** One command on its way to a cluster. It is answered exactly once. */
export class ProxySubmission<Request, Response> implements ForwardOptions {
  readonly caller: Caller | undefined;
  readonly actor: string | undefined;
  readonly #rpc: CommandRpc<Request, Response>;
  readonly #context: ProxyContext;
  /** Its keys change when their instance has left a cluster that is gone. */
  #request: Request;
  #hasMoved = false;
  readonly #asker: CommandCaller<Response>;
  readonly #index: number | undefined;
  #startedMs = 0;
  #cancelTimeout: Cancel | undefined;
  #isAnswered = false;

  constructor(
    rpc: CommandRpc<Request, Response>,
    context: ProxyContext,
    request: Request,
    asker: CommandCaller<Response>,
    index: number | undefined,
  ) {
    this.caller = asker.caller;
    this.actor = asker.actor;
    this.#rpc = rpc;
    this.#context = context;
    this.#request = request;
    this.#asker = asker;
    this.#index = index;
  }

  get isOver(): boolean {
    return this.#isAnswered || this.#asker.isOver === true;
  }

  get requestBytes(): Buffer | undefined {
    return this.#hasMoved ? undefined : this.#asker.requestBytes;
  }

  start(): void {
    if (this.#index === undefined) this.#startTimeout();
    const [rpc, request, { clusters }] = [this.#rpc, this.#request, this.#context];
    const refusal = tooFast(rpc, request, this);
    if (refusal !== undefined) return this.#end(refusal, undefined);
    if (rpc.keyOf !== undefined) return this.#sendTo(() => clusters.ofKey(rpc.keyOf(this.#request)));
    if (rpc.operation.fleet === 'all') return void this.#sendEverywhere(rpc.operation.merge as Merge<Response>);
    if (rpc.operation.routing === 'home') return this.#sendTo(() => clusters.home());
    const subject = subjectOf(rpc, request);
    if (subject === undefined) sendAnywhere(clusters, rpc, request, this, this.#end);
    else new TextCall(this.#context, rpc, request, subject, this).start(this.#end);
  }

  /** If the list of this proxy is out of date, the command is routed once more with the newest one. */
  #sendTo(find: () => ProxiedCluster | Refusal, isListNew = false): void {
    const { clusters } = this.#context;
    const cluster = find();
    if (isProblem<Refusal>(cluster)) {
      if (isListNew) return void this.#follow(cluster);
      return void clusters.lookUp(find).then((found) => this.isOver || this.#sendTo(() => found, true));
    }
    // A cluster that answers follows its former keys itself.
    if (cluster.entry.state !== 'active' && cluster.unavailable !== undefined && this.#rpc.keyOf !== undefined)
      return void this.#follow(cluster.unavailable);
    cluster.forward(this.#rpc, this.#request, this, (result, written) => {
      const isMoved = isProblem<Refusal>(result) && result.reason?.name === 'NOT_HOME';
      if (!isMoved) this.#end(this.#withCure(result, cluster), written);
      else if (isListNew) this.#end(refuse(status.UNAVAILABLE, 'the home of the fleet is changing; repeat the call'), undefined);
      else void clusters.refresh().then(() => this.isOver || this.#sendTo(find, true));
    });
  }

  /** Looks for the instance of a key in the other clusters. `refusal` is the answer if none has it. */
  async #follow(refusal: Refusal): Promise<void> {
    const [{ keyOf, operation }, { clusters, repairs, timers }] = [this.#rpc, this.#context];
    if (keyOf === undefined || !followsMoves(operation)) return this.#end(refusal, undefined);
    const found = await followKeys(this.#request, keyOf(this.#request), { locate: repairs.locate, timers, isOver: () => this.isOver });
    if (this.isOver) return;
    if (isProblem<Refusal>(found)) return this.#end(refusal.code === status.NOT_FOUND ? found : refusal, undefined);
    if (found === undefined || found.request === this.#request) return this.#end(refusal, undefined);
    this.#request = found.request;
    this.#hasMoved = true;
    this.#sendTo(() => clusters.ofKey(keyOf(found.request)));
  }

  /** Other calls fail over, so the caller would wonder why this one does not. */
  #withCure(result: Response | Refusal, { unavailable }: ProxiedCluster): Response | Refusal {
    if (this.#rpc.operation.routing !== 'home' || !isProblem<Refusal>(result) || result.problem !== unavailable?.problem) return result;
    const cure = "repeat the call when it is back, or run 'millrace clusters force-home ID' with another cluster";
    return { ...result, problem: `${result.problem}. It is the home, which decides on deployments: ${cure}` };
  }

  async #sendEverywhere(merge: Merge<Response>): Promise<void> {
    const responses = await changeEveryCluster<Response>(
      this.#context.clusters,
      (cluster) => new Promise((resolve) => cluster.forward(this.#rpc, this.#request, this, resolve)),
      "The home can undo the change when it returns or its standby is promoted: repeat the call then, or keep the change with 'millrace clusters force-home ID' now",
    );
    this.#end(
      isProblem<Refusal>(responses) ? responses : merge(responses, { targets: 'clusters', answered: responses.length, gaps: [] }),
      undefined,
    );
  }

  #startTimeout(): void {
    const { commandTimeout, timers, clock } = this.#context;
    this.#startedMs = clock.monotonicMs();
    const resultTimeout = this.#rpc.resultTimeoutOf?.(this.#request) ?? 0n;
    const timeoutMs = resultTimeout > 0n ? durationMs(resultTimeout) : commandTimeout.delayMs;
    const expire = (): void =>
      this.#end(refuse(status.DEADLINE_EXCEEDED, `no answer within ${timeoutMs} ms; the command may still take effect`), undefined);
    this.#cancelTimeout = timeoutMs === commandTimeout.delayMs ? commandTimeout.schedule(expire) : timers.schedule(timeoutMs, expire);
    this.#asker.waits?.(timeoutMs);
  }

  readonly #end = (result: Response | Refusal, written: WrittenCommand | undefined): void => {
    if (this.#isAnswered) return;
    this.#isAnswered = true;
    if (this.#index === undefined) {
      const { metrics, clock } = this.#context;
      this.#cancelTimeout?.();
      metrics.method(this.#rpc.name).ended(isProblem<Refusal>(result) ? result.code : status.OK, clock.monotonicMs() - this.#startedMs);
    }
    this.#asker.answer(result, written, this.#index);
  };
}
