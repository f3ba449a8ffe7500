/** Reads how much history the user wants to keep: `30d,10GB`. */

import { parseRetentionMs } from '../../platform/duration.ts';
import { readBytes } from '../exporters/exporter-spec.ts';
import type { Retention } from './retention.ts';

const HOUR_MS = 3_600_000;

export const KEEP_DEFAULT: Retention = { keepMs: 30 * 24 * HOUR_MS, keepBytes: 10 * 1024 ** 3 };

/** Returns the text of the limits for each of some brokers that share a disk. */
export function sharedKeep({ keepMs, keepBytes }: Retention, brokers: number): string {
  const hours = keepMs / HOUR_MS;
  const time = hours % 24 === 0 ? `${hours / 24}d` : `${hours}h`;
  return `${time},${Math.ceil(keepBytes / brokers / 1024 ** 2)}MB`;
}

/** Returns the limits of a text; undefined if it is not valid. What it does not name has the default. */
export function readKeep(text: string): Retention | undefined {
  let found: Retention = KEEP_DEFAULT;
  const parts = text.split(',').map((one) => one.trim());
  // Of two ages or two sizes, one would be ignored.
  if (new Set(parts.map((part) => readBytes(part) === undefined)).size < parts.length) return undefined;
  for (const part of parts) {
    const keepMs = parseRetentionMs(part);
    const keepBytes = readBytes(part);
    if (keepMs !== undefined) found = { ...found, keepMs };
    else if (keepBytes !== undefined) found = { ...found, keepBytes };
    else return undefined;
  }
  return found;
}
