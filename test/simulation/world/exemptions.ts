/** Where the docs give up a promise. An exemption covers single calls in a span of time, never a run: see `World.exempts`. */
import type { Exemption } from './world.ts';

export const LEASE_LOST: Exemption = {
  name: 'leaseLost',
  page: 'concepts.md',
  sentence: 'The worker crashed or lost its connection | Another worker gets the job',
};

export const ARCHIVE_BEHIND: Exemption = {
  name: 'archiveBehind',
  page: 'guide/backup-and-restore.md',
  sentence: 'Each replica holds the log that is not archived yet',
};

export const PAST_OF_CLONE: Exemption = {
  name: 'pastOfClone',
  page: 'guide/backup-and-restore.md',
  sentence: 'holds the past of the one that wrote first, which can be the clone',
};

export const TWO_PASTS: Exemption = {
  name: 'twoPasts',
  page: 'guide/backup-and-restore.md',
  sentence: 'A copy of a broker has written beside the original. Choose a `--to` before the copy was started',
};

export const DUE_LATE: Exemption = {
  name: 'dueLate',
  page: 'guide/identity-and-clocks.md',
  sentence: 'that began while the time was ahead keep their due dates',
};

export const PINNED_BUILD_OUTVOTED: Exemption = {
  name: 'pinnedBuildOutvoted',
  page: 'guide/upgrading.md',
  sentence:
    'is down or has a wrong clock while commands are unfinished, the partition waits up to 30 s for one, then continues with a warning',
};
