/**
 * Forwards a client's command to the cluster of the fleet that its process instance has moved to. So keys stay valid after a move, even for
 * clients that use no proxy.
 */

import { entryOf, type FleetList, isLinked } from '../../../core/protocol/fleet-list.ts';
import { counterOfKey, partitionNumber, partitionOfKey, wireKey } from '../../../core/protocol/key.ts';
import { isProblem } from '../../../core/protocol/problem.ts';
import { status } from '../../../core/protocol/status.ts';
import type { Channel } from '../fleet/channel.ts';
import type { DefinitionKeys } from '../fleet/definition-keys.ts';
import { forwardMethod } from '../fleet/forward-method.ts';
import { addToBatch, emptyBatch, encodeCommand, passAnswer } from '../fleet/forwarded-command.ts';
import { locateAt, locateAtLost } from '../fleet/locate-keys.ts';
import type { CommandRpc } from '../service/context/command-rpc.ts';
import type { Answered, ForwardOptions } from '../service/context/submit.ts';
import { type Refusal, refuse } from '../service/requests/refusal.ts';
import type { Locate } from '../service/routing/moved-keys.ts';
import type { Clusters } from './clusters.ts';

export class MovedCommands {
  readonly #clusters: Clusters;
  readonly #list: () => Promise<FleetList | undefined>;

  constructor(clusters: Clusters, list: () => Promise<FleetList | undefined>) {
    this.#clusters = clusters;
    this.#list = list;
  }

  /** The other clusters that an instance can be in, by id. */
  async others(): Promise<readonly (readonly [number, Locate])[]> {
    return (await this.#otherEntries()).map((entry) => [
      entry.id,
      entry.state === 'lost' ? locateAtLost(entry.id) : locateAt(entry.id, this.#clusters.remote(entry).channel),
    ]);
  }

  /** The ways to the same clusters, for queries. */
  async channels(): Promise<ReadonlyMap<number, Channel>> {
    return new Map((await this.#otherEntries()).map((entry) => [entry.id, this.#clusters.remote(entry).channel]));
  }

  async #otherEntries(): Promise<FleetList['clusters']> {
    const entries = (await this.#list())?.clusters ?? [];
    return entries.filter((entry) => (isLinked(entry) || entry.state === 'lost') && entry.id !== this.#clusters.own.id);
  }

  /** Runs one command in another cluster as a proxy does, so the rules of both clusters apply to its caller. */
  async forward<Request, Response>(
    clusterId: number,
    rpc: CommandRpc<Request, Response>,
    request: Request,
    options: ForwardOptions,
    answered: Answered<Response>,
  ): Promise<void> {
    const list = await this.#list();
    const entry = list && entryOf(list, clusterId);
    if (entry === undefined || rpc.codec === undefined)
      return answered(refuse(status.UNAVAILABLE, `the process instance has moved to cluster ${clusterId}: send the call there`), undefined);
    const outgoing = encodeCommand(rpc, request, this.#keysOf(clusterId), options, answered);
    if (isProblem<Refusal>(outgoing)) return answered(outgoing, undefined);
    const batch = emptyBatch();
    addToBatch(batch, 0, outgoing);
    const response = await this.#clusters.remote(entry).channel.call(forwardMethod, batch);
    const answer = isProblem(response) ? undefined : response.answers[0];
    if (answer !== undefined) return passAnswer(answer, outgoing.answered);
    const cause = isProblem(response) ? response.problem : 'its broker is stopping';
    const isUnwritten = isProblem(response) && response.isUnwritten;
    const problem = `cluster ${clusterId}, which must run the command: ${cause}${isUnwritten ? '' : '; it may still take effect'}`;
    answered({ ...refuse(status.UNAVAILABLE, problem), isUnwritten }, undefined);
  }

  /** The caller may name a definition by the key of either cluster. */
  #keysOf(clusterId: number): DefinitionKeys {
    const [own, other] = [partitionNumber(this.#clusters.own.id, 1), partitionNumber(clusterId, 1)];
    const toCluster = (key: bigint): bigint => (partitionOfKey(key) === own ? wireKey(other, counterOfKey(key)) : key);
    return { isSame: false, toCluster, toFleet: (key) => (partitionOfKey(key) === other ? wireKey(own, counterOfKey(key)) : key) };
  }
}
