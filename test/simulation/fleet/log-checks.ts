/** Reads the logs of a fleet, measures its periods, and asks the invariants. */
import type { Attempt } from '../world/world.ts';
import type { Actors } from './actors.ts';
import { Excuses, type Period } from './excuses.ts';
import { type Evidence, safetyViolation } from './invariants.ts';
import { brokenFeedPeriods, dyingPeriods } from './orphaned-leases.ts';

export class LogChecks {
  readonly excuses: Excuses;
  /** Are asked at each look, beside the lists and the kills. */
  readonly periodSources: (() => readonly Period[])[] = [];
  /** Are asked before those of every fleet. Each throws at what must never happen. */
  readonly invariants: ((evidence: Evidence) => void)[] = [];
  readonly #actors: Actors;

  constructor(actors: Actors) {
    this.#actors = actors;
    this.excuses = new Excuses(actors.world);
  }

  /** Waits until the logs have no such problem. What must never happen ends the seed at once. */
  holds(problem: (evidence: Evidence) => ReturnType<Attempt>): Promise<void> {
    const { world, fleet, logs, clients, workers, roamers } = this.#actors;
    const [{ excuses }, { times, clusters }] = [this, fleet];
    const evidence = { logs, excuses, times, clusters, clients, workers, roamers };
    return world.retry(async () => {
      await logs.catchUp(fleet.leaders.map(({ partition }) => partition));
      const ofList = logs.lists.periods(logs.versions, times.nowMs());
      const ofJobs = [...clusters.flatMap(dyingPeriods), ...brokenFeedPeriods(fleet)];
      excuses.periods = [...ofList, ...ofJobs, ...this.periodSources.flatMap((source) => source())];
      for (const invariant of this.invariants) invariant(evidence);
      const violation = safetyViolation(evidence);
      if (violation !== undefined) throw new Error(violation);
      return await problem(evidence);
    });
  }
}
