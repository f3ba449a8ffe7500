/**
 * Runs one exporter from the broker's side: starts its worker thread, restarts it when it ends or hangs, and keeps a feed for each
 * partition, which sends the log to the thread. The target is the system that the exporter writes to. The history (read model) is an
 * exporter too.
 */
import { Worker } from 'node:worker_threads';
import type { Problem } from '../../../core/protocol/problem.ts';
import type { ExportSource } from '../../partition/replica/records/export-source.ts';
import type { Logger } from '../../platform/logger.ts';
import type { Platform } from '../../platform/platform.ts';
import type { CatchUp } from './collection-delay.ts';
import { deadLetterPath } from './dead-letters.ts';
import { errorText } from './error-text.ts';
import { ExportTroubles, type Failure, NO_PARTITION } from './export-troubles.ts';
import type { BatchSize, ExportedPartition, ReplicaFate } from './exporter.ts';
import { READ_MODEL } from './exporter-spec.ts';
import { type FeedStatus, PartitionFeed, type Recalled } from './partition-feed.ts';
import { StoredPositions } from './stored-positions.ts';
import type { FailingJobs, FromExport, FromThread, ThreadSettings, ToThread, UnservedJobs } from './thread-messages.ts';

/** The heap of the history's thread: a quarter of V8's default young generation. The default would save less than a tenth of its time. */
const HISTORY_LIMITS = { maxYoungGenerationSizeMb: 12 };
/** Pause before a thread that has ended is started again, or a feed that was interrupted, in milliseconds. */
const RESTART_MS = 1_000;
/** An exporter that has records and is silent for longer is failing, in milliseconds. */
const SILENCE_MS_MAX = 30_000;
/** Time between two looks for silent exporters, in milliseconds. */
const POLL_MS = 5_000;
/**
 * A call that was ended gets twice the time when it is repeated, up to so many times the limit. So an exporter that is
 * only slow gets on.
 */
const TIMEOUT_FACTOR_MAX = 16;

/** The state of an exporter for operators. */
export interface ExporterStatus extends Failure {
  readonly name: string;
  /** `failing`: the target refuses records or does not answer, or they cannot be read. */
  readonly state: 'starting' | 'running' | 'failing' | 'paused';
  /** Records that were written to the dead-letter file, since the start of the broker. */
  readonly deadLetters: number;
  readonly partitions: readonly FeedStatus[];
  /** Only of a history in PostgreSQL, which all brokers share. */
  readonly isSharedHistory?: boolean;
}

/** What the exporters need of the broker. */
export interface ExporterParts {
  /** The program of the thread. */
  readonly program: URL;
  readonly platform: Pick<Platform, 'clock' | 'timers'>;
  readonly log: Logger;
  /** Records of a partition were exported. */
  exported(): void;
  /**
   * Brings a target up to date when the log no longer has what it lacks. Resolves with false if that is not
   * possible; then the target gets the state. Only for exporters with a target for each replica.
   */
  restore(partitionId: number, source: ExportSource, signal: AbortSignal): Promise<boolean>;
  /** Resolves with the positions that other brokers have stored for an exporter, as far as they answer. */
  positionsOfOthers(name: string, partitionId: number): Promise<readonly number[]>;
}

/** An exporter that runs until {@link close}. */
export class ExporterThread {
  readonly settings: ThreadSettings;
  readonly #parts: ExporterParts;
  readonly #partitions = new Map<number, { readonly partition: ExportedPartition; readonly source: ExportSource }>();
  readonly #feeds = new Map<number, PartitionFeed>();
  /** Partitions that this broker leads. */
  readonly #led = new Set<number>();
  /** Partitions that this broker has begun to lead, while it asks the other brokers for the exporter's position. */
  readonly #recalling = new Map<number, Promise<void>>();
  /** Partitions whose target was found changed, and has taken no records since. */
  readonly #changed = new Set<number>();
  readonly #positions: StoredPositions;
  readonly #troubles: ExportTroubles;
  #worker: Worker | undefined;
  #state: 'starting' | 'running' | 'closing' = 'starting';
  /** A thread that was ready once is started again when it ends. */
  #wasReady = false;
  #lastFeedId = 0;
  #deadLetters = 0;
  /** The current multiple of the time limit of a call. It doubles after each time-out, up to {@link TIMEOUT_FACTOR_MAX}. */
  #timeoutFactor = 1;
  /** Whether the thread is being ended because a call took too long. */
  #isOverdue = false;
  #batch: BatchSize = { bytes: 0, delayMs: 0 };
  #isPaused = false;
  #closed: () => void = () => undefined;
  #endWatch: () => void = () => undefined;

