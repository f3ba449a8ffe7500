/** What two brokers say to each other when one copies the history of a partition from the other. */

/** Pages of a database that are sent together: 1 MiB. */
export const PAGES_PER_SLICE = 256;

/** Stands in the place of a page, and ends the copy. The sender then has room for the next one. */
export const END_OF_COPY = -1;

/**
 * Asks for a part of a copy. Page 0 begins a new copy, and its answer is a {@link CopyHeader} as JSON. The
 * answer to another number are the pages from there on.
 */
export interface CopyRequest {
  readonly partitionId: number;
  readonly page: number;
}

/** Says what follows. */
export interface CopyHeader {
  /** The copy has all records up to here. */
  readonly position: number;
  /** 0: the sender gives other copies at present, and must be asked again. */
  readonly pageCount: number;
  readonly pageBytes: number;
}

/** The answer to page 0 from a sender that must be asked again. */
export const BUSY_HEADER: Uint8Array = Buffer.from(JSON.stringify({ position: 0, pageCount: 0, pageBytes: 0 } satisfies CopyHeader));

/** The history that a broker can give to others. */
export interface GivenHistory {
  /** The last record that is in it; 0 if there is no history to give. */
  readonly position: number;
  /** Finished instances that ended before this time may be missing; 0 if none are. Milliseconds since 1970. */
  readonly completeSinceMs: number;
}
