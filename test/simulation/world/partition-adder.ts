/** An operator who adds partitions through any broker, and repeats the command until it succeeds. */
import type { SimBrokers } from './sim-brokers.ts';
import type { Part, World } from './world.ts';

export class PartitionAdder implements Part {
  readonly #world: World<SimBrokers>;
  #usable: number;
  #wanted: number;
  #fromMs = 0;
  #isAdding = false;

  constructor(world: World<SimBrokers>) {
    this.#world = world;
    this.#usable = this.#wanted = world.cluster.options.partitions;
  }

  /** From a virtual time on, the operator wants so many partitions. */
  plan(partitions: number, fromMs = 0): void {
    [this.#wanted, this.#fromMs] = [partitions, fromMs];
  }

  act(): void {
    if (this.#world.nowMs >= this.#fromMs) void this.#add();
  }

  /** Resolves with the number of partitions when clients can use all. */
  async finish(): Promise<number> {
    await this.#world.until(() => {
      void this.#add();
      return this.#usable === this.#wanted;
    }, 'the partitions were not added');
    return this.#usable;
  }

  async #add(): Promise<void> {
    if (this.#isAdding || this.#usable === this.#wanted) return;
    const { cluster } = this.#world;
    const node = this.#world.anyOf(cluster.ready.filter((member) => cluster.nodes.includes(member)));
    if (node === undefined) return;
    this.#isAdding = true;
    const problem = await Promise.race([cluster.addPartitions(node, this.#wanted), cluster.death(node)]);
    this.#isAdding = false;
    if (problem !== undefined) return;
    this.#usable = this.#wanted;
    this.#world.mark('additions');
  }
}
