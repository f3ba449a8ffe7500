/** The file of the records that the target of an exporter will never take: one JSON object a line. */
import { closeSync, fstatSync, fsyncSync, ftruncateSync, openSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExportedRecord } from './exporter.ts';

/** Size of the file at which the exporter waits. A target that refuses everything must not fill the disk of the log. */
const DEAD_LETTER_BYTES_MAX = 1024 ** 3;

export function deadLetterPath(folder: string): string {
  return join(folder, 'dead-letters.jsonl');
}

/** Appends a record, and returns when it is on the disk. Throws if it is not; the file is as before then. */
export function writeDeadLetter(folder: string, { id, json }: ExportedRecord, reason: string, nowMs: number): void {
  const path = deadLetterPath(folder);
  // Opened each time, so that an operator can move it away.
  const file = openSync(path, 'a');
  try {
    const { size } = fstatSync(file);
    if (size >= DEAD_LETTER_BYTES_MAX) throw new Error(`${path} is full: move it away. The target refuses record ${id}: ${reason}`);
    try {
      writeFileSync(file, `${JSON.stringify({ id, time: new Date(nowMs).toISOString(), reason }).slice(0, -1)},"record":${json}}\n`);
      fsyncSync(file);
    } catch (error) {
      ftruncateSync(file, size);
      throw error;
    }
  } finally {
    closeSync(file);
  }
}
