/** Where the docs give up a promise. An exemption covers single calls in a span of time, never a run: see `World.exempts`. */
import type { Exemption } from './world.ts';

export const LEASE_LOST: Exemption = {
  name: 'leaseLost',
  sentence: 'Another worker gets its jobs when their lease ends',
};

export const ARCHIVE_BEHIND: Exemption = {
  name: 'archiveBehind',
  sentence: 'All that is not archived yet, if the disks are lost, too',
};

export const PAST_OF_CLONE: Exemption = {
  name: 'pastOfClone',
  sentence: 'holds the past of the one that wrote first, which can be the clone',
};

export const TWO_PASTS: Exemption = {
  name: 'twoPasts',
  sentence: 'A restore is refused where both have written the same positions',
};

export const DUE_LATE: Exemption = {
  name: 'dueLate',
  sentence: 'that began while the time was ahead keep their due dates',
};

export const PINNED_BUILD_OUTVOTED: Exemption = {
  name: 'pinnedBuildOutvoted',
  sentence: 'The last answers before the crash may not hold, because another build processes those commands again',
};
