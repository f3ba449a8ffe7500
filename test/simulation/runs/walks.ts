/** Clients that each take one walk after another, while the stage has its faults. Every walk must come to its end. */
import type { Part, World } from '../world/world.ts';
import type { Client } from './client.ts';
import type { LeaseExemptions } from './lease-exemptions.ts';
import { CELLS, type Cell, callsFor, nameOf } from './table.ts';
import { Walk, type WalkPlan } from './walk.ts';
import { WalkClient } from './walk-client.ts';

const WALKERS = 5;
const RANDOM_STEPS_MAX = 12;
const PAUSE_MS_MAX = 200;
/** One in so many walks is in a sequence, if its first call allows both. */
const SEQUENCE_ODDS = 4;

export function drawPlan(world: World): WalkPlan {
  const first = world.anyOf(CELLS) as Cell;
  const wanted = world.random.integer(SEQUENCE_ODDS) === 0;
  const isSequence = callsFor(wanted).includes(first.call) ? wanted : !wanted;
  const earlier = isSequence ? undefined : world.anyOf([undefined, undefined, undefined, 'failed', 'completed', 'canceled'] as const);
  return { earlier, isSequence, first, randomSteps: world.random.integer(RANDOM_STEPS_MAX), pauseMsMax: PAUSE_MS_MAX };
}

export class Walks implements Part {
  /** The names of the cells that have held. */
  readonly cells = new Set<string>();
  readonly #client: Client;
  readonly #plans: WalkPlan[] | undefined;
  readonly #exemptions: LeaseExemptions | undefined;
  readonly #underWay = new Map<string, Walk>();
  #count = 0;
  #isHealed = false;

  /** Without `plans`, walks are drawn until the faults end. */
  constructor(client: Client, plans: readonly WalkPlan[] | undefined, exemptions?: LeaseExemptions) {
    this.#client = client;
    this.#plans = plans && [...plans];
    this.#exemptions = exemptions;
  }

  begin(walkers = WALKERS): void {
    for (let walker = 0; walker < walkers; walker++) this.#client.spawn(this.#walkAll());
  }

  heal(): void {
    this.#isHealed = true;
  }

  /** Names a walk that is under way. */
  get stopped(): string | undefined {
    return [...this.#underWay].map(([id, { step }]) => `work stops: ${step} of ${id} does not end`)[0];
  }

  async check(): Promise<string> {
    await this.#client.world.retry(() => this.stopped);
    return `${this.#count} ${this.cells.size}`;
  }

  async #walkAll(): Promise<void> {
    let type: string | undefined;
    for (let plan = this.#next(); plan !== undefined; plan = this.#next()) {
      const id = `walk-${++this.#count}`;
      type ??= id;
      const walk = new Walk(new WalkClient(this.#client, type, id), { ...plan, exemptions: this.#exemptions });
      this.#underWay.set(id, walk);
      const isWhole = await walk.go();
      this.#underWay.delete(id);
      // The next walk must not get the jobs that this one has left.
      if (!isWhole) type = undefined;
      this.#client.world.mark(isWhole ? 'walks' : 'walksInDoubt');
      this.#client.world.mark('cells', walk.cells.length);
      for (const cell of walk.cells) this.cells.add(nameOf(cell));
    }
  }

  #next(): WalkPlan | undefined {
    return this.#plans !== undefined || this.#isHealed ? this.#plans?.shift() : drawPlan(this.#client.world);
  }
}
