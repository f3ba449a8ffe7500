/** One exporter: its thread, and a feed for each partition. */
import { Worker } from 'node:worker_threads';
import type { Problem } from '../../core/protocol/problem.ts';
import type { ExportSource } from '../partition/export-source.ts';
import type { Logger } from '../platform/logger.ts';
import type { Platform } from '../platform/platform.ts';
import { threadFile } from '../platform/thread-file.ts';
import type { BatchSize, ExportedPartition } from './exporter.ts';
import { type FeedStatus, PartitionFeed } from './partition-feed.ts';
import type { FromThread, ThreadSettings, ToThread } from './thread-messages.ts';

/** Pause before a thread that has ended is started again, or a feed that was interrupted, in milliseconds. */
const RESTART_MS = 1_000;
/** An exporter that has records and is silent for longer is failing, in milliseconds. */
const SILENCE_MS_MAX = 30_000;
/** Time between two looks for silent exporters, in milliseconds. */
const LOOK_MS = 5_000;
const SILENT = `it has not finished a call for ${SILENCE_MS_MAX / 1_000} s: see whether its target answers`;

/** The state of an exporter for operators. */
export interface ExporterStatus {
  readonly name: string;
  /** `failing`: the target refuses records or does not answer. */
  readonly state: 'starting' | 'running' | 'failing' | 'paused';
  /** Why it is failing; empty when it is not. */
  readonly reason: string;
  readonly partitions: readonly FeedStatus[];
}

/** What the exporters need of the broker. */
export interface ExporterParts {
  readonly platform: Pick<Platform, 'clock' | 'timers'>;
  readonly log: Logger;
  /** Records of a partition were exported. */
  exported(): void;
  /**
   * Brings a target up to date when the log no longer has what it lacks. Resolves with false if that is not
   * possible; then the target gets the state. Only for exporters with a target for each replica.
   */
  restore(partitionId: number, source: ExportSource, signal: AbortSignal): Promise<boolean>;
}

/** An exporter that runs until {@link close}. */
export class ExporterThread {
  readonly settings: ThreadSettings;
  readonly #parts: ExporterParts;
  readonly #partitions = new Map<number, { readonly partition: ExportedPartition; readonly source: ExportSource }>();
  readonly #feeds = new Map<number, PartitionFeed>();
  /** Partitions that this broker leads. */
  readonly #led = new Set<number>();
  /** Exported positions of partitions that another broker leads, as it has told. */
  readonly #knownPositions = new Map<number, number>();
  #worker: Worker | undefined;
  #state: 'starting' | 'running' | 'closing' = 'starting';
  /** A thread that was ready once is started again when it ends. */
  #wasReady = false;
  #reason = '';
  #batch: BatchSize = { bytes: 0, delayMs: 0 };
  #isPaused = false;
  #closed: () => void = () => undefined;
  #endWatch: () => void = () => undefined;

  constructor(settings: ThreadSettings, parts: ExporterParts) {
    this.settings = settings;
    this.#parts = parts;
    this.#watch();
  }

  get name(): string {
    return this.settings.spec.name;
  }

