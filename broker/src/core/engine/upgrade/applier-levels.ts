/**
 * The feature levels from which certain events have their present effect on the state. A cluster's feature level rises when an upgrade is
 * finalized. Appliers check it, because a replay of an older log must give the state that it gave then.
 */

/** After a restore or a forced promotion, the next versions of definitions skip numbers, which the lost work may have used. */
export const LOSSES_LEVEL = 3;

/** The due date of a job's backoff gets a row of its own, so that the job can leave the memory. */
export const PAGED_BACKOFF_LEVEL = 4;

/** The row that reserves an enqueued job's id also records its request id, which then needs no row of its own. */
export const REQUEST_IN_ID_LEVEL = 4;

/** The creation row of such a job keeps the request id, too. */
export const REQUEST_IN_CREATION_LEVEL = 5;

/** The state keeps the last progress that the handler of an enqueued job has reported. */
export const PROGRESS_LEVEL = 5;
