/** `Records.Follow` at a proxy: the records of all clusters in one stream, each as its cluster has it. */
import { type FollowRequest, type FollowResponse, RecordsService } from '@millrace/proto/v1/records';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import { sleep } from '../../../platform/timers.ts';
import type { CallFailure } from '../../fleet/channel.ts';
import type { Caller } from '../../service/authorization/caller.ts';
import type { FollowCall, FollowOutput } from '../../service/context/repairs.ts';
import { type FollowContext, type FollowTargets, followTargets } from '../../service/records/follow-targets.ts';
import { type Refusal, refuse } from '../../service/requests/refusal.ts';
import { refusalOfCluster } from '../cluster-calls.ts';
import type { Clusters, ProxiedCluster } from '../clusters.ts';
import { clusterOfPartition, lookUpAll, naming, uncovered } from './coverage.ts';

/** Time until a cluster whose stream has failed is asked again, ms. */
const REOPEN_MS = 500;

/** One reader. With `follow`, it waits for a cluster that is down, and goes on there after the last record. */
export class FleetFollow {
  readonly #call: FollowCall;
  readonly #clusters: Clusters;
  readonly #context: FollowContext;
  readonly #caller: Caller | undefined;
  /** By partition. `progress` is the last message without its records. */
  readonly #outputs = new Map<number, { readonly output: FollowOutput; progress: FollowResponse }>();

  constructor(call: FollowCall, clusters: Clusters, context: FollowContext, caller: Caller | undefined) {
    this.#call = call;
    this.#clusters = clusters;
    this.#context = context;
    this.#caller = caller;
  }

  /** Sends records until the request is served or the reader has gone. Resolves with the refusal that ends the stream, if any. */
  async run(): Promise<Refusal | undefined> {
    const { request, signal } = this.#call;
    const refusal = (await lookUpAll(this.#clusters, request.partitionIds.map(clusterOfPartition))) ?? this.#requestRefusal();
    if (refusal !== undefined) return refusal;
    const targets: FollowTargets<ProxiedCluster> = {
      name: 'proxy',
      wanted: () => this.#wanted(),
      onChange: (changed) => (request.follow ? this.#clusters.onChange(changed) : () => undefined),
      read: (cluster, stopped) => this.#read(cluster, stopped),
      noneLeft: refuse(status.FAILED_PRECONDITION, "no cluster in the list has these partitions: see 'millrace clusters'"),
    };
    const result = await followTargets(targets, signal, this.#context);
    for (const { output } of this.#outputs.values()) output.close();
    return result;
  }

  #requestRefusal(): Refusal | undefined {
    const { partitionIds, follow } = this.#call.request;
    for (const partition of partitionIds) {
      const cluster = this.#clusters.ofId(clusterOfPartition(partition));
      if (isProblem(cluster))
        return refuse(
          status.INVALID_ARGUMENT,
          `unknown partition ${partition}: at a proxy, use its number, which is 64 * cluster id + partition id`,
          { name: 'UNKNOWN_PARTITION' },
        );
      if (uncovered(cluster) !== undefined) return refusalOfCluster(cluster);
    }
    return follow ? undefined : this.#wanted().map(refusalOfCluster).find(Boolean);
  }

  #wanted(): readonly ProxiedCluster[] {
    const named = this.#call.request.partitionIds.map(clusterOfPartition);
    return this.#clusters.all.filter((cluster) => uncovered(cluster) === undefined && (named.length === 0 || named.includes(cluster.id)));
  }

  async #read(cluster: ProxiedCluster, stopped: AbortSignal): Promise<Refusal | undefined> {
    while (!stopped.aborted) {
      const failure = cluster.unavailable ?? (await this.#stream(cluster, stopped));
      const isPassing = failure === undefined || failure.code === status.UNAVAILABLE;
      if (stopped.aborted || !this.#call.request.follow || !isPassing)
        return failure && refuse(failure.code, naming(cluster, failure.problem), failure.reason);
      await sleep(this.#context.timers, REOPEN_MS);
    }
    return undefined;
  }

  /** Passes on the records of one call to a cluster, and resolves at its end. */
  #stream(cluster: ProxiedCluster, stopped: AbortSignal): Promise<CallFailure | undefined> {
    return new Promise((resolve) => {
      let unsent = 0;
      const message = (response: FollowResponse): void => {
        if (unsent++ === 0) stream.pause();
        void this.#send(response, stopped).then(() => --unsent === 0 && stream.resume());
      };
      const ended = (failure: CallFailure | undefined): void => {
        stopped.removeEventListener('abort', cancel);
        resolve(failure);
      };
      const cancel = (): void => {
        stream.cancel();
        ended(undefined);
      };
      const stream = cluster.channel.stream(RecordsService.follow, { message, ended }, { caller: this.#caller });
      stopped.addEventListener('abort', cancel);
      stream.write(this.#requestFor(cluster));
      stream.end();
    });
  }

  #requestFor({ id }: ProxiedCluster): FollowRequest {
    const { request } = this.#call;
    const positions = new Map(request.after.map(({ partitionId, position }) => [partitionId, position]));
    for (const [partitionId, { progress }] of this.#outputs) positions.set(partitionId, progress.position);
    return {
      ...request,
      partitionIds: request.partitionIds.filter((partition) => clusterOfPartition(partition) === id),
      after: [...positions].flatMap(([partitionId, position]) =>
        clusterOfPartition(partitionId) === id ? [{ partitionId, position }] : [],
      ),
    };
  }

  #send(response: FollowResponse, stopped: AbortSignal): Promise<void> {
    const progress = { ...response, records: [] };
    const known = this.#outputs.get(response.partitionId) ?? {
      progress,
      output: this.#call.openOutput((): FollowResponse => known.progress),
    };
    known.progress = progress;
    this.#outputs.set(response.partitionId, known);
    return known.output.send(response, stopped);
  }
}