  /** Starts the thread. Resolves when the exporter was created, or with the reason why it cannot be. */
  start(): Promise<Problem | undefined> {
    return new Promise((resolve) => {
      const worker = new Worker(threadFile(import.meta.url, 'exporter-worker'), { workerData: this.settings, name: this.name });
      this.#worker = worker;
      worker.unref();
      let failure = 'its thread has ended';
      worker.on('error', (error) => {
        failure = error.message;
      });
      worker.on('exit', () => {
        resolve({ problem: `exporter '${this.name}' cannot start: ${failure}` });
        this.#ended(failure);
      });
      worker.on('message', (message: FromThread) => {
        if (message.kind !== 'ready') return this.#receive(message);
        this.#batch = message.batch;
        this.#state = 'running';
        this.#wasReady = true;
        for (const partitionId of this.#partitions.keys()) this.#feed(partitionId);
        resolve(undefined);
      });
    });
  }

  /** Exports a partition while this broker leads it. The read model is there for each replica. */
  attach(partition: ExportedPartition, source: ExportSource): void {
    this.#partitions.set(partition.partitionId, { partition, source });
    if (this.#state === 'running') this.#feed(partition.partitionId);
  }

  /** This broker leads a partition from now on, or does not any more. */
  setLeading(partitionId: number, isLeading: boolean): void {
    if (this.#led.has(partitionId) === isLeading) return;
    if (isLeading) this.#led.add(partitionId);
    else this.#led.delete(partitionId);
    if (this.settings.spec.isForAllReplicas) return;
    if (isLeading && this.#state === 'running') this.#feed(partitionId);
    else if (!isLeading) this.#endFeed(partitionId);
  }

  /** Whether this broker exports a partition that it has, because it leads it or because each replica is exported. */
  isExporting(partitionId: number): boolean {
    return this.settings.spec.isForAllReplicas || this.#led.has(partitionId);
  }

  /** The leader of a partition has exported so much. The log behind it is not needed here any more. */
  learn(partitionId: number, position: number): void {
    const known = this.#knownPositions.get(partitionId);
    this.#knownPositions.set(partitionId, position);
    if (position !== known) this.#parts.exported();
  }

  /** Ends the export of a partition that this broker has no replica of any more. */
  detach(partitionId: number): void {
    this.#endFeed(partitionId, true);
    this.#partitions.delete(partitionId);
    this.#led.delete(partitionId);
    this.#knownPositions.delete(partitionId);
  }

  /** Position of a partition up to which this exporter does not need the log. */
  neededAfter(partitionId: number): number {
    const feed = this.#feeds.get(partitionId);
    if (feed !== undefined) return feed.neededAfter;
    const source = this.#partitions.get(partitionId)?.source;
    const heldAfter = source === undefined ? 0 : source.firstPositionWithin(this.settings.spec.holdBytes) - 1;
    return Math.max(this.#knownPositions.get(partitionId) ?? 0, heldAfter);
  }

  /** Position of a partition up to which everything is safe at the target. Undefined if this broker does not export it. */
  durablePosition(partitionId: number): number | undefined {
    return this.settings.spec.isForAllReplicas ? undefined : this.#feeds.get(partitionId)?.durablePosition;
  }

  /** The last exported record of a partition. */
  position(partitionId: number): number {
    return this.#feeds.get(partitionId)?.position ?? 0;
  }

  /** Why nothing is exported of a partition, although the target answers; empty if there is no reason. */
  refusal(partitionId: number): string {
    return this.#feeds.get(partitionId)?.refusal ?? '';
  }

  /** Somebody waits for a position: records are not collected until then. */
  hurry(partitionId: number, position: number): void {
    this.#feeds.get(partitionId)?.hurry(position);
  }

  pause(isPaused: boolean): void {
    this.#isPaused = isPaused;
    for (const feed of this.#feeds.values()) feed.pause(isPaused);
  }

  status(): ExporterStatus {
    const feeds = [...this.#feeds.values()];
    const reason = this.#reason || (feeds.find((feed) => feed.refusal !== '')?.refusal ?? '');
    const state = this.#isPaused ? 'paused' : reason !== '' ? 'failing' : this.#state === 'running' ? 'running' : 'starting';
    return { name: this.name, state, reason, partitions: feeds.map((feed) => feed.status()) };
  }

  /** Ends the current export and the thread. */
  async close(): Promise<void> {
    this.#state = 'closing';
    this.#endWatch();
    for (const feed of this.#feeds.values()) feed.stop();
    const worker = this.#worker;
    if (worker === undefined) return;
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
  }

  #endFeed(partitionId: number, isRemoved = false): void {
    const feed = this.#feeds.get(partitionId);
    if (feed === undefined) return;
    feed.stop();
    this.#knownPositions.set(partitionId, feed.durablePosition);
    this.#feeds.delete(partitionId);
    this.#send({ kind: 'detach', partitionId, isRemoved });
  }

  /** The target has other records than this broker knew, so it is asked again what it has. */
  #reopen(partitionId: number): void {
    this.#endFeed(partitionId);
    this.#feed(partitionId);
  }

  #feed(partitionId: number): void {
    const attached = this.#partitions.get(partitionId);
    if (attached === undefined || !this.isExporting(partitionId)) return;
    const { platform, log, exported } = this.#parts;
    const feed = new PartitionFeed({
      ...attached,
      ...platform,
      spec: this.settings.spec,
      batch: this.#batch,
      knownPosition: this.#knownPositions.get(partitionId) ?? 0,
      send: (message, transfer) => this.#send(message, transfer),
      exported,
      restore: (signal) => this.#restore(partitionId, attached.source, signal),
      interrupted: (reason) => {
        log.warn({ exporter: this.name, partition: partitionId }, `the state cannot be exported at present, and is tried again: ${reason}`);
        platform.timers.schedule(RESTART_MS, () => (this.#feeds.get(partitionId) === feed ? this.#reopen(partitionId) : undefined));
      },
      refused: (reason) => log.warn({ exporter: this.name, partition: partitionId }, `nothing is exported: ${reason}`),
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

  #receive(message: FromThread): void {
    const { log } = this.#parts;
    if (message.kind === 'opened') this.#feeds.get(message.partitionId)?.opened(message);
    else if (message.kind === 'changed') this.#reopen(message.partitionId);
    else if (message.kind === 'exported') this.#feeds.get(message.partitionId)?.exported(message);
    else if (message.kind === 'log') log[message.level]({ exporter: this.name }, message.message);
    else if (message.kind === 'closed') this.#closed();
    else if (message.kind === 'trouble') this.#trouble(message.reason);
  }

  #trouble(reason: string): void {
    const facts = { exporter: this.name };
    if (reason === '') this.#parts.log.info(facts, 'the exporter works again');
    else if (reason !== this.#reason) this.#parts.log.warn(facts, `the exporter cannot export at present: ${reason}`);
    this.#reason = reason;
  }

  /** An exporter that waits for its target without an end reports no error. */
  #watch(): void {
    this.#endWatch = this.#parts.platform.timers.schedule(LOOK_MS, () => {
      const isSilent = [...this.#feeds.values()].some((feed) => feed.silentMs > SILENCE_MS_MAX);
      if (isSilent && this.#reason === '') this.#trouble(SILENT);
      else if (!isSilent && this.#reason === SILENT) this.#trouble('');
      this.#watch();
    });
  }

  #ended(reason: string): void {
    for (const feed of this.#feeds.values()) feed.stop();
    if (this.#state === 'closing' || !this.#wasReady) return;
    this.#state = 'starting';
    this.#trouble(reason);
    this.#parts.platform.timers.schedule(RESTART_MS, () => {
      if (this.#state === 'starting') void this.start().then((problem) => this.#trouble(problem?.problem ?? ''));
    });
  }
}
