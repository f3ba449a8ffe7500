/** Lets a gateway reach the instances that have moved to other clusters, so that clients without a proxy keep their keys, too. */
import { entryOf, type FleetList, isLinked } from '../../../core/protocol/fleet-list.ts';
import { counterOfKey, partitionNumber, partitionOfKey, wireKey } from '../../../core/protocol/key.ts';
import { isProblem } from '../../../core/protocol/problem.ts';
import { status } from '../../../core/protocol/status.ts';
import { ForwardedCommand } from '../../../gen/proto/millrace/fleet/v1/forward.ts';
import type { Channel } from '../fleet/channel.ts';
import { forwardMethod } from '../fleet/forward-method.ts';
import { locateAt, locateAtLost } from '../fleet/locate-keys.ts';
import { onBehalfOfText } from '../service/authorization/on-behalf-of.ts';
import type { CommandRpc } from '../service/command-rpc.ts';
import type { OfJob } from '../service/jobs/job-command.ts';
import type { Locate } from '../service/moved-keys.ts';
import { type Refusal, refuse } from '../service/refusal.ts';
import { receivedRefusal } from '../service/status-details.ts';
import type { Requester, WrittenCommand } from '../service/submit.ts';
import { withKeys } from '../service/with-keys.ts';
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

  /** The ways to the same clusters, for questions. */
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
    { caller, actor = '' }: Requester,
  ): Promise<readonly [result: Response | Refusal, written?: WrittenCommand | undefined]> {
    const list = await this.#list();
    const [entry, forwarded] = [list && entryOf(list, clusterId), rpc.codec];
    if (entry === undefined || forwarded === undefined)
      return [refuse(status.UNAVAILABLE, `the process instance has moved to cluster ${clusterId}: send the call there`)];
    const [own, other] = [partitionNumber(this.#clusters.own.id, 1), partitionNumber(clusterId, 1)];
    const translate = (key: bigint): bigint => (partitionOfKey(key) === own ? wireKey(other, counterOfKey(key)) : key);
    const callers = caller === undefined ? [] : [onBehalfOfText(caller)];
    const command = {
      ...ForwardedCommand.create({ caller: callers.length, actor }),
      request: forwarded.request.write(withKeys(request, forwarded.definitionKeys ?? new Set(), translate)),
      operationReference: forwarded.isOutcome === true ? (request as OfJob).operationReference : undefined,
    };
    const { channel } = this.#clusters.remote(entry);
    const response = await channel.call(forwardMethod, { commands: [command], operations: [forwarded.name ?? rpc.name], callers });
    const answer = isProblem(response) ? undefined : response.answers[0];
    if (answer === undefined) {
      const cause = isProblem(response) ? response.problem : 'its broker is stopping';
      return [refuse(status.UNAVAILABLE, `cluster ${clusterId}, which has the instance now: ${cause}; the command may still take effect`)];
    }
    const { code, problem, statusDetails, isUnwritten, partitionNumber: number, position } = answer;
    const result =
      code === status.OK ? forwarded.response.read(answer.response) : { ...receivedRefusal(code, problem, statusDetails), isUnwritten };
    return [result, number === 0 ? undefined : { partitionNumber: number, position }];
  }
}
