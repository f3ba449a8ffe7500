/**
 * A proxy's failure detector for one cluster: it is `up`, `silent` (probes go unanswered) or `down` (probes fail). The judgement depends on
 * no other cluster and no other proxy.
 */
import type { Clock } from '../../platform/clock.ts';
import type { HealthSigns } from './cluster-backend.ts';
import type { ClusterHealth } from './clusters.ts';

/** Time between two probes, ms. A cluster that is down gets every second one. */
export const PROBE_MS = 250;
/** Open calls end when the silence has lasted this many times the silence time-out. */
const GIVE_UP_FACTOR = 1.5;
/** When a gateway has known no leader for this many silence time-outs, the next address is tried. An election takes less. */
const LEADERLESS_FACTOR = 3;

export interface HealthActions {
  probe(): void;
  /** Ends the open calls, and connects to the next address. */
  reset(reason: string): void;
  changed(): void;
  hasOtherAddress(): boolean;
}

export class HealthJudge implements HealthSigns {
  health: ClusterHealth = 'down';
  /** Why it is not up. */
  reason = 'it has not answered yet';
  /** Whether it has answered or failed since the start of the proxy. */
  isJudged = false;
  isLeaderless = false;
  readonly #clock: Clock;
  readonly #silenceMs: number;
  readonly #actions: HealthActions;
  /**
   * The silence since the last answer. A tick adds at most two intervals, because answers may be there and unread when this
   * process has stood still.
   */
  #silentMs = 0;
  #countedMs: number;
  #ticks = 0;
  #leaderlessMs = 0;

  constructor(clock: Clock, silenceMs: number, actions: HealthActions) {
    this.#clock = clock;
    this.#silenceMs = silenceMs;
    this.#actions = actions;
    this.#countedMs = clock.monotonicMs();
  }

  received(isLeaderless = this.isLeaderless): void {
    this.#silentMs = 0;
    this.#countedMs = this.#clock.monotonicMs();
    const isNews = isLeaderless !== this.isLeaderless;
    this.isLeaderless = isLeaderless;
    if (this.health !== 'up' || isNews) this.#become('up', '');
  }

  failed(reason: string): void {
    this.#silentMs = 0;
    // A reset for silence fails the probe, too. The cluster is still silent.
    if (reason !== this.reason) this.#become('down', reason);
  }

  /** Call it every {@link PROBE_MS}. */
  tick(): void {
    const nowMs = this.#clock.monotonicMs();
    this.#silentMs += Math.min(nowMs - this.#countedMs, 2 * PROBE_MS);
    this.#countedMs = nowMs;
    // Half a tick is added, because the last answer came just after a probe and the count is a little short of whole ticks.
    const silentMs = this.#silentMs + PROBE_MS / 2;
    if (silentMs >= this.#silenceMs && this.health !== 'silent') this.#become('silent', `it has not answered for ${this.#silenceMs} ms`);
    if (silentMs >= this.#silenceMs * GIVE_UP_FACTOR) {
      this.#silentMs = 0;
      this.#actions.reset(this.reason);
    }
    // A broker that is cut off from its cluster keeps answering, while the cluster's other brokers may work.
    this.#leaderlessMs = this.health === 'up' && this.isLeaderless ? this.#leaderlessMs + PROBE_MS : 0;
    if (this.#leaderlessMs >= this.#silenceMs * LEADERLESS_FACTOR && this.#actions.hasOtherAddress()) {
      this.#leaderlessMs = 0;
      this.#actions.reset('its gateway knows no leader of any partition');
    }
    if (this.health !== 'down' || this.#ticks++ % 2 === 0) this.#actions.probe();
  }

  #become(health: ClusterHealth, reason: string): void {
    this.health = health;
    this.reason = reason;
    this.isJudged = true;
    this.#actions.changed();
  }
}
