/** Asks all clusters of a fleet at once, and finds the newest list among their answers. */

import { type FleetEntry, isNewerList } from '../../../core/protocol/fleet-list.ts';
import { isProblem } from '../../../core/protocol/problem.ts';
import { status } from '../../../core/protocol/status.ts';
import type { Fleet, Inspection } from '../service/context/cluster-link.ts';
import { type Refusal, refuse } from '../service/requests/refusal.ts';
import { scatter } from '../service/routing/scatter.ts';
import type { Clusters } from './clusters.ts';
import { identityProblem, memberProblem, nameOf } from './member-checks.ts';

export class Survey {
  /** What the cluster with the newest list knows. */
  readonly fleet: Fleet;
  readonly #answers: ReadonlyMap<number, Inspection | Refusal>;

  private constructor(fleet: Fleet, answers: ReadonlyMap<number, Inspection | Refusal>) {
    this.fleet = fleet;
    this.#answers = answers;
  }

  /** `known`: what any cluster of the fleet knows. */
  static async of(clusters: Clusters, known: Fleet): Promise<Survey> {
    const answers = new Map<number, Inspection | Refusal>();
    let fleet = known;
    const unasked = (): FleetEntry[] => fleet.list.clusters.filter(({ id, isForeign }) => !isForeign && !answers.has(id));
    // A newer list may have further clusters.
    for (let entries = unasked(); entries.length > 0; entries = unasked()) {
      const replies = await scatter<FleetEntry, Inspection>(entries, (entry) => clusters.of(entry).inspect());
      for (const { target, failure } of replies.failures) answers.set(target.id, failure);
      for (const { target, answer: seen } of replies.answers) {
        answers.set(target.id, seen);
        if (seen.fleet?.list.fleetId === fleet.list.fleetId && isNewerList(seen.fleet.list, fleet.list)) fleet = seen.fleet;
      }
    }
    return new Survey(fleet, answers);
  }

  /** What a cluster has answered, or why that does not count: it must be the cluster that the list names, with the listed data. */
  member(entry: FleetEntry): Inspection | Refusal {
    return this.#checked(entry, memberProblem);
  }

  /** The same, also if it was restored from a backup. */
  identified(entry: FleetEntry): Inspection | Refusal {
    return this.#checked(entry, identityProblem);
  }

  /** All clusters that have answered and are the ones that the list names. */
  members(): readonly { readonly entry: FleetEntry; readonly seen: Inspection }[] {
    return this.fleet.list.clusters.flatMap((entry) => {
      const seen = this.member(entry);
      return isProblem(seen) ? [] : { entry, seen };
    });
  }

  #checked(entry: FleetEntry, problemOf: typeof memberProblem): Inspection | Refusal {
    const seen = this.#answers.get(entry.id);
    if (seen === undefined) return refuse(status.FAILED_PRECONDITION, `${nameOf(entry)} is foreign, and knows nothing of the fleet`);
    if (isProblem(seen)) return refuse(status.UNAVAILABLE, `${nameOf(entry)} does not answer (${seen.problem})`);
    const problem = problemOf(this.fleet.list, entry, seen);
    return problem === undefined ? seen : refuse(status.FAILED_PRECONDITION, problem);
  }
}