  constructor(settings: ThreadSettings, parts: ExporterParts) {
    this.settings = settings;
    this.#parts = parts;
    const facts = { exporter: this.name };
    this.#positions = new StoredPositions(settings.folder, (message) => parts.log.warn(facts, message));
    this.#troubles = new ExportTroubles(parts.platform.clock, (level, message) => parts.log[level](facts, message));
    this.#watch();
  }

  get name(): string {
    return this.settings.spec.name;
  }

  /** Starts the thread. Resolves when the exporter was created, or with the reason why it cannot be. */
  start(): Promise<Problem | undefined> {
    return new Promise((resolve) => {
      const worker = new Worker(this.#parts.program, {
        workerData: this.settings,
        name: this.name,
        resourceLimits: this.settings.spec.module === READ_MODEL ? HISTORY_LIMITS : {},
      });
      this.#worker = worker;
      worker.unref();
      let failure = 'its thread has ended';
      worker.on('error', (error) => {
        failure = errorText(error);
      });
      worker.on('exit', () => {
        resolve({ problem: `exporter '${this.name}' cannot start: ${failure}` });
        this.#ended(failure);
      });
      worker.on('message', (message: FromThread) => {
        if (message.kind !== 'ready') return this.#receive(message);
        if (this.#state === 'closing') return resolve(undefined);
        this.#batch = message.batch;
        this.#state = 'running';
        this.#wasReady = true;
        this.#troubles.succeeded(NO_PARTITION, 'open');
        for (const partitionId of this.#partitions.keys()) this.#feed(partitionId);
        resolve(undefined);
      });
    });
  }

  /** Exports a partition while this broker leads it. The read model is there for each replica. */
  attach(partition: ExportedPartition, source: ExportSource): void {
    this.#partitions.set(partition.partitionId, { partition, source });
    if (this.settings.spec.start === 'now')
      this.#positions.noteStart(partition.partitionId, Math.max(source.lastPosition, source.committedPosition));
    if (this.#state === 'running') this.#feed(partition.partitionId);
  }

  /** This broker leads a partition from now on, or does not any more. */
  setLeading(partitionId: number, isLeading: boolean): void {
    if (this.#led.has(partitionId) === isLeading) return;
    if (isLeading) this.#led.add(partitionId);
    else this.#led.delete(partitionId);
    if (this.settings.spec.isForAllReplicas) return;
    if (!isLeading) return this.#leave(partitionId);
    this.#askOthers(partitionId);
    if (this.#state === 'running') this.#feed(partitionId);
  }

  /** Whether this broker exports a partition that it has, because it leads it or because each replica is exported. */
  isExporting(partitionId: number): boolean {
    return this.settings.spec.isForAllReplicas || this.#led.has(partitionId);
  }

  /**
   * On a follower: stores the position that the leader has exported. A new leader goes on from there, and the log up to it may be deleted.
   */
  learn(partitionId: number, position: number): void {
    if (!this.#partitions.has(partitionId) || this.isExporting(partitionId) || position === this.#positions.position(partitionId)) return;
    this.#positions.set(partitionId, position);
    this.#parts.exported();
  }

  /** Ends the export of a partition that this broker has no replica of any more. */
  detach(partitionId: number, fate: ReplicaFate): void {
    this.#leave(partitionId, fate);
    this.#partitions.delete(partitionId);
    this.#led.delete(partitionId);
    this.#positions.forget(partitionId);
  }

  /** Position of a partition up to which this exporter does not need the log. */
  neededAfter(partitionId: number): number {
    const feed = this.#feeds.get(partitionId);
    if (feed !== undefined) return feed.neededAfter;
    const source = this.#partitions.get(partitionId)?.source;
    const heldAfter = source === undefined ? 0 : source.firstPositionWithin(this.settings.spec.holdBytes) - 1;
    return Math.max(this.#positions.position(partitionId) ?? 0, heldAfter);
  }

  /** Position of a partition up to which everything is safe at the target. Undefined unless this broker leads it, and knows one. */
  durablePosition(partitionId: number): number | undefined {
    if (this.settings.spec.isForAllReplicas || !this.#led.has(partitionId) || this.#recalling.has(partitionId)) return undefined;
    return this.#positions.position(partitionId) ?? this.#positions.start(partitionId);
  }

  /** What this broker has stored of a partition, also if it does not lead it. */
  storedPosition(partitionId: number): number | undefined {
    return this.#partitions.has(partitionId) ? this.#positions.position(partitionId) : undefined;
  }

  /** The last exported record of a partition. */
  position(partitionId: number): number {
    return this.#feeds.get(partitionId)?.position ?? 0;
  }

  /** Why the target must not be used for a partition, although it answers; empty if there is no reason. */
  refusal(partitionId: number): string {
    const trouble = this.#troubles.of(partitionId);
    return trouble?.isRefusal === true ? trouble.reason : '';
  }

  /** Somebody waits for a position, so records up to it are sent without the usual batching delay. */
  hurry(partitionId: number, position: number): void {
    this.#feeds.get(partitionId)?.hurry(position);
  }

  /** Announces a reader of the target. Returns the position to wait for if a long batching delay has held records back. */
  read(partitionId: number): CatchUp | undefined {
    return this.#feeds.get(partitionId)?.read();
  }

  pause(isPaused: boolean): void {
    this.#isPaused = isPaused;
    for (const feed of this.#feeds.values()) feed.pause(isPaused);
  }

  /** Gives up the record at which the exporter is failing, in each partition that has one. */
  skip(): void {
    for (const partitionId of this.#feeds.keys()) this.#send({ kind: 'skip', partitionId });
  }

  /** Only for an exporter of alerts. */
  reportUnserved(types: readonly UnservedJobs[]): void {
    if (!this.#isPaused) this.#send({ kind: 'unserved', types });
  }

  reportFailing(types: readonly FailingJobs[]): void {
    if (!this.#isPaused) this.#send({ kind: 'failing', types });
  }

  status(): ExporterStatus {
    const { failure } = this.#troubles;
    const state = this.#isPaused ? 'paused' : failure.reason !== '' ? 'failing' : this.#state === 'running' ? 'running' : 'starting';
    const partitions = [...this.#feeds.values()].map((feed) => feed.status());
    const { module, isForAllReplicas } = this.settings.spec;
    const sharing = module === READ_MODEL && !isForAllReplicas && { isSharedHistory: true };
    return { name: this.name, state, ...failure, deadLetters: this.#deadLetters, partitions, ...sharing };
  }

  /** Ends the current export and the thread. */
  async close(): Promise<void> {
    this.#state = 'closing';
    this.#endWatch();
    for (const feed of this.#feeds.values()) feed.stop();
    const worker = this.#worker;
    if (worker === undefined) return await this.#positions.flush();
    await new Promise<void>((resolve) => {
      const cancel = this.#parts.platform.timers.schedule(this.settings.spec.closeMs, resolve);
      this.#closed = () => {
        cancel();
        resolve();
      };
      worker.once('exit', this.#closed);
      this.#send({ kind: 'close' });
    });
    await worker.terminate();
    await this.#positions.flush();
  }

  /** A follower learns the position only every few seconds, and may have been away. So a new leader asks who knows a later one. */
  #askOthers(partitionId: number): void {
    const lastPosition = this.#partitions.get(partitionId)?.source.lastPosition ?? 0;
    const asked = this.#parts.positionsOfOthers(this.name, partitionId).then((others) => {
      if (this.#recalling.get(partitionId) !== asked) return;
      this.#recalling.delete(partitionId);
      const own = this.#positions.position(partitionId);
      // The target has reported its position meanwhile, or nobody knows one.
      if (this.#feeds.get(partitionId)?.isOpen === true || (own === undefined && others.length === 0)) return;
      // A position beyond the log's end is of records that a restore has undone. New records will reuse those positions, so cap it.
      this.#positions.set(partitionId, Math.min(Math.max(own ?? 0, ...others), lastPosition));
    });
    this.#recalling.set(partitionId, asked);
  }

  async #recall(partitionId: number): Promise<Recalled> {
    await this.#recalling.get(partitionId);
    return this.#stored(partitionId);
  }

  #stored(partitionId: number): Recalled {
    const start = this.settings.spec.start === 'now' ? this.#positions.start(partitionId) : 0;
    return { position: this.#positions.position(partitionId) ?? 0, start: start ?? 0 };
  }

  #leave(partitionId: number, fate?: ReplicaFate): void {
    this.#endFeed(partitionId, fate);
    this.#troubles.forget(partitionId);
    this.#recalling.delete(partitionId);
    this.#changed.delete(partitionId);
  }

  /** Replaces a damaged target with a copy from another broker, if there is one. */
  replaceTarget(partitionId: number): void {
    this.#feeds.get(partitionId)?.replaceTarget();
  }

  #endFeed(partitionId: number, fate?: ReplicaFate): void {
    const feed = this.#feeds.get(partitionId);
    if (feed === undefined) return;
    feed.stop();
    this.#feeds.delete(partitionId);
    this.#send({ kind: 'detach', partitionId, fate });
  }

  /** The target has other records than this broker knew, so it is asked again what it has. */
  #reopen(partitionId: number): void {
    this.#endFeed(partitionId);
    this.#feed(partitionId);
  }

  #reopenLater(partitionId: number, feed: PartitionFeed): void {
    feed.stop();
    this.#parts.platform.timers.schedule(RESTART_MS, () => {
      if (this.#feeds.get(partitionId) === feed && this.#state === 'running') this.#reopen(partitionId);
    });
  }

  #feed(partitionId: number): void {
    const attached = this.#partitions.get(partitionId);
    if (attached === undefined || !this.isExporting(partitionId)) return;
    const { platform, log, exported } = this.#parts;
    const feed: PartitionFeed = new PartitionFeed({
      ...attached,
      ...platform,
      id: ++this.#lastFeedId,
      spec: this.settings.spec,
      batch: this.#batch,
      recall: () => this.#recall(partitionId),
      storedPosition: () => {
        const { position, start } = this.#stored(partitionId);
        return position > 0 ? position : start;
      },
      send: (message, transfer) => this.#send(message, transfer),
      exported: () => {
        if (!this.settings.spec.isForAllReplicas) this.#positions.set(partitionId, feed.durablePosition);
        exported();
      },
      restore: (signal) => this.#restore(partitionId, attached.source, signal),
      interrupted: (reason) => {
        this.#troubles.failed(partitionId, { stage: 'progress', reason: `the state cannot be exported: ${reason}`, isRefusal: true });
        this.#reopenLater(partitionId, feed);
      },
      refused: (reason) => this.#troubles.failed(partitionId, { stage: 'progress', reason, isRefusal: true }),
      unreadable: (reason) => this.#troubles.failed(partitionId, { stage: 'export', reason: `the log cannot be read: ${reason}` }),
      caughtUp: () => this.#progressed(partitionId),
      missed: (from, to) =>
        log.warn(
          { exporter: this.name, partition: partitionId, from, to },
          'records were deleted from the log before they were exported: the exporter was behind by more than it may hold (option hold)',
        ),
    });
    feed.pause(this.#isPaused);
    this.#feeds.set(partitionId, feed);
  }

  async #restore(partitionId: number, source: ExportSource, signal: AbortSignal): Promise<boolean> {
    if (!this.settings.spec.isForAllReplicas || !(await this.#parts.restore(partitionId, source, signal)) || signal.aborted) return false;
    this.#reopen(partitionId);
    return true;
  }

  #send(message: ToThread, transfer: readonly ArrayBuffer[] = []): void {
    this.#worker?.postMessage(message, [...transfer]);
  }

  #receive(message: Exclude<FromThread, { kind: 'ready' }>): void {
    const { log } = this.#parts;
    if (message.kind === 'log') return log[message.level]({ exporter: this.name }, message.message);
    if (message.kind === 'closed') return this.#closed();
    if (message.kind === 'deadLetter') {
      this.#deadLetters++;
      const facts = { exporter: this.name, record: message.id, file: deadLetterPath(this.settings.folder) };
      return log.warn(facts, `a record is not exported, and was written to the dead-letter file: ${message.reason}`);
    }
    const feed = this.#feeds.get(message.partitionId);
    if (feed?.id === message.feedId) this.#receiveFor(feed, message);
  }

  #receiveFor(feed: PartitionFeed, message: FromExport): void {
    const { partitionId } = message;
    if (message.kind === 'calling') feed.setCalling(true);
    else if (message.kind === 'trouble') {
      feed.setCalling(false);
      this.#troubles.failed(partitionId, message);
    } else if (message.kind === 'opened') {
      this.#troubles.succeeded(partitionId, 'open');
      feed.opened(message);
    } else if (message.kind === 'exported') {
      this.#timeoutFactor = 1;
      if (message.position > feed.position) this.#progressed(partitionId);
      else this.#troubles.succeeded(partitionId, 'export');
      feed.exported(message);
    } else if (message.kind === 'changed') this.#targetChanged(partitionId, feed, message.reason);
  }

  #progressed(partitionId: number): void {
    this.#changed.delete(partitionId);
    this.#troubles.succeeded(partitionId, 'progress');
  }

  /** Once is normal after a change of leader. A target that is changed at every export is failing. */
  #targetChanged(partitionId: number, feed: PartitionFeed, reason: string): void {
    if (this.#state !== 'running') return;
    if (this.#changed.has(partitionId)) {
      this.#troubles.failed(partitionId, { stage: 'progress', reason });
      return this.#reopenLater(partitionId, feed);
    }
    this.#changed.add(partitionId);
    this.#reopen(partitionId);
  }

  /** Checks periodically for calls that hang, because an exporter that waits for its target for ever reports no error. */
  #watch(): void {
    const { callMs } = this.settings.spec;
    const silenceMs = Math.min(SILENCE_MS_MAX, callMs);
    const reason = `it has not finished a call for ${silenceMs / 1_000} s: see whether its target answers`;
    this.#endWatch = this.#parts.platform.timers.schedule(Math.min(POLL_MS, callMs), () => {
      for (const [partitionId, { silentMs }] of this.#feeds) {
        const isNews = this.#troubles.of(partitionId) === undefined;
        if (silentMs > silenceMs && isNews) this.#troubles.failed(partitionId, { stage: 'export', reason });
        if (silentMs > callMs * this.#timeoutFactor) this.#endOverdue(callMs * this.#timeoutFactor);
      }
      this.#watch();
    });
  }

  /** Only the end of its thread stops a call for certain, and the exporter must not be called again while one runs. */
  #endOverdue(limitMs: number): void {
    if (this.#isOverdue) return;
    this.#isOverdue = true;
    this.#timeoutFactor = Math.min(this.#timeoutFactor * 2, TIMEOUT_FACTOR_MAX);
    const message = `a call has taken more than ${limitMs / 1_000} s (option callTimeout), so the exporter is ended and created again`;
    this.#parts.log.warn({ exporter: this.name }, message);
    void this.#worker?.terminate();
  }

  #ended(reason: string): void {
    this.#worker = undefined;
    for (const feed of this.#feeds.values()) feed.stop();
    if (this.#state === 'closing' || !this.#wasReady) return;
    if (this.#state === 'starting') this.#troubles.failed(NO_PARTITION, { stage: 'open', reason });
    else if (!this.#isOverdue)
      for (const partitionId of this.#feeds.keys()) this.#troubles.failed(partitionId, { stage: 'export', reason });
    this.#state = 'starting';
    this.#isOverdue = false;
    this.#parts.platform.timers.schedule(RESTART_MS, () => {
      if (this.#state === 'starting') void this.start();
    });
  }
}

declare module '../../cluster/peers/requests.ts' {
  interface Exchanges {
    exporterStates: Exchange<Empty, readonly ExporterStatus[]>;
  }
}
