/**
 * Chooses the partition for a command: by key, by correlation key, the deployment partition, or one
 * after the other.
 */

import { clusterOfKey, counterOfKey, partitionNumber, partitionOfKey, wireKey } from '../../../../core/protocol/key.ts';
import { partitionOfMessage } from '../../../../core/protocol/partition-of-message.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import type { Partition } from '../../../partition/replica/partition.ts';
import type { PartitionList } from '../../../partition/replica/partition-list.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';

/** Id of the deployment partition. */
const DEPLOYMENT_PARTITION = 1;

/** Users see the id of a partition. They may also name it by its number, which keys and position tokens have. */
export function isNamed({ id, number }: Pick<Partition, 'id' | 'number'>, given: number): boolean {
  return given === id || given === number;
}

/**
 * The partitions of a cluster, as far as this gateway reaches them. An id counts partitions from 1;
 * a number also contains the cluster id and is part of keys.
 */
export class Router {
  /** Number of the deployment partition. It is part of the keys of all definitions. */
  readonly deploymentNumber: number;
  readonly partitions: PartitionList;
  readonly #clusterId: number;
  readonly #firstCount: number;
  #turn = 0;
  #failOverTurn = 0;

  /** `firstCount`: number of partitions that the cluster began with. */
  constructor(clusterId: number, firstCount: number, partitions: PartitionList) {
    this.deploymentNumber = partitionNumber(clusterId, DEPLOYMENT_PARTITION);
    this.partitions = partitions;
    this.#clusterId = clusterId;
    this.#firstCount = firstCount;
  }

  /** Whether no partition takes commands that begin work. */
  get areAllFull(): boolean {
    const { all } = this;
    return all.length > 0 && all.every(({ isFull }) => isFull);
  }

  /** The partitions that take commands now, ordered by id. */
  get all(): readonly Partition[] {
    return this.partitions.all;
  }

  /**
   * Returns the partition that created a key. An unknown partition gives UNAVAILABLE, as in Zeebe:
   * the gateway may not know it yet. A deleted one gives NOT_FOUND.
   */
  ofKey(key: bigint): Partition | Refusal {
    const found = this.#ofNumber(partitionOfKey(key));
    const { removal } = this.partitions;
    if (removal === undefined || !isProblem(found) || counterOfKey(key) > removal.lastKey || clusterOfKey(key) !== this.#clusterId)
      return found;
    return refuse(
      status.NOT_FOUND,
      `Expected to find something with key '${key}', but its partition was removed, and no running instance has had it`,
    );
  }

  /**
   * Returns the partition that is asked first about a correlation key, a business id or a request id. After partitions were added or
   * removed, it may redirect the command to another one.
   */
  ofRoutingKey(routingKey: string): Partition | Refusal {
    return this.ofId(partitionOfMessage(routingKey, this.partitions.routedCount || this.#firstCount));
  }

  /** Returns a partition by its id. */
  ofId(id: number): Partition | Refusal {
    return this.#ofNumber(partitionNumber(this.#clusterId, id));
  }

  /** Returns the deployment partition. */
  deployment(): Partition | Refusal {
    return this.ofId(DEPLOYMENT_PARTITION);
  }

  /** Returns the next partition in turn. */
  next(): Partition | Refusal {
    const partition = this.all[this.#turn++ % this.partitions.stayingCount];
    return partition ?? refuse(status.UNAVAILABLE, 'Expected to pick a partition for the command, but the gateway is not aware of any');
  }

  /** Returns a partition for a command that the `tried` ones did not take. The others share such commands evenly. */
  untried(tried: readonly Partition[]): Partition | undefined {
    const others = this.all.slice(0, this.partitions.stayingCount).filter((partition) => !tried.includes(partition));
    return others[this.#failOverTurn++ % others.length];
  }

  /** Returns the partition that a user names. See {@link isNamed}. */
  named(given: number): Partition | undefined {
    return this.all.find((partition) => isNamed(partition, given));
  }

  /** Returns the full key of a definition from its counter. */
  definitionKey(counter: number): bigint {
    return wireKey(this.deploymentNumber, counter);
  }

  /** Whether a key can belong to a definition. */
  isDefinitionKey(key: bigint): boolean {
    return partitionOfKey(key) === this.deploymentNumber;
  }

  #ofNumber(number: number): Partition | Refusal {
    return (
      this.all.find((partition) => partition.number === number) ??
      refuse(
        status.UNAVAILABLE,
        `Expected to execute command on partition ${number}, but either it does not exist, or the gateway is not yet aware of it`,
      )
    );
  }
}
