/** How far one exporter is with each partition, on the disk of every broker that has a replica. */
import { mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { FOLDER_MODE } from '../../platform/private-modes.ts';

/** What the files of one partition say. */
interface Stored {
  /** The last exported record. Undefined: none is known. */
  position: number | undefined;
  /** The position in the file. */
  written: number | undefined;
  /** Where the log was when this broker first had the exporter. Undefined: it is not noted. */
  start: number | undefined;
  writing: Promise<void> | undefined;
}

/**
 * The files `position-N` and `start-N` in the folder of an exporter. A file that cannot be read or written makes
 * records come again; it never makes the exporter skip any.
 */
export class StoredPositions {
  readonly #folder: string;
  readonly #warn: (message: string) => void;
  readonly #partitions = new Map<number, Stored>();
  #isRefused = false;

  constructor(folder: string, warn: (message: string) => void) {
    this.#folder = folder;
    this.#warn = warn;
  }

  /** The last exported record of a partition; undefined if none is known. */
  position(partitionId: number): number | undefined {
    return this.#of(partitionId).position;
  }

  /** See {@link noteStart}. */
  start(partitionId: number): number | undefined {
    return this.#of(partitionId).start;
  }

  /**
   * Notes where "now" is for an exporter that is new on this broker. Followers do so, too: the leader may fail
   * before its target has answered, and its successor must not begin later than it did.
   */
  noteStart(partitionId: number, position: number): void {
    const stored = this.#of(partitionId);
    if (stored.start !== undefined || stored.position !== undefined) return;
    stored.start = position;
    const path = this.#path('start', partitionId);
    try {
      mkdirSync(this.#folder, { recursive: true, mode: FOLDER_MODE });
      writeFileSync(`${path}.part`, String(position), { flush: true });
      renameSync(`${path}.part`, path);
    } catch (error) {
      this.#refused(error);
    }
  }

  /** Remembers a position. It is written in the background; of several that wait, only the last one. */
  set(partitionId: number, position: number | undefined): void {
    const stored = this.#of(partitionId);
    stored.position = position;
    if (stored.written !== position) stored.writing ??= this.#write(partitionId, stored);
  }

  /** The replica is gone. Another one may have other records at the same positions. */
  forget(partitionId: number): void {
    this.set(partitionId, undefined);
    this.#of(partitionId).start = undefined;
    try {
      rmSync(this.#path('start', partitionId), { force: true });
    } catch (error) {
      this.#refused(error);
    }
  }

  /** Resolves when everything is written, as far as the disk takes it. */
  async flush(): Promise<void> {
    for (const [partitionId, { position }] of this.#partitions) this.set(partitionId, position);
    await Promise.all([...this.#partitions.values()].map(({ writing }) => writing ?? Promise.resolve()));
  }

  async #write(partitionId: number, stored: Stored): Promise<void> {
    const path = this.#path('position', partitionId);
    try {
      while (stored.written !== stored.position) {
        const { position } = stored;
        if (position !== undefined) await writeFile(`${path}.part`, String(position));
        await (position === undefined ? rm(path, { force: true }) : rename(`${path}.part`, path));
        stored.written = position;
      }
      this.#isRefused = false;
    } catch (error) {
      this.#refused(error);
    }
    stored.writing = undefined;
  }

  #refused(error: unknown): void {
    if (!this.#isRefused) this.#warn(`the position cannot be stored, so records may be exported again after a restart: ${String(error)}`);
    this.#isRefused = true;
  }

  #of(partitionId: number): Stored {
    let stored = this.#partitions.get(partitionId);
    if (stored === undefined) {
      const position = this.#read('position', partitionId);
      stored = { position, written: position, start: this.#read('start', partitionId), writing: undefined };
      this.#partitions.set(partitionId, stored);
    }
    return stored;
  }

  /**
   * Returns undefined if there is no such file. An unreadable file gives 0, so that the exporter repeats records instead of starting as a
   * new one, which could skip some.
   */
  #read(kind: 'position' | 'start', partitionId: number): number | undefined {
    const path = this.#path(kind, partitionId);
    let reason = 'it has no position';
    try {
      const text = readFileSync(path, 'utf8').trim();
      if (/^\d{1,15}$/.test(text)) return Number(text);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
      reason = String(error);
    }
    this.#warn(`${path} cannot be read, so records may be exported again: ${reason}`);
    return 0;
  }

  #path(kind: 'position' | 'start', partitionId: number): string {
    return join(this.#folder, `${kind}-${partitionId}`);
  }
}
