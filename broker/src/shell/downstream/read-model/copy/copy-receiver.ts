/**
 * Gets the history of a partition from another broker when the log of this one no longer has it: the
 * replica is new, was away for long, or its read model was deleted. The copy is exact, so it says the same
 * about each instance, and the log goes on behind its position.
 *
 * The history is the SQLite database that answers queries. Without a copy, it is rebuilt from the current state, which lacks the instances
 * that have ended.
 */
import { type FileHandle, open, rename, rm } from 'node:fs/promises';
import { isProblem, type Problem } from '../../../../core/protocol/problem.ts';
import type { RequestProblem } from '../../../cluster/peers/peers.ts';
import type { ExportSource } from '../../../partition/replica/records/export-source.ts';
import { measureSpace } from '../../../platform/disk.ts';
import type { Logger } from '../../../platform/logger.ts';
import type { Platform } from '../../../platform/platform.ts';
import { sleep } from '../../../platform/timers.ts';
import { type CopyHeader, END_OF_COPY, type GivenHistory } from './copied-pages.ts';
import { nextDatabasePath, unfinishedCopyPath } from './database-files.ts';

/** Time between two looks for a broker that has the history, in milliseconds. */
const POLL_MS = 1_000;
/**
 * Polls after which the search for a broker with the history is given up. The history is then rebuilt from the state, and loses the ended
 * instances. So this is long enough for another broker to restart.
 */
const POLLS_MAX = 600;
/** Copies that are begun. Each can fail because its sender does, or because it took longer than the log is kept. */
const COPIES_MAX = 3;
/** Least time for one slice of pages, in milliseconds. It limits a copy to 32 MiB each second, so that clients notice nothing. */
const SLICE_MS_MIN = 32;
/** The sender gives other copies. It is asked again as long as it answers. */
const BUSY: Problem = { problem: 'the other broker gives other copies' };
/** Share of the free disk space that a copy may take. The partitions need the rest. */
const DISK_SHARE_MAX = 0.5;
/** How often a slice is asked for, and the pause between two tries in milliseconds. */
const SLICE_TRIES = 10;
const TRY_PAUSE_MS = 1_000;

/** The brokers that have other replicas of a partition. */
export interface OtherReplicas {
  /** Ids of these brokers; undefined while nobody knows. */
  brokers(partitionId: number): Promise<readonly string[] | undefined>;
  /** Says what a broker can give. */
  look(broker: string, partitionId: number): Promise<GivenHistory | Problem>;
  /** Asks for the database pages from `page` on. Page 0 begins a copy and returns its header, and `END_OF_COPY` ends it. */
  ask(broker: string, partitionId: number, page: number): Promise<Uint8Array | RequestProblem>;
}

export interface CopyReceiverParts {
  /** The folder of the read model. */
  readonly folder: string;
  readonly platform: Pick<Platform, 'clock' | 'disk' | 'timers'>;
  readonly log: Logger;
  readonly others: OtherReplicas;
}

/** The partition that lacks its history. */
export interface Receiving {
  readonly partitionId: number;
  readonly source: Pick<ExportSource, 'firstPosition' | 'open'>;
  /** Aborts when the history is not needed any more. */
  readonly signal: AbortSignal;
}

export class CopyReceiver {
  readonly #parts: CopyReceiverParts;

  constructor(parts: CopyReceiverParts) {
    this.#parts = parts;
  }

