/** The settings of the engine are records of the log. A leader keeps them in line with those of its broker. */
import { isDeepStrictEqual } from 'node:util';
import type { Engine } from '../../../../core/engine/engine.ts';
import { LEVELS } from '../../../../core/protocol/levels.ts';
import type { AnyCommand } from '../../../../core/protocol/record.ts';
import type { Value } from '../../../../core/protocol/value-types.ts';
import { partition } from '../../../../core/protocol/values/partition.ts';
import type { OpenPartitionOptions } from '../open-options.ts';
import type { LeaderTime } from './leader-time.ts';
import type { PartitionLoop } from './partition-loop.ts';

/** Most requests to other partitions of each kind that are repeated when the time of the log is set back. */
const REPEATED_MAX = 100_000;

/** The writer of PARTITION CONFIGURE for one leader. */
export class LogSettings {
  readonly #options: OpenPartitionOptions;
  readonly #loop: PartitionLoop;
  readonly #engine: Engine;
  readonly #time: LeaderTime;
  /** The pin that is on its way to the state. */
  #nextPin: string | undefined;

  constructor(options: OpenPartitionOptions, loop: PartitionLoop, engine: Engine, time: LeaderTime) {
    this.#options = options;
    this.#loop = loop;
    this.#engine = engine;
    this.#time = time;
  }

  /** Time zone, limits and the first feature level are written with the next command. Old data is raised at once. */
  align(): void {
    const value = this.#configure();
    const { partition: own } = this.#engine.state;
    if (own.isUsed && own.level < (this.#options.levels ?? LEVELS).min) this.#loop.submitInternal(commandOf(value));
    if (!this.#time.resetIfAsked()) return;
    // The next leader takes its time from the newest command.
    this.#loop.submitInternal(commandOf(value));
    // Requests without an answer would be repeated only when the clock has reached the time at which they were sent.
    for (const command of this.#engine.due(0, REPEATED_MAX, Number.MAX_SAFE_INTEGER)) this.#loop.submitInternal(command);
  }

  /** A pin is written at once, because a rolling update waits for it. Call again: the loop may refuse it. */
  writePin(pin: string): void {
    if (this.#nextPin !== undefined || pin === this.#engine.state.partition.configuration.pin) return;
    this.#nextPin = pin;
    void this.#loop.submit(commandOf(this.#configure()), { exempt: true }).then(({ kind }) => {
      this.#nextPin = undefined;
      if (kind === 'record') this.#options.log.info({ partition: this.#options.id, pin }, pin === '' ? OPENED : PINNED);
      else if (this.#loop.isOpen) this.align();
    });
  }

  /** Puts the settings in front of the next command. A pin that is on its way does not replace that: commands may be ahead of it. */
  #configure(): Value<'PARTITION'> {
    const value = this.#value();
    const { configuration } = this.#engine.state.partition;
    const isInForce = isDeepStrictEqual(value, { ...configuration, pin: value.pin });
    this.#loop.configure(isInForce ? undefined : commandOf(value));
    return value;
  }

  #value(): Value<'PARTITION'> {
    const { instanceLimits, firstLevel, clusterLevel, levels = LEVELS } = this.#options;
    return partition.codec.complete({
      timeZone: this.#time.timeZone,
      ...instanceLimits,
      level: this.#engine.levelToConfigure(firstLevel?.() ?? levels.max, clusterLevel?.()),
      pin: this.#nextPin ?? this.#engine.state.partition.configuration.pin,
    });
  }
}

const OPENED = 'the replicas of the partition may have different builds: answers wait until their events are committed';
const PINNED = 'all replicas of the partition have the same build';

function commandOf(value: Value<'PARTITION'>): AnyCommand {
  return { valueType: 'PARTITION', intent: 'CONFIGURE', key: -1, value };
}
