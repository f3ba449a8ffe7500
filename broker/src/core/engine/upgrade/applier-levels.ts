/** The feature levels from which events have their present effects. A replay of an older log must give the state that it gave then. */

/** A restore or a forced promotion makes the next versions of definitions skip numbers. */
export const LOSSES_LEVEL = 3;

/** Jobs that back off can be paged out. */
export const PAGED_BACKOFF_LEVEL = 4;

/** The reservation of an id notes the request that took it. */
export const REQUEST_IN_ID_LEVEL = 4;

/** The creation of such a run keeps its request id. */
export const REQUEST_IN_CREATION_LEVEL = 5;

/** The state has the progress of runs. */
export const PROGRESS_LEVEL = 5;
