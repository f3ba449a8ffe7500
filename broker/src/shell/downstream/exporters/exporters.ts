/** All exporters of a broker. */
import { join } from 'node:path';
import type { Problem } from '../../../core/protocol/problem.ts';
import type { ExportSource } from '../../partition/replica/records/export-source.ts';
import type { ExportedPartition, ReplicaFate } from './exporter.ts';
import { ALERTS, type ExporterSpec, READ_MODEL } from './exporter-spec.ts';
import { type ExporterParts, type ExporterStatus, ExporterThread } from './exporter-thread.ts';
import type { ThreadSettings } from './thread-messages.ts';

/** What operators can do with an exporter. */
export const EXPORTER_ACTIONS = ['pause', 'resume', 'drop', 'skip'] as const;
export type ExporterAction = (typeof EXPORTER_ACTIONS)[number];

/** What an operator does with an exporter. */
export interface ExporterChange {
  readonly name: string;
  readonly action: ExporterAction;
  /** Name of the operator. Undefined: the broker does not ask who calls. */
  readonly caller: string | undefined;
}

/** Positions by the names of exporters. */
export type ExportedPositions = Readonly<Record<string, number>>;

/** What {@link Exporters} need. */
export interface ExportersOptions extends ExporterParts {
  readonly specs: readonly ExporterSpec[];
  /** Each exporter gets a folder in it. */
  readonly folder: string;
  readonly clusterId: number;
  readonly brokerVersion: string;
  readonly trustedTime: ThreadSettings['trustedTime'];
}

/** The exporters of a broker. Each works on its own, so a slow one delays no other. */
export class Exporters {
  #threads: readonly ExporterThread[];

  constructor(options: ExportersOptions) {
    const { specs, folder, clusterId, brokerVersion, trustedTime } = options;
    this.#threads = specs.map(
      (spec) => new ExporterThread({ spec, folder: join(folder, spec.name), clusterId, brokerVersion, trustedTime }, options),
    );
  }

  /** Starts all exporters. Resolves with a problem if one of them cannot be created. */
  async start(): Promise<Problem | undefined> {
    const problems = await Promise.all(this.#threads.map((thread) => thread.start()));
    return problems.find((problem) => problem !== undefined);
  }

  /** Begins to export a partition. */
  attach(partition: ExportedPartition, source: ExportSource): void {
    for (const thread of this.#threads) thread.attach(partition, source);
  }

  /** Ends the export of a partition that this broker has no replica of any more. */
  detach(partitionId: number, fate: ReplicaFate): void {
    for (const thread of this.#threads) thread.detach(partitionId, fate);
  }

  /** Tells the exporters whether this broker leads a partition. Only the leader exports to a target that all brokers share. */
  setLeading(partitionId: number, isLeading: boolean): void {
    for (const thread of this.#threads) thread.setLeading(partitionId, isLeading);
  }

  /** How far the exporters of this broker are with a partition that it leads, by name. */
  durablePositions(partitionId: number): ExportedPositions {
    const positions = this.#threads.map((thread) => [thread.name, thread.durablePosition(partitionId)] as const);
    return Object.fromEntries(positions.filter((entry): entry is [string, number] => entry[1] !== undefined));
  }

  /** On a follower: stores the positions that the partition's leader has exported. */
  learn(partitionId: number, positions: ExportedPositions): void {
    for (const thread of this.#threads) {
      const position = positions[thread.name];
      if (position !== undefined) thread.learn(partitionId, position);
    }
  }

  /** Position of a partition up to which no exporter of records needs the log. */
  neededAfter(partitionId: number): number {
    return neededAfter(this.#threads.filter(exportsRecords), partitionId);
  }

  /** The same for the exporters that post alerts. */
  alertedPosition(partitionId: number): number {
    return neededAfter(
      this.#threads.filter((thread) => !exportsRecords(thread)),
      partitionId,
    );
  }

  /** Names the exporters that need records before a position, each with the remedy. */
  explain(partitionId: number, position: number): readonly string[] {
    // A history on this broker's disk is left out: if the disk is full, its lag is a consequence and not the cause.
    const remote = this.#threads.filter((thread) => exportsRecords(thread) && !thread.settings.spec.isForAllReplicas);
    return remote
      .filter((thread) => thread.neededAfter(partitionId) + 1 < position)
      .map(({ name }) =>
        name === READ_MODEL
          ? "The log is kept for the history in PostgreSQL, which is behind: 'millrace admin exporter' says why"
          : `The log is kept for the exporter '${name}', which is behind: repair its target or resume it, or give up its records with 'millrace admin exporter ${name} drop'`,
      );
  }

  get(name: string): ExporterThread | undefined {
    return this.#threads.find((thread) => thread.name === name);
  }

  status(): readonly ExporterStatus[] {
    return this.#threads.map((thread) => thread.status());
  }

  /**
   * Pauses an exporter, resumes it, or drops it until the next start of the broker. The log is kept for a paused one, but not for a dropped
   * one. `skip` gives up the record at which the exporter is failing. Returns false if there is no exporter of this name.
   */
  async act(name: string, action: ExporterAction): Promise<boolean> {
    const thread = this.get(name);
    if (thread === undefined) return false;
    if (action === 'skip') thread.skip();
    else if (action !== 'drop') thread.pause(action === 'pause');
    else {
      this.#threads = this.#threads.filter((one) => one !== thread);
      await thread.close();
    }
    return true;
  }

  async close(): Promise<void> {
    await Promise.all(this.#threads.map((thread) => thread.close()));
  }
}

function exportsRecords({ settings }: ExporterThread): boolean {
  return settings.spec.module !== ALERTS;
}

function neededAfter(threads: readonly ExporterThread[], partitionId: number): number {
  return Math.min(Number.MAX_SAFE_INTEGER, ...threads.map((thread) => thread.neededAfter(partitionId)));
}
