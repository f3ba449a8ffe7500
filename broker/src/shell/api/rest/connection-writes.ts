/**
 * Remembers where the commands of a connection were written. Queries on the same connection wait
 * for them, so that clients read their own writes although they know nothing of positions.
 */
import type { Socket } from 'node:net';
import type { PositionToken } from '../../downstream/read-model/queries.ts';

const writes = new WeakMap<Socket, Map<number, bigint>>();

/** Notes the position header of an answer. */
export function noteWrite(socket: Socket, positions: readonly PositionToken[]): void {
  if (positions.length === 0) return;
  const known = writes.get(socket) ?? new Map<number, bigint>();
  for (const { partitionId, position } of positions) known.set(partitionId, position);
  writes.set(socket, known);
}

/** The last position in each partition. */
export function writesOf(socket: Socket): readonly PositionToken[] {
  return [...(writes.get(socket) ?? [])].map(([partitionId, position]) => ({ partitionId, position }));
}

export function forgetWrites(socket: Socket): void {
  writes.delete(socket);
}

/** Reads positions from a header, `partition=position` with commas between them. Undefined: not valid. */
export function positionsFrom(header: string): readonly PositionToken[] | undefined {
  const found = header.split(',').map((part) => /^\s*(\d{1,9})=(\d{1,19})\s*$/.exec(part));
  if (found.includes(null)) return undefined;
  return found.map((parts) => ({ partitionId: Number(parts?.[1]), position: BigInt(parts?.[2] ?? 0) }));
}
