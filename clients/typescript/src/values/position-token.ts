/**
 * Positions in the logs of partitions. A program can pass the position of a write to a later read.
 */
import type { PositionToken as WireToken } from '@millrace/proto/v1/position';

/** The trailing metadata in which Millrace adds positions to the responses of Zeebe's service, as `partition=position`. */
export const POSITION_FIELD = 'millrace-position';

/** A position in the log of one partition. */
export interface PositionToken {
  /** Number of the partition, as in the upper bits of keys. */
  readonly partitionId: number;
  /** The position, as decimal digits. */
  readonly position: string;
}

/** Where a command was written. */
export interface Written {
  /** One position for each partition. Zeebe does not tell them, so the list is empty there. */
  readonly positions: readonly PositionToken[];
}

/** Converts positions from the wire. */
export function tokensFromWire(tokens: readonly WireToken[]): readonly PositionToken[] {
  return tokens.map(({ partitionId, position }) => ({ partitionId, position: position.toString() }));
}

/** Converts positions for the wire. */
export function tokensToWire(tokens: readonly PositionToken[]): WireToken[] {
  return tokens.map(({ partitionId, position }) => ({ partitionId, position: BigInt(position) }));
}
