/**
 * The feature level of the cluster and the builds of its members, as far as one member knows them. The level says which records and formats
 * may be written. It only rises, when an operator finalizes a rolling upgrade.
 */
import type { BuildProperties } from '../../../core/membership/properties.ts';
import { type Build, levelRejection } from '../../../core/protocol/levels.ts';
import type { AnyCommand, AnyRecord } from '../../../core/protocol/record.ts';
import type { Logger } from '../../platform/logger.ts';
import type { Cancel, Timers } from '../../platform/timers.ts';

/** Time between two looks at the replicas while the level can still rise, in milliseconds. */
const POLL_MS = 1_000;

/** What a member tells about its software. */
export interface MemberBuild extends BuildProperties {
  /** The node id of a broker, or the name of a gateway. */
  readonly member: string;
  readonly alive: boolean;
}

/** Where a broker keeps its level, so that an older build refuses its data before it opens any. */
export interface LevelStore {
  /** 0 until a log has named one. */
  readonly level: number;
  setLevel(level: number): Promise<void>;
}

export interface FeatureLevelParts {
  readonly build: Build;
  /** Undefined for a gateway. */
  readonly store: LevelStore | undefined;
  readonly timers: Timers;
  readonly log: Logger;
  /** The levels in the logs of this member's replicas; 0 for one that was not used yet. */
  logged(): readonly number[];
}

export class FeatureLevel {
  readonly build: Build;
  /** The id of this member, and what it knows of the others. The member sets them. */
  member = '';
  others: () => readonly MemberBuild[] = () => [];
  readonly #parts: FeatureLevelParts;
  /** The highest level that an answer of a partition has named. Gossip takes a moment longer. */
  #answered = 0;
  #cancelPoll: Cancel | undefined;

  constructor(parts: FeatureLevelParts) {
    this.#parts = parts;
    this.build = parts.build;
  }

  /** The level in force, or the one with which a new cluster will process its first command. */
  get level(): number {
    return this.isKnown ? this.reached : this.common;
  }

  /** The highest level that any log is known to have, and at least this build's minimum: leaders raise older data to that at once. */
  get reached(): number {
    return Math.max(this.build.levels.min, this.#known);
  }

  /** False in the first moments of a new cluster, until a log has named its level. */
  get isKnown(): boolean {
    return this.#known > 0;
  }

  /** The highest level that all members support. A new cluster begins with it. */
  get common(): number {
    return Math.min(this.build.levels.max, ...this.others().flatMap(({ alive, levelMax }) => (alive ? levelMax : [])));
  }

  /** For gossip. It has only the level of this member's own data, so a gateway cannot carry one into another cluster. */
  get properties(): BuildProperties {
    const { id: build, levels } = this.build;
    return { build, levelMin: levels.min, levelMax: levels.max, level: Math.max(this.#parts.store?.level ?? 0, ...this.#parts.logged()) };
  }

  /** For the handshake between members, which refuses a member whose build does not support the level in force. */
  get hello(): BuildProperties {
    return { ...this.properties, level: this.#known };
  }

  get #known(): number {
    return Math.max(this.properties.level, this.#answered, ...this.others().map(({ level }) => level));
  }

  /** All members, this one first. */
  builds(): readonly MemberBuild[] {
    return [{ ...this.properties, member: this.member, alive: true }, ...this.others()];
  }

  /** Returns the rejection of a command above the level. It must not be sent: an older leader would misread it. */
  refusalOf(command: AnyCommand): AnyRecord | undefined {
    const { levels } = this.build;
    // The stored level is checked first: it is never above the level in force, and computing that one visits all members.
    return levels.above(Math.max(levels.min, this.#parts.store?.level ?? 0), command) && levelRejection(levels, this.level, command);
  }

  /** A partition has answered with this level. */
  learn(level: number): void {
    this.#answered = Math.max(this.#answered, level);
  }

  /** Stores the level of the replicas now, and again whenever it rises. Call it when a replica has opened. */
  follow(): void {
    this.#cancelPoll?.();
    void this.#store();
    const isOpen = (this.#parts.store?.level ?? 0) < this.build.levels.max;
    if (isOpen) this.#cancelPoll = this.#parts.timers.schedule(POLL_MS, () => this.follow());
  }

  /** Resolves when the level is stored. */
  close(): Promise<void> {
    this.#cancelPoll?.();
    return this.#store();
  }

  /** A failure is only logged: an older build would still find the level in the replicas, and refuse them. */
  async #store(): Promise<void> {
    const { store, log } = this.#parts;
    const { level } = this.properties;
    if (store === undefined || level <= store.level) return;
    try {
      await store.setLevel(level);
    } catch (error) {
      log.warn({ featureLevel: level }, `the feature level cannot be written to the data folder: ${String(error)}`);
    }
  }
}
