/** A value that is loaded from files, and loaded again when they change: certificates, secrets, access rules. */
import { readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import type { Logger } from './logger.ts';
import type { Cancel, Timers } from './timers.ts';

/**
 * Time between two comparisons of the files, in milliseconds. They are polled, because `fs.watch` misses the swap of
 * a symbolic link by which Kubernetes updates a secret, and changes on network file systems.
 */
export const RELOAD_INTERVAL_MS = 5_000;

export interface ReloadedFilesOptions<Value> {
  /** What the files are, for the log: "the certificate". */
  readonly subject: string;
  readonly files: readonly string[];
  /** Reads and checks the files. Throws an error that names cause and remedy when they cannot be used. */
  load(): Value;
  readonly timers: Timers;
  readonly log?: Logger | undefined;
}

/** The content of each file; undefined for one that cannot be read. */
type Contents = readonly (Buffer | undefined)[];

/** Files that cannot be used never replace a value that works. */
export class ReloadedFiles<Value> {
  readonly #options: ReloadedFilesOptions<Value>;
  readonly #listeners: ((value: Value, before: Value) => void)[] = [];
  #value: Value;
  #contents: Contents;
  #problem: string | undefined;
  #cancel: Cancel | undefined;

  /** Throws what `load` throws. */
  constructor(options: ReloadedFilesOptions<Value>) {
    this.#options = options;
    // Contents first: a change between the two reads is then seen by the next comparison.
    this.#contents = options.files.map(contentOf);
    this.#value = options.load();
    this.#schedule();
  }

  /** The newest value that could be loaded. */
  get value(): Value {
    return this.#value;
  }

  /** Why the files as they are now are not in use. Undefined when they are. */
  get problem(): string | undefined {
    return this.#problem;
  }

  /** Calls the listener with each new value, and the one that it replaces. */
  onChange(listener: (value: Value, before: Value) => void): void {
    this.#listeners.push(listener);
  }

  close(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }

  #schedule(): void {
    this.#cancel = this.#options.timers.schedule(RELOAD_INTERVAL_MS, () => void this.#compare());
  }

  async #compare(): Promise<void> {
    const contents = await Promise.all(this.#options.files.map((file) => readFile(file).catch(() => undefined)));
    if (this.#cancel === undefined) return;
    this.#schedule();
    if (this.#problem === undefined && contents.every((content, index) => isEqual(content, this.#contents[index]))) return;
    this.#contents = contents;
    this.#reload();
  }

  #reload(): void {
    const { subject, files, log } = this.#options;
    try {
      const value = this.#options.load();
      for (const listener of this.#listeners) listener(value, this.#value);
      this.#value = value;
      this.#problem = undefined;
      log?.info({ files }, `${subject} changed and was reloaded`);
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error);
      if (reason !== this.#problem)
        log?.warn({ files, reason }, `${subject} changed and cannot be used; the previous version stays in use`);
      this.#problem = reason;
    }
  }
}

function contentOf(file: string): Buffer | undefined {
  try {
    return readFileSync(file);
  } catch {
    return undefined;
  }
}

function isEqual(left: Buffer | undefined, right: Buffer | undefined): boolean {
  return left === undefined || right === undefined ? left === right : left.equals(right);
}
