/**
 * Writes the engine's settings to the log, so that every replica and every replay uses the same: the time zone, the limits of an instance,
 * the feature level, and the "pin", which names the build that all replicas run, or is empty while they differ.
 */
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

  /**
   * Brings the log in line with this broker's settings. A change is written with the next command, unless the stored data is below the
   * lowest supported feature level, or the operator resets the log's time.
   */
  align(): void {
    const value = this.#configure();
    const { partition: own } = this.#engine.state;
    if (own.isUsed && own.level < (this.#options.levels ?? LEVELS).min) this.#loop.submitInternal(commandOf(value));
    if (!this.#time.resetIfAsked()) return;
    // Write a command with the reset time at once, because the next leader takes its time from the newest command.
    this.#loop.submitInternal(commandOf(value));
    // Repeat unanswered requests to other partitions now. Otherwise they would wait until the clock has caught up with their old times.
    for (const command of this.#engine.due(0, REPEATED_MAX, Number.MAX_SAFE_INTEGER)) this.#loop.submitInternal(command);
  }

  /**
   * Writes a new pin without waiting for another command, because a rolling upgrade waits for it. The loop may refuse it, so call this
   * regularly.
   */
  writePin(pin: string): void {
    if (this.#nextPin !== undefined || pin === this.#engine.state.partition.configuration.pin) return;
    this.#nextPin = pin;
    void this.#loop.submit(commandOf(this.#configure()), { exempt: true }).then(({ kind }) => {
      this.#nextPin = undefined;
      if (kind === 'record') this.#options.log.info({ partition: this.#options.id, pin }, pin === '' ? OPENED : PINNED);
      else if (this.#loop.isOpen) this.align();
    });
  }

  /**
   * Makes the loop write the settings before the next command, if they differ. It does so even while {@link writePin} is under way, because
   * other commands may be ahead of that one in the inbox.
   */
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
