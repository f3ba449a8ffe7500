/** Opens files even while something else has used up the descriptors of the process. A log that cannot open a segment would stop. */
import fs from 'node:fs';
import { devNull } from 'node:os';
import { diskErrorCode } from './disk.ts';

/** A log closes about as many files as it opens, so a few are enough for any time. */
const SPARES_MAX = 16;
const spares: number[] = [];

/** Like `fs.openSync`, but it gives up spare descriptors until the file opens. */
export function openDescriptor(path: string, flags: string): number {
  for (;;) {
    try {
      return fs.openSync(path, flags);
    } catch (error) {
      const code = diskErrorCode(error);
      const spare = code === 'EMFILE' || code === 'ENFILE' ? spares.pop() : undefined;
      if (spare === undefined) throw error;
      fs.closeSync(spare);
    }
  }
}

/** Like `fs.closeSync`. It refills the spares before a connection can take the descriptor. */
export function closeDescriptor(descriptor: number): void {
  fs.closeSync(descriptor);
  try {
    while (spares.length < SPARES_MAX) spares.push(fs.openSync(devNull, 'r'));
  } catch {
    // The next close tries again.
  }
}
