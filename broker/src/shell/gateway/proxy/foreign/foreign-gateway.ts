/** Calls a cluster that speaks only Zeebe's protocol. Requests and responses have the keys that clients of the proxy see. */
import { type ActivatedJob, type ActivateJobsRequest, GatewayService, Partition_PartitionBrokerRole } from '@millrace/proto/gateway';
import { CLUSTERS_MAX } from '../../../../core/protocol/fleet-list.ts';
import { PARTITIONS_PER_CLUSTER } from '../../../../core/protocol/key.ts';
import { isProblem, type Problem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import type { Cancel } from '../../../platform/timers.ts';
import type { CallFailure, Channel, ChannelMethod } from '../../fleet/channel.ts';
import { type Refusal, refuse } from '../../service/requests/refusal.ts';
import { clusterOfKey, KeyShift } from './foreign-keys.ts';

export class ForeignGateway {
  readonly id: number;
  readonly #channel: Channel;
  #toFleet: KeyShift;
  #toCluster: KeyShift;

  constructor(id: number, channel: Channel) {
    this.id = id;
    this.#channel = channel;
    this.#toFleet = new KeyShift(0, id);
    this.#toCluster = new KeyShift(id, 0);
  }

  /** Asks for the topology. It must have succeeded before any other call, because it tells how keys are translated. */
  async probe(): Promise<{ readonly isLeaderless: boolean } | Problem> {
    const topology = await this.#channel.call(GatewayService.topology, {});
    if (isProblem(topology)) return topology;
    const { clusterId, partitionsCount, brokers, gatewayVersion } = topology;
    if (partitionsCount >= PARTITIONS_PER_CLUSTER)
      return { problem: `it has ${partitionsCount} partitions, and the keys of a fleet have room for ${PARTITIONS_PER_CLUSTER - 1}` };
    // Our own older builds have their `--cluster-id` in their keys. Zeebe's cluster id is any text, and is in no key.
    const ownId = gatewayVersion.startsWith('0.') && /^\d+$/.test(clusterId) && Number(clusterId) < CLUSTERS_MAX ? Number(clusterId) : 0;
    this.#toFleet = new KeyShift(ownId, this.id);
    this.#toCluster = new KeyShift(this.id, ownId);
    const roles = brokers.flatMap(({ partitions }) => partitions.map(({ role }) => role));
    return { isLeaderless: !roles.includes(Partition_PartitionBrokerRole.LEADER) };
  }

  /** Never rejects. `timeoutMs`: default that of the channel. */
  async call<Request extends object, Response extends object>(
    method: ChannelMethod<Request, Response>,
    request: Request,
    timeoutMs?: number,
  ): Promise<Response | Refusal> {
    const stranger = this.#toCluster.strangerIn(request);
    if (stranger !== undefined) {
      const cause = `the key ${stranger} is of cluster ${clusterOfKey(stranger)}, but the call goes to the foreign cluster ${this.id}`;
      return { ...refuse(status.INVALID_ARGUMENT, `${cause}: use keys of that cluster`), isUnwritten: true };
    }
    const response = await this.#channel.call(method, this.#toCluster.of(request), { timeoutMs });
    if (!isProblem<CallFailure>(response)) return this.#toFleet.of(response);
    // Zeebe's back pressure refuses a command before it is written.
    const isUnwritten = response.isUnwritten || (response.isAnswer && response.code === status.RESOURCE_EXHAUSTED);
    return { ...refuse(response.code, response.problem, response.reason), isUnwritten };
  }

  /** Makes one poll. Nothing is called after it was cancelled. */
  poll(
    request: ActivateJobsRequest,
    timeoutMs: number,
    received: (jobs: readonly ActivatedJob[]) => void,
    ended: (failure: CallFailure | undefined) => void,
  ): Cancel {
    const stream = this.#channel.stream(
      GatewayService.activateJobs,
      { message: ({ jobs }) => received(jobs.map((job) => this.#toFleet.of(job))), ended },
      { timeoutMs },
    );
    stream.write(request);
    stream.end();
    return () => stream.cancel();
  }
}