  /**
   * Puts a copy in the place of the database. Resolves with false if no broker has the history, or none
   * could give it.
   */
  async receive(receiving: Receiving): Promise<boolean> {
    const { partitionId: partition, signal } = receiving;
    const { log, others } = this.#parts;
    const tried: string[] = [];
    for (let looks = 1; looks <= POLLS_MAX && tried.length < COPIES_MAX && !signal.aborted; looks++) {
      const givers = await this.#look(receiving);
      if (givers?.length === 0) return false;
      // A copy is useful only if this broker's log continues it without a gap.
      const useful = givers?.filter(({ position }) => position + 1 >= receiving.source.firstPosition) ?? [];
      const broker = useful.find(({ id }) => !tried.includes(id)) ?? useful[0];
      if (broker !== undefined) {
        const problem = await this.#copy(broker.id, receiving);
        if (problem !== BUSY) void others.ask(broker.id, partition, END_OF_COPY);
        if (problem === undefined) {
          log.info({ partition, broker: broker.id }, 'the history was copied');
          return true;
        }
        if (problem === BUSY) looks = 0;
        else {
          tried.push(broker.id);
          await rm(unfinishedCopyPath(this.#parts.folder, partition), { force: true });
          if (!signal.aborted) log.warn({ partition, broker: broker.id }, `the history was not copied: ${problem.problem}`);
        }
      }
      await sleep(this.#parts.platform.timers, POLL_MS);
    }
    if (!signal.aborted) log.warn({ partition }, 'no broker could give the history: instances that have ended may be missing');
    return false;
  }

  /**
   * Returns the brokers that have a history, the one that goes back furthest first. Undefined: it is not
   * known yet.
   */
  async #look({ partitionId }: Receiving): Promise<readonly (GivenHistory & { readonly id: string })[] | undefined> {
    const { others } = this.#parts;
    const brokers = await others.brokers(partitionId);
    if (brokers === undefined) return undefined;
    const answers = await Promise.all(brokers.map(async (id) => ({ id, ...(await others.look(id, partitionId)) })));
    const known = answers.filter((answer): answer is GivenHistory & { id: string } => !isProblem(answer));
    const givers = known.filter(({ position }) => position > 0).sort((left, right) => left.completeSinceMs - right.completeSinceMs);
    return givers.length > 0 || known.length === brokers.length ? givers : undefined;
  }

  async #copy(broker: string, { partitionId, source, signal }: Receiving): Promise<Problem | undefined> {
    const { folder, others, platform } = this.#parts;
    const path = unfinishedCopyPath(folder, partitionId);
    const ask = (page: number): Promise<Uint8Array | RequestProblem> => others.ask(broker, partitionId, page);
    const first = await ask(0);
    if (isProblem(first)) return first;
    const header = JSON.parse(Buffer.from(first).toString()) as CopyHeader;
    if (header.pageCount === 0) return BUSY;
    this.#parts.log.info({ partition: partitionId, broker }, 'this broker begins to copy the history of the partition from another one');
    const copyBytes = header.pageCount * header.pageBytes;
    const space = measureSpace(platform.disk, folder);
    if (isProblem(space)) return space;
    const { freeBytes } = space;
    if (copyBytes > freeBytes * DISK_SHARE_MAX) return { problem: `it has ${copyBytes} bytes, and the disk has only ${freeBytes} free` };
    let file: FileHandle | undefined;
    try {
      file = await open(path, 'w');
      const problem = await this.#write(file, header, ask, signal);
      if (problem !== undefined) return problem;
      await file.sync();
      // The other broker may be ahead of this one, so wait until this replica has committed the copy's position.
      const next = source.open(header.position);
      await next.more(signal);
      next.close();
      if (signal.aborted) return { problem: 'the replica was closed' };
      if (header.position + 1 < source.firstPosition) return { problem: 'meanwhile, the log behind it was deleted' };
      await rename(path, nextDatabasePath(folder, partitionId));
      return undefined;
    } catch (error) {
      return { problem: String(error) };
    } finally {
      await file?.close();
    }
  }

  async #write(
    file: FileHandle,
    { pageCount, pageBytes }: CopyHeader,
    ask: (page: number) => Promise<Uint8Array | RequestProblem>,
    signal: AbortSignal,
  ): Promise<Problem | undefined> {
    const { clock } = this.#parts.platform;
    for (let page = 1; page <= pageCount;) {
      const startedMs = clock.monotonicMs();
      const slice = await this.#slice(() => ask(page), signal);
      if (isProblem(slice)) return slice;
      if (slice.length < pageBytes) return { problem: `the copy ends before page ${page} of ${pageCount}` };
      await file.appendFile(slice);
      page += slice.length / pageBytes;
      await sleep(this.#parts.platform.timers, SLICE_MS_MIN - (clock.monotonicMs() - startedMs));
    }
    return undefined;
  }

  /** A connection may break, and come back. */
  async #slice(ask: () => Promise<Uint8Array | RequestProblem>, signal: AbortSignal): Promise<Uint8Array | Problem> {
    for (let tries = 1; ; tries++) {
      const answer = await ask();
      if (!isProblem<RequestProblem>(answer) || answer.kind === 'refused' || tries === SLICE_TRIES || signal.aborted) return answer;
      await sleep(this.#parts.platform.timers, TRY_PAUSE_MS);
    }
  }
}
