/** The checker that every cluster has: it becomes whole, and all replicas of a partition have the same state. */
import type { Partition, PartitionStatus } from '../../../broker/src/shell/partition/replica/partition.ts';
import type { SimBrokers } from './sim-brokers.ts';
import type { Part, World } from './world.ts';

/** Time in which followers apply what their leader has just done, in milliseconds. */
const CATCH_UP_MS = 1_000;

/** A follower cannot tell that the last commands were processed if they wrote no record. Its pin says how far it has applied the log. */
function doneUpTo({ role, processedPosition, pin }: PartitionStatus): number {
  return role === 'follower' ? Math.max(processedPosition, pin?.position ?? 0) : processedPosition;
}

export class ReplicaChecks implements Part {
  /** The partitions that clients can use, and the replicas that each must have. */
  partitions: number;
  replicas: number;
  /** Brokers that run with a volume of another cluster. */
  readonly foreign = new Set<number>();
  /** What else belongs to a whole cluster. */
  isAlsoWhole: () => boolean = () => true;
  readonly #world: World<SimBrokers>;

  constructor(world: World<SimBrokers>) {
    this.#world = world;
    this.partitions = world.cluster.options.partitions;
    this.replicas = world.cluster.options.replicationFactor;
  }

  get partitionIds(): readonly number[] {
    return Array.from({ length: this.partitions }, (_, index) => index + 1);
  }

  /** The brokers that belong to the cluster. */
  get nodes(): readonly number[] {
    return this.#world.cluster.nodes.filter((node) => !this.foreign.has(node));
  }

  of(partitionId: number, nodes = this.nodes): readonly Partition[] {
    return nodes.flatMap((node) => this.#world.cluster.replicas(node).filter(({ id }) => id === partitionId));
  }

  leadersOf(partitionId: number): readonly number[] {
    return this.nodes.filter((node) => this.of(partitionId, [node]).some((replica) => replica.status().role === 'leader'));
  }

  /** Waits until each partition has one leader, and all its replicas vote. `isQuiet`: they have also applied the same log. */
  whole({ isQuiet = true } = {}): Promise<void> {
    const isWhole = (id: number): boolean => {
      const statuses = this.of(id).map((replica) => replica.status());
      const voting = statuses.filter(({ role, health }) => (role === 'leader' || role === 'follower') && health === 'healthy');
      const places = new Set(statuses.flatMap((own) => [own.lastPosition, own.committedPosition, doneUpTo(own)]));
      const hasAll = voting.length === this.replicas && statuses.length === this.replicas;
      return hasAll && this.leadersOf(id).length === 1 && (!isQuiet || places.size === 1);
    };
    return this.#world.until(() => this.partitionIds.every(isWhole) && this.isAlsoWhole(), this.problem('every replica follows'));
  }

  /** The failure of a wait, with the role of each replica. */
  problem(invariant: string): () => string {
    const describe = (replica: Partition): string => {
      const { id, role, term, committedPosition, pin, reason } = replica.status();
      return `${id} ${role} in term ${term} at ${committedPosition}, pin ${pin?.holder} ${reason}`;
    };
    return () =>
      `${invariant}: ${this.nodes.map((node) => `broker ${node}: ${this.#world.cluster.replicas(node).map(describe)}`).join('; ')}`;
  }

  async check(): Promise<string> {
    const digests: string[] = [];
    for (const id of this.partitionIds) {
      await this.whole();
      let hashes = await this.#hashes(id);
      // A partition forgets old requests by itself. Its followers learn that with the next heartbeat.
      if (new Set(hashes.map(({ position }) => position)).size > 1) {
        await this.#world.pass(CATCH_UP_MS);
        hashes = await this.#hashes(id);
      }
      const states = [...new Set(hashes.map(({ position, hash }) => `${position} ${hash}`))];
      if (states.length !== 1) throw new Error(`replicas equal: partition ${id} has ${states.length} states: ${states.join(', ')}`);
      digests.push(...states);
    }
    return digests.join(' ');
  }

  #hashes(id: number): Promise<readonly Awaited<ReturnType<Partition['stateHash']>>[]> {
    const hashOf = async (replica: Partition): ReturnType<Partition['stateHash']> => {
      const done = doneUpTo(replica.status());
      const found = await replica.stateHash();
      return { ...found, position: Math.max(found.position, done) };
    };
    return this.#world.settled(Promise.all(this.of(id).map(hashOf)), this.problem('every replica follows'));
  }
}
