/**
 * Creates and deletes the segment files of a log. The next file is prepared in the background, and
 * the files of deleted segments become the next ones.
 *
 * Such a file, which is ready to become a segment, is a "spare". The "reserve" is disk space that the logs leave free for the stored state.
 */
import { isProblem } from '../../../core/protocol/problem.ts';
import { type Disk, type DiskFile, diskErrorCode, measureSpace } from '../../platform/disk.ts';
import { reserveBytesFor } from './disk-budget.ts';
import { diskFailure, type LogProblem } from './problem.ts';
import { encodeSegmentHeader, isSpare, type SegmentHeader, SPARE_NAME, segmentName, segmentNumber, spareName } from './segment.ts';

/**
 * File that is created in the foreground when the spare file is not ready. A crash may leave it
 * behind.
 */
const FOREGROUND_NAME = 'spare.now';

/**
 * The segment files of one log folder. Changes of names are durable only after the next
 * `syncDirectory` of the log.
 */
export class SegmentFiles {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #segmentBytes: number;
  readonly #foregroundPath: string;
  /** Paths of the files that can become segments. */
  readonly #spares: string[] = [];
  /** Segments that have begun since the last call of {@link retire}. */
  #begun = 0;
  /** The files of segments below this number are not reused, because they may hold erased data. */
  #reusedFrom = 0;
  /** The last measurement. Without any, a write tells when the disk is full. */
  #freeBytes = Number.POSITIVE_INFINITY;
  #reserveBytes = 0;
  #spaceProblem: string | undefined;
  #preparing: Promise<void> | undefined;
  #removing: Promise<void> = Promise.resolve();

  /** `segmentBytes`: size of new files. */
  constructor(disk: Disk, directory: string, segmentBytes: number) {
    this.#disk = disk;
    this.#directory = directory;
    this.#segmentBytes = segmentBytes;
    this.#foregroundPath = `${directory}/${FOREGROUND_NAME}`;
    disk.remove(this.#foregroundPath);
    for (const name of disk.list(directory).filter(isSpare)) this.#keep(`${directory}/${name}`);
  }

  /** Whether the next segment file exists or is being created. */
  get isReady(): boolean {
    return this.#spares.length > 0 || this.#preparing !== undefined;
  }

  /** The size of the reserve at the last call of {@link freeBytes}. */
  get reserveBytes(): number {
    return this.#reserveBytes;
  }

  /** Why the last call of {@link freeBytes} could not measure; undefined when it could. */
  get spaceProblem(): string | undefined {
    return this.#spaceProblem;
  }

  /**
   * Returns the free bytes of the disk without the reserve; negative when the reserve is in use. If the space cannot be measured, the last
   * measurement stays: the log may still be written, and a failed write reveals a full disk.
   */
  freeBytes(): number {
    const space = measureSpace(this.#disk, this.#directory);
    this.#spaceProblem = isProblem(space) ? space.problem : undefined;
    if (isProblem(space)) return this.#freeBytes;
    this.#reserveBytes = reserveBytesFor(space);
    this.#freeBytes = space.freeBytes - this.#reserveBytes;
    return this.#freeBytes;
  }

  /**
   * Creates the spare file in the background, unless it exists or the disk is full. {@link begin}
   * reports a failure.
   */
  prepare(): void {
    if (!this.isReady && this.freeBytes() >= this.#segmentBytes) this.#preparing = this.#createSpare();
  }

  /** Resolves when no file is being created or removed. */
  async settled(): Promise<void> {
    await this.#preparing;
    await this.#removing;
  }

  /** Replaces the spare files, which have old frames, by a new one. The files of segments below `number` never become spare files. */
  renew(number: number): Promise<void> {
    this.#reusedFrom = number;
    for (const path of this.#spares.splice(0)) this.#remove(path);
    this.prepare();
    return this.settled();
  }

  /** Turns the spare file into a segment. Its header and its name are not durable yet. */
  begin(header: SegmentHeader): DiskFile | LogProblem {
    const path = `${this.#directory}/${segmentName(header.number)}`;
    try {
      const spare = header.segmentBytes === this.#segmentBytes ? this.#spares.shift() : undefined;
      if (spare === undefined && this.freeBytes() < header.segmentBytes) return this.#fullProblem(header);
      this.#disk.rename(spare ?? this.#createNow(header.segmentBytes), path);
      this.#begun++;
      const file = this.#disk.open(path, 'write');
      file.writeAt(encodeSegmentHeader(header), 0);
      return file;
    } catch (error) {
      return diskErrorCode(error) === 'ENOSPC' ? this.#fullProblem(header) : diskFailure(`begin the log segment ${path}`, error);
    }
  }

  /**
   * Takes the files of deleted segments. It keeps one for each segment that began since the last call, and one more, so
   * that a log that grows steadily needs no new files. It keeps only one if the disk is nearly full.
   */
  retire(names: readonly string[]): void {
    for (const name of names) {
      const spare = `${this.#directory}/${spareName(name)}`;
      this.#disk.rename(`${this.#directory}/${name}`, spare);
      // Removed at once, not in the background: a spare that a crash left behind would be reused with its old contents.
      if ((segmentNumber(name) ?? 0) < this.#reusedFrom) this.#disk.remove(spare);
      else this.#keep(spare);
    }
    const count = this.freeBytes() < this.#segmentBytes ? 1 : this.#begun + 1;
    this.#begun = 0;
    for (const path of this.#spares.splice(count)) this.#remove(path);
  }

  /**
   * Keeps a file as a spare if it has the right size. Its old batches need not be zeroed: each use of a file has a new random salt, which
   * tells old batches from new ones.
   */
  #keep(path: string): void {
    if (this.#disk.fileSize(path) === this.#segmentBytes) this.#spares.push(path);
    else this.#remove(path);
  }

  /** If this fails, the next start removes the file. */
  #remove(path: string): void {
    this.#removing = this.#removing.then(() => this.#disk.removeInBackground(path)).catch(() => {});
  }

  async #createSpare(): Promise<void> {
    // An earlier file with the same name may be among those that are removed.
    await this.#removing;
    const path = `${this.#directory}/${SPARE_NAME}`;
    try {
      await this.#disk.allocate(path, this.#segmentBytes);
      this.#spares.push(path);
    } catch {
      this.#remove(path);
    } finally {
      this.#preparing = undefined;
    }
  }

  /** Creates a file and blocks until it is written (64 MiB take about 50 ms). */
  #createNow(sizeBytes: number): string {
    try {
      this.#disk.allocateNow(this.#foregroundPath, sizeBytes);
    } catch (error) {
      this.#disk.remove(this.#foregroundPath);
      throw error;
    }
    return this.#foregroundPath;
  }

  #fullProblem({ segmentBytes }: SegmentHeader): LogProblem {
    const problem = `the disk is full: the log in ${this.#directory} needs ${segmentBytes} bytes for its next segment, besides the reserve for the state`;
    return { kind: 'disk-full', problem };
  }
}
