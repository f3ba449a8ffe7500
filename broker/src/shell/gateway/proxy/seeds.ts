/** Finds the list of a fleet at the addresses that a proxy is started with, and founds the fleet if there is none. */
import { FleetService, type ListClustersResponse } from '@millrace/proto/v1/fleet';
import type { FleetList } from '../../../core/protocol/fleet-list.ts';
import { isProblem, type Problem } from '../../../core/protocol/problem.ts';
import { status } from '../../../core/protocol/status.ts';
import type { CallFailure, Channel, OpenChannel } from '../fleet/channel.ts';
import { listOfMessage } from '../fleet/fleet-list.ts';

/** Time-outs of the query for a cluster's list, and of the founding of a fleet, ms. */
export const REPORT_TIMEOUT_MS = 3000;
const FOUND_TIMEOUT_MS = 30_000;

/** One cluster of `--clusters`. */
export interface Seed {
  readonly site: string;
  readonly addresses: readonly string[];
}

/** Why there is no list. `isLasting`: a retry will not help, so an operator must act. */
export interface SeedProblem extends Problem {
  readonly isLasting: boolean;
}

interface Asked extends Seed {
  readonly channel: Channel;
  readonly answer: ListClustersResponse | CallFailure;
}

/** Reads `[SITE=]HOST:PORT[+HOST:PORT...]`. */
export function seedOf(text: string): Seed {
  const at = text.indexOf('=');
  return { site: text.slice(0, Math.max(at, 0)), addresses: text.slice(at + 1).split('+') };
}

export class Seeds {
  readonly #seeds: readonly (Seed & { readonly channel: Channel })[];

  constructor(seeds: readonly Seed[], openChannel: OpenChannel) {
    this.#seeds = seeds.map((seed) => ({ ...seed, channel: openChannel(seed.addresses) }));
  }

  /** Calls `found` with each list as it arrives, so that a silent cluster delays nothing. Resolves with the answers. */
  ask(found: (list: FleetList, seed: Seed) => void): Promise<readonly Asked[]> {
    return Promise.all(
      this.#seeds.map(async (seed) => {
        const answer = await seed.channel.call(FleetService.listClusters, { localOnly: true }, { timeoutMs: REPORT_TIMEOUT_MS });
        if (!isProblem<CallFailure>(answer) && answer.list !== undefined) found(listOfMessage(answer.list), seed);
        return { ...seed, answer };
      }),
    );
  }

  /**
   * Founds a fleet, provided that all clusters have answered and none has a list. If some answers were enough, the proxies of two sites
   * that are cut off from each other would found two fleets.
   */
  async found(asked: readonly Asked[]): Promise<FleetList | SeedProblem> {
    const own: (Asked & { readonly id: number })[] = [];
    for (const seed of asked) {
      const { answer } = seed;
      if (!isProblem<CallFailure>(answer)) own.push({ ...seed, id: answer.reports[0]?.clusterId ?? 0 });
      else if (answer.code !== status.UNIMPLEMENTED) return unanswered(seed, answer);
    }
    // All proxies that start at once ask the same cluster.
    own.sort((left, right) => left.id - right.id);
    const twin = own.findIndex(({ id }, index) => own[index + 1]?.id === id);
    const [first, second] = own.slice(Math.max(twin, 0));
    if (first === undefined)
      return { problem: 'no cluster of --clusters can be the home of a fleet: name one of this release, too', isLasting: true };
    if (twin >= 0 && second !== undefined) return sameId(first, second, own);
    const clusters = asked.map(({ site, addresses, answer }) => ({ site, addresses: [...addresses], foreign: isProblem(answer) }));
    const answer = await first.channel.call(FleetService.foundFleet, { clusters }, { timeoutMs: FOUND_TIMEOUT_MS });
    if (!isProblem<CallFailure>(answer))
      return answer.list === undefined ? { problem: 'the fleet has no list yet', isLasting: false } : listOfMessage(answer.list);
    return { problem: `the fleet cannot be founded: ${answer.problem}`, isLasting: LASTING.has(answer.code) };
  }

  /** Drops the connections. The next query makes them again. */
  rest(): void {
    for (const { channel } of this.#seeds) channel.reset('the list is known');
  }

  close(): void {
    for (const { channel } of this.#seeds) channel.close();
  }
}

const LASTING: ReadonlySet<number> = new Set([
  status.INVALID_ARGUMENT,
  status.FAILED_PRECONDITION,
  status.UNAUTHENTICATED,
  status.PERMISSION_DENIED,
]);

function unanswered({ addresses }: Seed, { code, problem }: CallFailure): SeedProblem {
  const name = `the cluster at ${addresses.join('+')}`;
  if (code !== status.UNAUTHENTICATED && code !== status.PERMISSION_DENIED)
    return { problem: `no cluster has sent the list of a fleet, and founding one needs ${name}: ${problem}`, isLasting: false };
  const remedy = 'Give the proxy --fleet-credentials-file or --fleet-tls-certificate, with a name that may `forward`';
  return { problem: `${name} refuses this proxy: ${problem}. ${remedy}`, isLasting: true };
}

function sameId(first: Seed & { readonly id: number }, second: Seed, all: readonly { readonly id: number }[]): SeedProblem {
  const [one, other] = [first.addresses.join('+'), second.addresses.join('+')];
  let free = 0;
  while (all.some(({ id }) => id === free)) free++;
  const remedy = `Start one of them with --cluster-id ${free} and an empty data folder. If both addresses lead to one cluster, write ${one}+${other}`;
  return {
    problem: `the clusters at ${one} and ${other} both have the id ${first.id}, so their keys would collide. ${remedy}`,
    isLasting: true,
  };
}
