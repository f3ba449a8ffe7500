/** The handler does not fit the journal of its run. Any other misuse of a call fails the run for good. */
export class Departure extends Error {}
