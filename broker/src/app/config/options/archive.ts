/** Options for the archive: the continuous backup from which a cluster can be restored. A base is a full copy of state and history. */
import { readBytes } from '../../../shell/downstream/exporters/exporter-spec.ts';
import { parseDurationMs } from '../../../shell/platform/duration.ts';
import { type OptionTable, text } from '../config-option.ts';

const DAY_MS = 86_400_000;

/** The defaults of the options below. They also apply when a program builds a `Config` without these fields. */
export const ARCHIVE_DEFAULTS = { baseIntervalMs: DAY_MS, keepLogMs: 7 * DAY_MS, keepBasesMs: 30 * DAY_MS };

const duration = {
  argument: 'TIME',
  expected: 'a time such as 30m, 12h or 7d',
  parse: (text: string) => parseDurationMs(text) || undefined,
};

export const archiveOptions = {
  archive: {
    ...text,
    flag: 'archive',
    argument: 'WHERE',
    defaultValue: undefined,
    defaultText: 'none',
    description: 'backs up continuously to a folder or to s3://bucket/prefix',
    expected: 'a folder, or s3://bucket/prefix',
  },
  archiveBaseInterval: {
    ...duration,
    flag: 'archive-base-interval',
    defaultValue: ARCHIVE_DEFAULTS.baseIntervalMs,
    defaultText: '1d',
    description: 'time between two full copies of state and history in the archive',
  },
  archiveKeepLog: {
    ...duration,
    flag: 'archive-keep-log',
    defaultValue: ARCHIVE_DEFAULTS.keepLogMs,
    defaultText: '7d',
    description: 'how far back every second can be restored',
  },
  archiveKeepBases: {
    ...duration,
    flag: 'archive-keep-bases',
    defaultValue: ARCHIVE_DEFAULTS.keepBasesMs,
    defaultText: '30d',
    description: 'how far back the times of the full copies can be restored',
  },
  archiveBacklog: {
    flag: 'archive-backlog',
    argument: 'SIZE',
    defaultValue: undefined,
    defaultText: 'no limit',
    description: 'log that each partition keeps while the archive cannot be written, before the archive gets a gap',
    expected: 'a size such as 500MB or 10GB',
    parse: readBytes,
  },
} satisfies Partial<OptionTable>;
