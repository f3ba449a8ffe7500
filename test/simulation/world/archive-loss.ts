/** The loss that the docs allow a restore or a forced promotion. */

/** What the end of a working archive may lack, in milliseconds: "About the last 2 s". */
export const LOSS_MS_MAX = 2_000;
