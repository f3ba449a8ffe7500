/**
 * Answers queries about the partitions whose history this broker writes: those that it has a replica of, or
 * those that it leads if all brokers write into one database.
 *
 * The history is the database that an exporter fills from the log. A query can first wait until it has reached a given position.
 */
import { isProblem, type Problem } from '../../../core/protocol/problem.ts';
import type { Partition, PartitionStatus } from '../../partition/replica/partition.ts';
import type { ExportSource } from '../../partition/replica/records/export-source.ts';
import { sleep, type Timers } from '../../platform/timers.ts';
import type { CatchUp } from '../exporters/collection-delay.ts';
import type { ExporterThread } from '../exporters/exporter-thread.ts';
import type { GivenHistory } from './copy/copied-pages.ts';
import { QueryThread } from './queries/query-thread.ts';
import type { Answers, Query } from './queries/thread-messages.ts';
import type { PartitionNumbers } from './queries/values.ts';
import type { PositionToken, QueryOptions, QueryProblem } from './queries.ts';

/** Longest wait for a position, in milliseconds, if the query does not say another. */
const WAIT_MS_DEFAULT = 10_000;
/** Time between two looks whether a command was processed, in milliseconds. */
const POLL_MS = 20;
/** After so many looks, a follower asks the leader again. */
const POLLS_PER_QUERY = 10;

interface Attached {
  readonly partition: Pick<Partition, 'status'>;
  readonly source: ExportSource;
  readonly numbers: PartitionNumbers;
}

/** What the answers need of the broker. */
export interface LocalAnswersParts {
  readonly exporter: ExporterThread;
  readonly timers: Timers;
  /** A query has found damage in the file of a partition. Returns what the caller is told. */
  readonly damaged?: (partitionId: number, cause: string) => QueryProblem;
  /** Asks the leader of the partition with this number. */
  readonly leaderStatus?: (number: number) => Promise<PartitionStatus> | undefined;
  /** Whether another broker leads the partition with this id. Default: none does. */
  readonly isLedByOther?: (partitionId: number) => boolean;
}

/** What some partitions answer, and how old it is. */
export interface PartialAnswer {
  /** In the order of the partitions. */
  readonly answers: readonly Answers[keyof Answers][];
  /** How long the oldest record that the answer lacks has been committed, in milliseconds. */
  readonly behindMs: number;
  readonly completeSinceMs: number | undefined;
}

export class LocalAnswers {
  readonly #parts: LocalAnswersParts;
  readonly #thread: QueryThread;
  /** By the number in the upper bits of keys. */
  readonly #partitions = new Map<number, Attached>();
  /** Partitions whose history is not there yet. */
  readonly #waiting = new Set<number>();
  /** By partition, the position that the history must first reach before a follower answers from it; 0 while that is not known. */
  readonly #goals = new Map<number, number>();
  /** Listeners for changes. While there are any, all partitions count as being read, so records reach the history without a long delay. */
  readonly #listeners = new Set<() => void>();
  /** Queries that wait for a position. */
  readonly #waits = new Set<() => void>();

  constructor(parts: LocalAnswersParts) {
    this.#parts = parts;
    const { folder, spec } = parts.exporter.settings;
    this.#thread = new QueryThread({ folder, url: spec.options['url'] });
  }

  /** Includes a partition in the answers. */
  attach(partition: Pick<Partition, 'status'>, source: ExportSource, numbers: PartitionNumbers): void {
    this.#partitions.set(numbers.number, { partition, source, numbers });
    this.#goals.set(numbers.number, 0);
  }

  /** Leaves a partition out of the answers. */
  detach(number: number): void {
    this.#partitions.delete(number);
    this.#goals.delete(number);
  }

