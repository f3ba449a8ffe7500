/**
 * Sets up the exporters of a broker and connects them to its replicas. The history (read model), the database that answers queries, is
 * written by an exporter too. So this also sets up the answering of queries, and the copying of a history to and from other brokers.
 */

import { join } from 'node:path';
import { partitionNumber } from '../../core/protocol/key.ts';
import { isProblem, type Problem } from '../../core/protocol/problem.ts';
import type { Member } from '../cluster/member.ts';
import type { LocalReplica } from '../cluster/replicas/local-replicas.ts';
import type { HealthComponent } from '../platform/health-component.ts';
import type { Logger } from '../platform/logger.ts';
import type { Platform } from '../platform/platform.ts';
import { threadFile } from '../platform/thread-file.ts';
import { brokerVersion } from '../platform/version.ts';
import type { ReplicaFate } from './exporters/exporter.ts';
import { ExporterChanges } from './exporters/exporter-changes.ts';
import { answerPositions, positionsOfOthers } from './exporters/exporter-positions.ts';
import { CLOSE_MS_DEFAULT, type ExporterSpec, READ_MODEL, readExporterSpec } from './exporters/exporter-spec.ts';
import type { ExporterStatus } from './exporters/exporter-thread.ts';
import { Exporters } from './exporters/exporters.ts';
import { CopyReceiver, type OtherReplicas } from './read-model/copy/copy-receiver.ts';
import { CopySender } from './read-model/copy/copy-sender.ts';
import { HistoryDamage } from './read-model/copy/history-damage.ts';
import { LocalAnswers } from './read-model/local-answers.ts';
import type { Retention } from './read-model/retention.ts';

/**
 * Longest wait for a thread that uses SQLite when it closes, in milliseconds. A statement cannot be interrupted, and the last one
 * moves the write-ahead log into the file. It takes long only while the disk hangs, and then the stop of the broker waits anyway.
 */
const SQLITE_CLOSE_MS = 300_000;
/**
 * Longest call of the exporter that writes the history to PostgreSQL, in milliseconds: an upgrade of its tables has many long statements,
 * each with a limit of its own. With SQLite, calls have no limit, because that thread must never be terminated. Each wait of SQLite has
 * one.
 */
const POSTGRES_CALL_MS = 3_600_000;

/** The options of the broker that concern exporters. The names are those of `Config`. */
interface ExportSettings {
  readonly dataDir: string;
  readonly clusterId: number;
  readonly exporter: readonly string[];
  readonly readModel: string;
  readonly keep: Retention;
  readonly keepFreePercent?: number | undefined;
}

export interface ExportingOptions {
  readonly settings: ExportSettings;
  readonly platform: Platform;
  readonly log: Logger;
  /** Its replicas must not be open yet. */
  readonly member: Member;
  /** Where a new replica gets a copy of the history. Undefined for a single broker. */
  readonly otherHistories: OtherReplicas | undefined;
}

/** Everything that reads the log of this broker for others. */
export class Exporting {
  readonly exporters: Exporters;
  /** Changes them for operators. */
  readonly changes: ExporterChanges;
  readonly #clusterId: number;
  /** Answers queries about the partitions of this broker; undefined with `--read-model off`. */
  readonly answers: LocalAnswers | undefined;
  /** Gives the history to brokers that lack it; undefined if this one has none, or shares it. */
  readonly copies: CopySender | undefined;
  readonly #receiver: CopyReceiver | undefined;

