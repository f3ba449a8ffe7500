/**
 * What a forced promotion may lose: calls from the time that it has printed until the former site is dead or refused by all. Any
 * other create must have its instance, and any later message must arrive.
 */
import { GatewayService } from '@millrace/proto/gateway';
import { createSimClock } from '../../../broker/src/shell/platform/simulated/sim-clock.ts';
import type { Ask } from '../fleet/clients.ts';
import type { Evidence } from '../fleet/invariants.ts';
import type { Actors } from '../fleet/world.ts';

/** A leader answers before it writes the events, which the archive needs. Milliseconds. */
const EVENTS_MS_MAX = 300;
/** These travel between clusters, and one that was under way may count twice. */
const DELIVERED: readonly string[] = ['paid', 'ordered', 'audit'];

export class Losses {
  readonly #actors: Actors;
  /** By the clocks of the brokers, and a moment late. */
  readonly #acknowledgedMs = new Map<Ask, number>();
  #cutMs = Number.POSITIVE_INFINITY;
  /** Calls from this label on cannot have reached a former site. */
  #firstSafe = 0;
  #wasExposed = true;
  /** So many of the first completions may have been sent to a former site. */
  #exposedCompletions = 0;

  constructor(actors: Actors) {
    this.#actors = actors;
  }

  /** `isExposed`: a call that is made now may reach a site that is, or will be, replaced. */
  observe(isExposed: boolean): void {
    const { clients, workers, fleet } = this.#actors;
    const nowMs = createSimClock(fleet.scheduler).nowMs();
    for (const ask of clients.asks)
      if (ask.outcome === 'acknowledged' && !this.#acknowledgedMs.has(ask)) this.#acknowledgedMs.set(ask, nowMs);
    if (isExposed || this.#wasExposed) [this.#firstSafe, this.#exposedCompletions] = [clients.asks.length, workers.completions.length];
    this.#wasExposed = isExposed;
  }

  cutAt(untilMs: number): void {
    this.#cutMs = Math.min(this.#cutMs, untilMs - EVENTS_MS_MAX);
  }

  /**
   * A promotion ends the leases that it finds. Two kinds of jobs wait for their timeout: one that was moving with its lease, and
   * one that the standby has given out, and whose completion a former site has answered. A worker cannot tell who has answered, so
   * this covers every completion that was sent while a former site could be reached.
   */
  #endOrphanedLeases(): void {
    const { fleet, logs, workers } = this.#actors;
    for (const { job, endedMs } of logs.instances.values()) {
      if (job === undefined || endedMs !== undefined) continue;
      const place = workers.completions.lastIndexOf(job.key);
      const isLeasedBefore = (job.leasedMs ?? Infinity) <= this.#cutMs + EVENTS_MS_MAX;
      const wasMoving = logs.moves.frozenJobs.has(job.key) && (isLeasedBefore || workers.completed.has(job.key));
      const wentAstray = !isLeasedBefore && place >= 0 && place < this.#exposedCompletions;
      if (wasMoving || wentAstray) void fleet.call(GatewayService.updateJobTimeout, { jobKey: job.key, timeout: 1n });
    }
  }

  /** Takes out of the evidence what is not promised. */
  judge(evidence: Evidence): { readonly evidence: Evidence; readonly unfinished: string | undefined } {
    const { clients, workers, logs, roamers } = this.#actors;
    const isSafe = (ask: Ask): boolean => ask.label >= this.#firstSafe || (this.#acknowledgedMs.get(ask) ?? Infinity) < this.#cutMs;
    const asks = clients.asks
      .filter(({ effect }) => !DELIVERED.includes(effect))
      .map((ask): Ask => (isSafe(ask) || ask.outcome === 'refused' ? ask : { ...ask, outcome: 'unknown' }));
    // The jobs of the lost time run again, and the partitions that have lost a signal's receipt may get it again.
    workers.completedTwice.length = 0;
    logs.signals.length = 0;
    this.#endOrphanedLeases();
    roamers.forget((firstKey) => !logs.instances.has(firstKey));
    const waits = logs.of('wait').map(({ variables }) => variables);
    const missed = clients.asks
      .slice(this.#firstSafe)
      .find(
        ({ effect, outcome, label, key }) =>
          effect === 'paid' &&
          outcome === 'acknowledged' &&
          !waits.some(({ paid }) => paid === label) &&
          waits.some((one) => one.key === key && one.paid === undefined),
      );
    return {
      evidence: { ...evidence, clients: Object.create(clients, { asks: { value: asks } }), wasLost: true, wasForced: true },
      unfinished: missed && `message lost: message ${missed.label} was published after the loss, and does not reach its instance`,
    };
  }
}
