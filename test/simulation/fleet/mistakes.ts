/** What an operator does on a bad day. A seed draws some of it, and each mistake that was made is counted as `mistake.NAME`. */
import { CancelProcessInstanceRequest } from '@millrace/proto/gateway';
import { isProblem } from '../../../broker/src/core/protocol/problem.ts';
import { cancelProcessInstance } from '../../../broker/src/shell/gateway/service/commands/cancel-process-instance.ts';
import { submitCommand } from '../../../broker/src/shell/gateway/service/context/submit.ts';
import type { Random } from '../../../broker/src/shell/platform/random.ts';
import type { Faults } from './faults.ts';
import type { Mistake } from './knobs.ts';
import { rootsOf } from './mover.ts';
import type { Operator } from './operator.ts';
import type { SimCluster, SimFleet } from './sim-fleet.ts';
import type { SimProcess } from './sim-process.ts';

/** Longest times until a mistake, and between two steps of one. Milliseconds. */
const BEGIN_MS_MAX = 4_000;
const STEP_MS_MAX = 1_500;
/** More than any time-out between clusters, and less than the life of an id. Milliseconds. */
const WRONG_MS_MIN = 6_000;
const WRONG_MS_MAX = 20_000;
const POLL_MS = 50;
/** One site in so many stays away until the store has its waiting instances as pages, which takes up to 20 s. Milliseconds. */
const LONG_ABSENCE_EVERY = 3;
const LONG_ABSENCE_MS = 25_000;
/** Other faults make commands fail. */
const TRIES_MAX = 3;

export class Mistakes {
  /** Those that have not come to their end. */
  open = 0;
  readonly #fleet: SimFleet;
  readonly #random: Random;
  readonly #operator: Operator;
  readonly #faults: Faults;

  constructor(fleet: SimFleet, random: Random, operator: Operator, faults: Faults) {
    [this.#fleet, this.#random, this.#operator, this.#faults] = [fleet, random, operator, faults];
  }

  /** Those that need a standby are made by `promotions/`. */
  async make(mistake: Mistake): Promise<void> {
    const steps: Partial<Record<Mistake, () => Promise<boolean> | boolean>> = {
      lostAndActivated: () => this.#giveUp('activate'),
      removedAndAdded: () => this.#giveUp('add'),
      formerHomeReturns: () => this.#giveUp('nothing'),
      wrongClock: () => this.#setClock(),
      otherTimeZone: () => this.#addStranger(),
      clone: () => this.#startClone(),
      emptiedClone: () => this.#startClone((clone) => this.#cancelAll(clone)),
    };
    this.open++;
    await this.#fleet.pause(this.#random.integer(BEGIN_MS_MAX));
    if ((await steps[mistake]?.()) === true) this.#fleet.world.mark(`mistake.${mistake}`);
    this.open--;
  }

  /** A site fails, and the operator stops waiting for it. Then it returns with all its data. */
  async #giveUp(takeBack: 'activate' | 'add' | 'nothing'): Promise<boolean> {
    const [fleet, operator] = [this.#fleet, this.#operator];
    const members = [...fleet.seeds];
    const home = members.find((one) => one.brokers.some(({ leaders }) => leaders[0]?.state().fleet.list?.homeId === one.id));
    const cluster = takeBack === 'nothing' ? home : fleet.anyOf(members);
    const others = members.filter((other) => other !== cluster);
    if (cluster === undefined || others.length === 0) return false;
    const repair = this.#faults.takeAway(cluster);
    const step = async (change: 'force' | 'lost' | 'remove', of: SimCluster): Promise<boolean> => {
      for (let tries = 0; tries < TRIES_MAX; tries++) {
        await fleet.pause(this.#random.integer(STEP_MS_MAX));
        if ((await operator.change(change, of)) === undefined) return true;
      }
      return false;
    };
    let isMade = cluster !== home || (await step('force', fleet.anyOf(others)));
    if (isMade && takeBack !== 'nothing') isMade = await step('lost', cluster);
    if (isMade && takeBack === 'add') isMade = await step('remove', cluster);
    await fleet.pause(this.#random.integer(STEP_MS_MAX));
    repair();
    await fleet.pause(this.#random.integer(STEP_MS_MAX));
    if (takeBack === 'nothing') return isMade;
    if (isMade && this.#random.integer(LONG_ABSENCE_EVERY) === 0) await this.#restartLater(cluster);
    await operator.change(takeBack, cluster);
    return isMade;
  }

  /** Afterwards, instances that wait may be in the store only. */
  async #restartLater({ brokers }: SimCluster): Promise<void> {
    await this.#fleet.pause(LONG_ABSENCE_MS);
    for (const broker of brokers) broker.kill();
    for (const broker of brokers) broker.start();
    await this.#fleet.pause(BEGIN_MS_MAX);
  }

  /** It stays wrong. To a fleet, a clock that is behind is the same as the others being ahead. */
  #setClock(): boolean {
    const cluster = this.#anySingle();
    if (cluster === undefined) return false;
    this.#fleet.setClockAhead(cluster, cluster.brokers[0] as SimProcess, WRONG_MS_MIN + this.#random.integer(WRONG_MS_MAX - WRONG_MS_MIN));
    return true;
  }

  /** The list must never have it. */
  async #addStranger(): Promise<boolean> {
    const fleet = this.#fleet;
    const cluster = { id: fleet.clusters.length, site: '', partitionCount: 1, brokers: [] };
    const broker = fleet.newBroker(cluster, 'stranger', { timeZone: 'America/New_York' });
    for (broker.start(); broker.leaders.length === 0;) await fleet.pause(POLL_MS);
    await this.#operator.addStranger({ ...cluster, brokers: [broker] });
    broker.kill();
    return true;
  }

  /** The disk of a broker that runs is copied, and started on another machine with the same flags. */
  async #startClone(use?: (clone: SimProcess) => Promise<boolean>): Promise<boolean> {
    const cluster = this.#anySingle();
    if (cluster === undefined) return false;
    const clone = this.#fleet.newBroker(cluster, 'clone');
    clone.copyDiskOf(cluster.brokers[0] as SimProcess);
    await this.#fleet.pause(this.#random.integer(STEP_MS_MAX));
    this.#fleet.tell('operator', `starts a clone of cluster ${cluster.id}`);
    clone.start();
    const isUsed = use === undefined || (await use(clone));
    await this.#fleet.pause(BEGIN_MS_MAX + this.#random.integer(BEGIN_MS_MAX));
    clone.kill();
    return isUsed;
  }

  /** If other clusters believed the clone, this would close the subscriptions of the original's instances. */
  async #cancelAll(clone: SimProcess): Promise<boolean> {
    while (!clone.isReady || clone.leaders.length === 0) await this.#fleet.pause(POLL_MS);
    const { gateway } = clone;
    if (gateway === undefined) return false;
    this.#fleet.tell('operator', 'cancels the instances of the clone');
    const cancel = (processInstanceKey: bigint) =>
      submitCommand(cancelProcessInstance, CancelProcessInstanceRequest.fromPartial({ processInstanceKey }), gateway);
    return (await Promise.all(rootsOf({ brokers: [clone] }).map(cancel))).some((result) => !isProblem(result));
  }

  #anySingle(): SimCluster | undefined {
    const singles = this.#fleet.clusters.filter((one) => one.brokers.length === 1 && !this.#fleet.withStandby.has(one));
    return singles.length === 0 ? undefined : this.#fleet.anyOf(singles);
  }
}