  constructor({ settings, platform, log, member, otherHistories: others }: ExportingOptions) {
    this.#clusterId = settings.clusterId;
    this.exporters = new Exporters({
      specs: specsOf(settings),
      program: threadFile(import.meta.url, 'exporter-worker'),
      folder: join(settings.dataDir, 'exporters'),
      clusterId: settings.clusterId,
      brokerVersion,
      trustedTime: member.clocks?.trustedTime,
      platform,
      log,
      positionsOfOthers: (name, partitionId) => positionsOfOthers(member, name, partitionId),
      exported: () => this.answers?.changed(),
      restore: async (partitionId, source, signal) => {
        const copied = this.#receiver?.receive({ partitionId, source, signal });
        if (copied === undefined || this.answers === undefined) return false;
        return await this.answers.leaveToOthers(partitionNumber(settings.clusterId, partitionId), copied);
      },
    });
    member.replicas.exportProgress = this.exporters;
    member.replicas.observe({
      opened: (replica) => this.#attach(replica),
      roleChanged: (partitionId, isLeader) => this.exporters.setLeading(partitionId, isLeader),
      removed: (partitionId, fate) => this.#detach(partitionId, fate),
    });
    member.requests.answer('exporterStates', async () => this.exporters.status());
    answerPositions(member, this.exporters);
    this.changes = new ExporterChanges({ exporters: this.exporters, log, member });
    const exporter = this.exporters.get(READ_MODEL);
    if (exporter === undefined) return;
    const { folder, spec } = exporter.settings;
    const damage = new HistoryDamage({
      clock: platform.clock,
      log,
      hasOtherReplicas: (id) => (member.replicas.byId.get(id)?.members().configuration.voters.length ?? 0) > 1,
      fetchCopy: (id) => exporter.replaceTarget(id),
    });
    this.answers = new LocalAnswers({
      damaged: (id, cause) => damage.found(id, cause),
      exporter,
      timers: platform.timers,
      leaderStatus: (number) => member.usable.all.find((partition) => partition.number === number)?.leaderStatus?.(),
      isLedByOther: (partitionId) =>
        member.otherBrokers().some(({ partitions }) => partitions.some(({ id, role }) => id === partitionId && role === 'leader')),
    });
    if (!spec.isForAllReplicas) return;
    this.copies = new CopySender(folder, platform.timers);
    if (others !== undefined) this.#receiver = new CopyReceiver({ folder, platform, log, others });
  }

  /** Resolves with a problem when an exporter cannot be created. */
  start(): Promise<Problem | undefined> {
    return this.exporters.start();
  }

  /** Begins to export a partition. */
  #attach({ partition, exportSource }: LocalReplica): void {
    const { id: partitionId, number } = partition;
    const numbers = { partitionId, number, deploymentPartition: partitionNumber(this.#clusterId, 1) };
    this.exporters.attach(numbers, exportSource);
    this.answers?.attach(partition, exportSource, numbers);
  }

  /** Ends the export of a partition that this broker has no replica of any more. */
  #detach(partitionId: number, fate: ReplicaFate): void {
    this.exporters.detach(partitionId, fate);
    this.answers?.detach(partitionNumber(this.#clusterId, partitionId));
  }

  /** The health of each exporter. The broker works without them. */
  components(): readonly HealthComponent[] {
    return this.exporters.status().map(({ name, state, reason, partitions }) => ({
      name: `exporter ${name}`,
      healthy: state === 'running' || state === 'paused',
      isOptional: true,
      reason: state === 'starting' ? 'is starting' : reason,
      completeSince: completeSince(partitions),
    }));
  }

  async close(): Promise<void> {
    await Promise.all([this.answers?.close(), this.copies?.close()]);
    await this.exporters.close();
  }
}

/** Returns since when the target is complete for all partitions. Null: it always was. Undefined: the exporter does not say. */
function completeSince(partitions: ExporterStatus['partitions']): string | null | undefined {
  const sinceMs = Math.max(...partitions.map((partition) => partition.completeSinceMs ?? Number.NaN));
  if (!Number.isFinite(sinceMs)) return undefined;
  return sinceMs === 0 ? null : new Date(sinceMs).toISOString();
}

function specsOf({ exporter, readModel, keep, keepFreePercent = 0 }: ExportSettings): readonly ExporterSpec[] {
  const specs = exporter.map(readExporterSpec).filter((spec): spec is ExporterSpec => !isProblem(spec));
  if (readModel === 'off') return specs;
  const isShared = readModel !== 'sqlite';
  const options = {
    keepMs: String(keep.keepMs),
    keepBytes: String(keep.keepBytes),
    keepFreePercent: String(keepFreePercent),
    ...(isShared && { url: readModel }),
  };
  const own = {
    name: READ_MODEL,
    module: READ_MODEL,
    start: 'history',
    isForAllReplicas: !isShared,
    holdBytes: Number.POSITIVE_INFINITY,
    closeMs: isShared ? CLOSE_MS_DEFAULT : SQLITE_CLOSE_MS,
    callMs: isShared ? POSTGRES_CALL_MS : Number.POSITIVE_INFINITY,
    valueTypes: [],
    recordTypes: [],
    options,
  } as const;
  return [own, ...specs];
}
