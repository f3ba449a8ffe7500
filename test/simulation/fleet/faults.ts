/** What goes wrong in a simulated fleet. Each fault ends by itself, or when all are ended. */
import type { Random } from '../../../broker/src/shell/platform/random.ts';
import { instant, type Part, type Span } from '../world/world.ts';
import type { Knobs } from './knobs.ts';
import { CLIENT_HOST, SITES, type SimCluster, type SimFleet } from './sim-fleet.ts';
import type { SimProcess } from './sim-process.ts';

export class Faults implements Part {
  /** Each fault, with the processes that it has stopped, or between which it has broken a line or a connection. */
  readonly outages: (Span & { readonly hosts: readonly string[] })[] = [];
  readonly #fleet: SimFleet;
  readonly #random: Random;
  readonly #knobs: Knobs;
  readonly #repairs = new Set<() => void>();

  constructor(fleet: SimFleet, random: Random, knobs: Knobs) {
    this.#fleet = fleet;
    this.#random = random;
    this.#knobs = knobs;
  }

  /** Draws the faults of the next `stepMs`. */
  act(stepMs: number): void {
    const fleet = this.#fleet;
    const { cutRate, resetRate, proxyRate, brokerRate, siteRate } = this.#knobs;
    const happens = (rate: number): boolean => this.#random.fraction() < (rate * stepMs) / 1000;
    fleet.strays.share = this.#knobs.strayShare;
    if (happens(cutRate)) this.#cutAny();
    if (happens(resetRate)) this.#reset();
    if (happens(proxyRate)) this.#stop([fleet.anyOf(fleet.proxies)]);
    if (happens(brokerRate)) this.#stop([fleet.anyOf(fleet.brokers)]);
    if (!happens(siteRate)) return;
    const site = fleet.anyOf(SITES);
    const inside = fleet.processes.filter(({ host }) => fleet.siteOf(host) === site);
    const outside = fleet.processes.filter((process) => !inside.includes(process));
    if (this.#random.integer(3) === 0) this.#cut(inside, outside, true);
    else this.#stop(inside);
  }

  heal(): void {
    this.#fleet.tell('fault', 'ALL END');
    this.#fleet.strays.share = 0;
    for (const repair of [...this.#repairs]) repair();
  }

  /** See `Knobs.outage`. Returns a function that brings it back. */
  takeAway({ brokers, site }: SimCluster): () => void {
    const fleet = this.#fleet;
    const { outage } = this.#knobs;
    const keepsProxy = (process: SimProcess): boolean =>
      outage === 'cutFromClusters' && fleet.proxies.includes(process) && fleet.siteOf(process.host) === site;
    const others = fleet.processes.filter((process) => !brokers.includes(process) && !keepsProxy(process));
    const repair = outage === 'killed' ? this.#stop(brokers, true, true) : this.#cut(brokers, others, true, true);
    return repair ?? (() => undefined);
  }

  /** Cuts a cluster or a proxy off from another one, or from all. */
  #cutAny(): void {
    const fleet = this.#fleet;
    const groups = [...fleet.clusters.map(({ brokers }) => brokers), ...fleet.proxies.map((proxy) => [proxy])];
    const one = fleet.anyOf(groups);
    const others = fleet.clusters.map(({ brokers }) => brokers).filter((group) => group !== one);
    const other = this.#random.integer(3) === 0 ? others.flat() : fleet.anyOf(others);
    const direction = this.#random.integer(4);
    if (direction === 0) this.#cut(other, one, false);
    else this.#cut(one, other, direction > 1);
  }

  #cut(senders: readonly SimProcess[], receivers: readonly SimProcess[], isBothWays: boolean, isHeld = false): () => void {
    const { lines } = this.#fleet.grpc;
    const pairs = senders.flatMap((from) => receivers.map((to) => [from.host, to.host] as const));
    const repairs = pairs.flatMap(([from, to]) => [lines.cut(from, to), ...(isBothWays ? [lines.cut(to, from)] : [])]);
    return this.#last(
      `CUT ${namesOf(senders)} ${isBothWays ? '<>' : '>'} ${namesOf(receivers)}`,
      [...senders, ...receivers],
      isHeld,
      () => {
        for (const repair of repairs) repair();
      },
    );
  }

  /** Clients keep their connections: a job that is lost on its way to a worker waits for its lease, as without a proxy. */
  #reset(): void {
    const sessions = [...this.#fleet.grpc.sessions].filter(({ client }) => client.host !== CLIENT_HOST);
    if (sessions.length === 0) return;
    const session = this.#fleet.anyOf(sessions);
    this.#fleet.world.mark('faults');
    this.#fleet.tell('fault', `RESET ${session.client.host} > ${session.server.endpoint.host}`);
    this.outages.push({ ...instant(this.#fleet.world.nowMs), hosts: [session.client.host, session.server.endpoint.host] });
    session.close(true);
  }

  #stop(processes: readonly SimProcess[], kills = this.#random.integer(2) === 0, isHeld = false): (() => void) | undefined {
    const running = processes.filter(({ state }) => state === 'running');
    if (running.length === 0) return undefined;
    const [stop, restart] = kills ? (['kill', 'start'] as const) : (['freeze', 'thaw'] as const);
    for (const process of running) process[stop]();
    return this.#last(`${stop.toUpperCase()} ${namesOf(running)}`, running, isHeld, () => {
      for (const process of running) process[restart]();
    });
  }

  /** Returns a function that ends the fault. `isHeld`: nothing else ends it. */
  #last(name: string, processes: readonly SimProcess[], isHeld: boolean, end: () => void): () => void {
    const { world } = this.#fleet;
    const outage = { fromMs: world.nowMs, untilMs: Infinity, hosts: processes.map(({ host }) => host) };
    this.outages.push(outage);
    const repair = (): void => {
      if (!this.#repairs.delete(repair) && !isHeld) return;
      this.#fleet.tell('fault', `end of ${name}`);
      outage.untilMs = world.nowMs;
      end();
    };
    world.mark('faults');
    this.#fleet.tell('fault', name);
    if (isHeld) return repair;
    this.#repairs.add(repair);
    const { scheduler } = this.#fleet;
    scheduler.at(scheduler.elapsedMs() + this.#random.integer(this.#knobs.faultMsMax), repair);
    return repair;
  }
}

function namesOf(processes: readonly SimProcess[]): string {
  return processes.map(({ host }) => host).join(',');
}
