/** A file system of a given size, in memory. Unlike `faulty-machine.mjs`, it also binds RocksDB and SQLite. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmdirSync, statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export class SmallDisk {
  readonly folder = mkdtempSync(join(tmpdir(), 'millrace-disk-'));

  constructor(mib: number) {
    if (spawnSync('mount', ['-t', 'tmpfs', '-o', `size=${mib}m`, 'tmpfs', this.folder]).status !== 0) {
      rmdirSync(this.folder);
      throw new Error("it mounts a tmpfs, which needs Linux, and root or 'unshare -rm'");
    }
    process.once('exit', this.remove);
  }

  /** Says what this machine lacks for one. */
  static whyNone(): string | undefined {
    try {
      new SmallDisk(1).remove();
      return undefined;
    } catch (error) {
      return error instanceof Error ? error.message : String(error);
    }
  }

  get freeMib(): number {
    const { bavail, bsize } = statfsSync(this.folder);
    return Math.round((bavail * bsize) / 2 ** 20);
  }

  readonly remove = (): void => {
    process.off('exit', this.remove);
    spawnSync('umount', ['--lazy', this.folder]);
    rmdirSync(this.folder);
  };
}