  /** Whether this broker can answer for a partition. A new replica has little at first. */
  has(number: number): boolean {
    const attached = this.#partitions.get(number);
    if (attached === undefined || this.#waiting.has(number)) return false;
    const [{ role }, { partitionId }] = [attached.partition.status(), attached.numbers];
    if (role === 'learner' || !this.#parts.exporter.isExporting(partitionId)) return false;
    return role === 'leader' || this.#hasCaughtUp(attached) || this.#parts.isLedByOther?.(partitionId) !== true;
  }

  /**
   * Whether the history has caught up with the log once since its start. A replica votes as soon as it has the log, when its history may
   * still be empty, or about to be replaced by a copy.
   */
  #hasCaughtUp({ partition, source, numbers: { number, partitionId } }: Attached): boolean {
    const known = this.#goals.get(number);
    if (known === undefined) return true;
    const goal = known || (partition.status().role === 'learner' ? 0 : source.lastPosition);
    this.#goals.set(number, goal);
    return goal > 0 && this.#parts.exporter.position(partitionId) >= goal && this.#goals.delete(number);
  }

  /** Says what other brokers can copy of a partition. */
  async history(number: number): Promise<GivenHistory | Problem> {
    // A history in PostgreSQL is shared by all brokers, so there is nothing to copy.
    const isInFiles = this.#parts.exporter.settings.spec.isForAllReplicas;
    if (!isInFiles || this.#waiting.has(number)) return { position: 0, completeSinceMs: 0 };
    const numbers = this.#partitions.get(number)?.numbers;
    const position = numbers === undefined ? 0 : this.#parts.exporter.position(numbers.partitionId);
    if (numbers === undefined || position === 0) return { problem: 'the read model is starting' };
    // Any query will do, because each answer says since when the history is complete.
    const query = { kind: 'get', collection: 'processInstances', key: '0' } as const;
    const { answers, completeSinceMs = 0 } = await this.#thread.ask({ partitions: [numbers], query, visible: undefined });
    return isProblem<QueryProblem>(answers) ? answers : { position, completeSinceMs };
  }

  /** Leaves a partition to other brokers until a promise resolves. */
  async leaveToOthers<T>(number: number, until: Promise<T>): Promise<T> {
    this.#waiting.add(number);
    try {
      return await until;
    } finally {
      this.#waiting.delete(number);
    }
  }

  /** Records were exported into the read model. */
  changed(): void {
    for (const number of this.#goals.keys()) this.#hasCaughtUp(this.#partitions.get(number) as Attached);
    if (this.#listeners.size > 0) this.#read();
    for (const listener of [...this.#listeners, ...this.#waits]) listener();
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    this.#read();
    return () => this.#listeners.delete(listener);
  }

  async close(): Promise<void> {
    await this.#thread.close(this.#parts.timers, this.#parts.exporter.settings.spec.closeMs);
  }

  /** The largest lag of the history over this broker's partitions, in milliseconds. */
  get behindMs(): number {
    return Math.max(0, ...this.#parts.exporter.status().partitions.map((partition) => partition.behindMs));
  }

  /** Asks these partitions, by their numbers, all of which {@link has} knows. */
  async ask(numbers: readonly number[], query: Query, options: QueryOptions): Promise<PartialAnswer | QueryProblem> {
    await this.#caughtUp(numbers);
    const late = await this.#reached(options);
    if (late !== undefined) return late;
    const partitions = numbers.flatMap((number) => this.#partitions.get(number)?.numbers ?? []);
    const refusal = partitions.map(({ partitionId }) => this.#parts.exporter.refusal(partitionId)).find((reason) => reason !== '');
    if (refusal !== undefined) return { kind: 'unavailable', problem: `there is no history: ${refusal}`, isLasting: true };
    const { answers, completeSinceMs, damaged } = await this.#thread.ask({ partitions, query, visible: options.visible });
    if (damaged !== undefined && isProblem<QueryProblem>(answers)) return this.#parts.damaged?.(damaged, answers.problem) ?? answers;
    return isProblem<QueryProblem>(answers) ? answers : { answers, completeSinceMs, behindMs: this.behindMs };
  }

  /**
   * Tells the exporter that these partitions are being read. It batches records for longer while nobody reads, so this returns the
   * positions that the reader should wait for.
   */
  #read(numbers: readonly number[] = [...this.#partitions.keys()]): readonly (CatchUp & { readonly partitionId: number })[] {
    const asked = numbers.flatMap((number) => this.#partitions.get(number)?.numbers ?? []);
    return asked.flatMap(({ partitionId }) => {
      const catchUp = this.#parts.exporter.read(partitionId);
      return catchUp === undefined ? [] : [{ ...catchUp, partitionId }];
    });
  }

  async #caughtUp(numbers: readonly number[]): Promise<void> {
    const owed = this.#read(numbers);
    if (owed.length === 0) return;
    const late = new AbortController();
    const cancel = this.#parts.timers.schedule(Math.max(...owed.map(({ waitMs }) => waitMs)), () => late.abort());
    for (const { partitionId, position } of owed) await this.#exported(partitionId, position, late.signal);
    cancel();
  }

  /** Waits for the positions that a query names. */
  async #reached({ after = [], timeoutMs = WAIT_MS_DEFAULT, signal }: QueryOptions): Promise<QueryProblem | undefined> {
    if (after.length === 0) return undefined;
    const gone = new AbortController();
    const cancel = this.#parts.timers.schedule(timeoutMs, () => gone.abort());
    const ended = signal === undefined ? gone.signal : AbortSignal.any([gone.signal, signal]);
    await Promise.all(after.map((token) => this.#waitFor(token, ended)));
    cancel();
    return ended.aborted
      ? { kind: 'timeout', problem: `the read model did not reach the position of the write within ${timeoutMs} ms` }
      : undefined;
  }

  /**
   * A token names a command. Its events have higher positions, and perhaps there are none. So the
   * wait is for the newest record at the time when the command was processed.
   */
  async #waitFor({ partitionId, position }: PositionToken, ended: AbortSignal): Promise<void> {
    const attached = this.#partitions.get(partitionId);
    if (attached === undefined) return;
    const { partition, source, numbers } = attached;
    for (let looks = 0; !ended.aborted && partition.status().processedPosition < Number(position); looks++) {
      if (looks % POLLS_PER_QUERY === 1 && (await this.#hasAllOfLeader(attached, Number(position)))) break;
      await sleep(this.#parts.timers, POLL_MS);
    }
    const target = source.lastPosition;
    this.#parts.exporter.hurry(numbers.partitionId, target);
    await this.#exported(numbers.partitionId, target, ended);
  }

  /** A follower learns from its events that a command was processed. If the last one has none, only the leader can tell. */
  async #hasAllOfLeader({ source, numbers }: Attached, position: number): Promise<boolean> {
    if (source.lastPosition < position) return false;
    const leader = await this.#parts.leaderStatus?.(numbers.number)?.catch(() => undefined);
    return leader !== undefined && leader.processedPosition >= position && leader.lastPosition <= source.lastPosition;
  }

  /** Resolves when the history of a partition has a position, or the signal aborts. */
  #exported(partitionId: number, position: number, ended: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const look = (): void => {
        if (!ended.aborted && this.#parts.exporter.position(partitionId) < position) return;
        this.#waits.delete(look);
        ended.removeEventListener('abort', look);
        resolve();
      };
      this.#waits.add(look);
      ended.addEventListener('abort', look);
      look();
    });
  }
}
