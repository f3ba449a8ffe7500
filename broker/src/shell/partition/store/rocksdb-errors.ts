/**
 * Tells why RocksDB cannot open a database. Its binding passes on only the text of a status, not its code. A cluster
 * replaces a replica that is `corrupt`, so only texts that prove damage count as such.
 */
import type { StoreProblem } from './state-store.ts';

/** In the words of POSIX and of Windows. The first match counts: RocksDB adds "may be corrupted" to errors of any kind. */
const KINDS: readonly (readonly [StoreProblem['kind'], RegExp])[] = [
  ['locked', /while lock file|lock hold by current process|used by another process/i],
  ['disk-full', /no space left|quota exceeded|not enough space/i],
  ['io', /permission denied|access is denied|input\/output error|read-only file system|too many open files|cannot allocate memory/i],
  // Tables.
  ['corrupt', /checksum mismatch|bad table magic number|file size mismatch|file is too short|truncated block|bad block (contents|handle)/i],
  // The manifest and the write-ahead log.
  ['corrupt', /entry in MANIFEST|bad record length|truncated (header|record)|fragmented record|error in middle of record/i],
  // The file that names the manifest.
  ['corrupt', /CURRENT file (corrupted|does not end)|wal_dir contains existing log file/i],
  ['corrupt', /(MANIFEST-\d+|\d+\.sst): (no such file|the system cannot find the file)/i],
];

/** `text`: the error without the path of the database, which may contain any word. */
export function openProblemKind(text: string): StoreProblem['kind'] {
  return KINDS.find(([, pattern]) => pattern.test(text))?.[0] ?? 'io';
}
