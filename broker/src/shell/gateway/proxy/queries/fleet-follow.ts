/** `Records.Follow` at a proxy: the records of all clusters in one stream, each as its cluster has it. */
import { type FollowRequest, type FollowResponse, RecordsService } from '@millrace/proto/v1/records';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import { createSharedAbort } from '../../../platform/shared-abort.ts';
import type { Cancel } from '../../../platform/timers.ts';
import type { CallFailure } from '../../fleet/channel.ts';
import type { Caller } from '../../service/authorization/caller.ts';
import type { ServiceContext } from '../../service/gateway-context.ts';
import type { FollowCall, FollowOutput } from '../../service/records/follow.ts';
import { type Refusal, refuse } from '../../service/refusal.ts';
import type { Clusters, ProxiedCluster } from '../clusters.ts';
import { refusalOfCluster } from './cluster-call.ts';
import { clusterOfPartition, lookUpAll, naming, uncovered } from './coverage.ts';

/** Time until a cluster whose stream has failed is asked again, ms. */
const REOPEN_MS = 500;

export type FollowContext = Pick<ServiceContext, 'timers' | 'metrics' | 'shuttingDown'>;

/** One reader. With `follow`, it waits for a cluster that is down, and goes on there behind the last record. */
export class FleetFollow {
  readonly #call: FollowCall;
  readonly #clusters: Clusters;
  readonly #context: FollowContext;
  readonly #caller: Caller | undefined;
  readonly #stopped = createSharedAbort();
  /** Ends the stream of each cluster, or the wait for it. */
  readonly #open = new Map<ProxiedCluster, Cancel>();
  /** By partition. `progress` is the last message without its records. */
  readonly #outputs = new Map<number, { readonly output: FollowOutput; progress: FollowResponse }>();
  #end: (refusal: Refusal | undefined) => void = () => undefined;

  constructor(call: FollowCall, clusters: Clusters, context: FollowContext, caller: Caller | undefined) {
    this.#call = call;
    this.#clusters = clusters;
    this.#context = context;
    this.#caller = caller;
  }

  /** See `Repairs.follow`. */
  async run(): Promise<Refusal | undefined> {
    const { request, signal } = this.#call;
    const { shuttingDown, metrics } = this.#context;
    const refusal = (await lookUpAll(this.#clusters, request.partitionIds.map(clusterOfPartition))) ?? this.#requestRefusal();
    if (refusal !== undefined || signal.aborted) return refusal;
    const ended = new Promise<Refusal | undefined>((resolve) => {
      this.#end = resolve;
    });
    const until = { once: true, signal: this.#stopped.signal };
    signal.addEventListener('abort', () => this.#end(undefined), until);
    shuttingDown.addEventListener(
      'abort',
      () => this.#end(refuse(status.UNAVAILABLE, 'the proxy is shutting down; read on at another one')),
      until,
    );
    const stopListening = request.follow ? this.#clusters.onChange(() => this.#adjust()) : undefined;
    metrics.open.followers++;
    this.#adjust();
    const result = await ended;
    metrics.open.followers--;
    this.#stopped.abort();
    stopListening?.();
    for (const cancel of this.#open.values()) cancel();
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

  #adjust(): void {
    const wanted = this.#wanted();
    for (const [cluster, cancel] of this.#open) {
      if (wanted.includes(cluster)) continue;
      cancel();
      this.#open.delete(cluster);
    }
    for (const cluster of wanted) if (!this.#open.has(cluster)) this.#read(cluster);
    if (this.#open.size === 0)
      this.#end(refuse(status.FAILED_PRECONDITION, "no cluster in the list has these partitions: see 'millrace clusters'"));
  }

  #read(cluster: ProxiedCluster): void {
    if (cluster.unavailable !== undefined) return this.#readLater(cluster);
    let unsent = 0;
    const message = (response: FollowResponse): void => {
      if (unsent++ === 0) stream.pause();
      void this.#send(response).then(() => --unsent === 0 && stream.resume());
    };
    const listener = { message, ended: (failure: CallFailure | undefined) => this.#ended(cluster, failure) };
    const stream = cluster.channel.stream(RecordsService.follow, listener, { caller: this.#caller });
    this.#open.set(cluster, () => stream.cancel());
    stream.write(this.#requestFor(cluster));
    stream.end();
  }

  #readLater(cluster: ProxiedCluster): void {
    this.#open.set(
      cluster,
      this.#context.timers.schedule(REOPEN_MS, () => this.#read(cluster)),
    );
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

  #send(response: FollowResponse): Promise<void> {
    const progress = { ...response, records: [] };
    const known = this.#outputs.get(response.partitionId) ?? {
      progress,
      output: this.#call.openOutput((): FollowResponse => known.progress),
    };
    known.progress = progress;
    this.#outputs.set(response.partitionId, known);
    return known.output.send(response, this.#stopped.signal);
  }

  #ended(cluster: ProxiedCluster, failure: CallFailure | undefined): void {
    if (this.#call.request.follow && (failure === undefined || failure.code === status.UNAVAILABLE)) return this.#readLater(cluster);
    this.#open.delete(cluster);
    if (failure !== undefined) this.#end(refuse(failure.code, naming(cluster, failure.problem), failure.reason));
    else if (this.#open.size === 0) this.#end(undefined);
  }
}
