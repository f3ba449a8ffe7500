/** Two clusters of real engines on the virtual clock, whose leaders can be killed and whose instance can be moved. */
import { Engine } from '../../../broker/src/core/engine/engine.ts';
import { MovingFleet } from '../../../broker/src/core/engine/testing/moving-fleet.suite.ts';
import { between, file, serviceTask } from '../../../broker/src/core/model/testing/bpmn-xml.ts';
import { clustersAway } from '../../../broker/src/core/protocol/key.ts';
import { LEVELS } from '../../../broker/src/core/protocol/levels.ts';
import type { AnyRecord } from '../../../broker/src/core/protocol/record.ts';
import type { Clock } from '../workers/clock.ts';

/** Time between two looks at what is due, ms. */
const TICK_MS = 100;

export const model = (id: string): string => file(between(id, serviceTask(id))).replace('id="process"', `id="${id}-process"`);

export class SimFleet extends MovingFleet {
  readonly #clock: Clock;
  readonly #originMs: number;
  #read = 0;
  /** Called after each command and tick. */
  readonly listeners = new Set<() => void>();
  /** No command is taken before this time. */
  downUntilMs = 0;

  constructor(clock: Clock) {
    super([2, 1], [model('main'), model('child')]);
    for (const [number, { config }] of this.engines)
      this.submit(clustersAway(number), 'PARTITION', 'RAISE_LEVEL', { level: LEVELS.max }, config.partitionId);
    this.#clock = clock;
    this.#originMs = this.nowMs;
    this.#tick();
  }

  /** Runs commands at the present time, and then what has become due. */
  at<T>(commands: () => T): T {
    this.nowMs = this.#originMs + Math.floor(this.#clock.nowMs);
    const result = commands();
    this.nowMs -= 1_000;
    this.pass(1);
    for (const listener of [...this.listeners]) listener();
    return result;
  }

  /** The events since the last call. */
  newEvents(): AnyRecord[] {
    const records = this.records.slice(this.#read).map(({ record }) => record);
    this.#read = this.records.length;
    return records.filter(({ recordType }) => recordType === 'EVENT');
  }

  /** Followers take over with what the logs have. */
  killLeaders(outageMs: number): void {
    this.downUntilMs = this.#clock.nowMs + outageMs;
    for (const [number, { config }] of this.engines) {
      const follower = new Engine(config);
      for (const { engine, record } of this.records) if (engine.config === config) follower.replay(record);
      this.engines.set(number, follower);
    }
  }

  #tick(): void {
    if (this.#clock.nowMs >= this.downUntilMs) this.at(() => {});
    this.#clock.after(TICK_MS, () => this.#tick());
  }
}
