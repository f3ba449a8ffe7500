/**
 * Brings the state of the leader to a replica that is so far behind that the log no longer has what
 * it lacks. The replica asks for one piece after the other, so a broken connection costs one piece.
 */
import { isProblem, type Problem } from '../../../../core/protocol/problem.ts';
import { type Cancel, sleep, type Timers } from '../../../platform/timers.ts';
import type { Snapshot } from '../../store/snapshot.ts';
import type { StateStore } from '../../store/state-store.ts';

/** After so many milliseconds without a request, the leader gives a transfer up. It then checks anew what the replica lacks. */
export const TRANSFER_IDLE_MS = 10_000;
/** How often a replica asks for the same piece, and the pause between two tries in milliseconds. */
const PIECE_TRIES = 20;
const TRY_PAUSE_MS = 250;

const REQUEST_BYTES = 12;

/** A request for a piece of the snapshot at an index. Pieces are numbered from 0. */
interface PieceRequest {
  readonly index: number;
  readonly piece: number;
}

function encodeRequest({ index, piece }: PieceRequest): Uint8Array {
  const bytes = Buffer.alloc(REQUEST_BYTES);
  bytes.writeBigUInt64LE(BigInt(index), 0);
  bytes.writeUInt32LE(piece, 8);
  return bytes;
}

function decodeRequest(payload: Uint8Array): PieceRequest | Problem {
  if (payload.length !== REQUEST_BYTES)
    return { problem: `a request for a snapshot has ${REQUEST_BYTES} bytes, but this one has ${payload.length}` };
  const bytes = Buffer.from(payload.buffer, payload.byteOffset, payload.byteLength);
  return { index: Number(bytes.readBigUInt64LE(0)), piece: bytes.readUInt32LE(8) };
}

/** A transfer to one replica. */
interface Transfer {
  readonly index: number;
  readonly copy: Promise<Snapshot<Uint8Array>>;
  readonly chunks: Promise<AsyncIterator<Uint8Array>>;
  /** Number of the newest piece, and the piece: it is asked for again when its answer got lost. */
  piece: number;
  content: Promise<Uint8Array>;
}

/** What the sender needs of its replica. */
export interface SnapshotSenderParts {
  readonly timers: Timers;
  store(): StateStore;
  /** A transfer has ended, or was given up. */
  ended(replica: number): void;
}

/** The leader's side. */
export class SnapshotSender {
  readonly #parts: SnapshotSenderParts;
  readonly #transfers = new Map<number, Transfer>();
  /** By replica, the position after which it needs the log, and the timer that ends this. */
  readonly #kept = new Map<number, { readonly position: number; readonly cancel: Cancel }>();

  constructor(parts: SnapshotSenderParts) {
    this.#parts = parts;
  }

  /** The log after this position is needed by a replica that gets a snapshot. */
  get keptPosition(): number {
    return Math.min(Number.MAX_SAFE_INTEGER - 1, ...[...this.#kept.values()].map(({ position }) => position));
  }

  /** A snapshot was offered to a replica. It will ask for the pieces, and then for the log after it. */
  offered(replica: number, index: number): void {
    this.#kept.get(replica)?.cancel();
    const cancel = this.#parts.timers.schedule(TRANSFER_IDLE_MS, () => this.#end(replica));
    this.#kept.set(replica, { position: index, cancel });
  }

  /** Answers a request of {@link receiveSnapshot}. An empty piece is the last one. */
  async piece(replica: number, payload: Uint8Array): Promise<Uint8Array | Problem> {
    const request = decodeRequest(payload);
    if (isProblem(request)) return request;
    const { index, piece } = request;
    if (!this.#kept.has(replica)) return { problem: `no snapshot is offered to replica ${replica}` };
    this.offered(replica, index);
    const transfer = await this.#transferOf(replica, request);
    if (transfer === undefined) return { problem: `piece ${piece} of the snapshot at ${index} is not available: begin again` };
    if (piece === transfer.piece + 1) {
      transfer.piece = piece;
      transfer.content = contentOf(transfer.chunks);
    }
    try {
      return await transfer.content;
    } catch (error) {
      return { problem: `the state store cannot be read: ${String(error)}` };
    }
  }

  async close(): Promise<void> {
    for (const { cancel } of this.#kept.values()) cancel();
    this.#kept.clear();
    for (const transfer of this.#transfers.values()) await closeCopy(transfer);
    this.#transfers.clear();
  }

  async #transferOf(replica: number, { index, piece }: PieceRequest): Promise<Transfer | undefined> {
    const known = this.#transfers.get(replica);
    if (known?.index === index && (piece === known.piece || piece === known.piece + 1)) return known;
    if (piece !== 0) return undefined;
    // The same request may come again while the earlier copy is closed. A store cannot be closed while a copy is open.
    const copy = this.#parts.store().copy();
    const chunks = copy.then((snapshot) => snapshot.chunks[Symbol.asyncIterator]());
    const transfer = { index, copy, chunks, piece: 0, content: contentOf(chunks) };
    this.#transfers.set(replica, transfer);
    await closeCopy(known);
    return transfer;
  }

  #end(replica: number): void {
    this.#kept.delete(replica);
    const transfer = this.#transfers.get(replica);
    this.#transfers.delete(replica);
    void closeCopy(transfer);
    this.#parts.ended(replica);
  }
}

async function closeCopy(transfer: Transfer | undefined): Promise<void> {
  const snapshot = await transfer?.copy.catch(() => undefined);
  await snapshot?.close();
}

function contentOf(chunks: Transfer['chunks']): Promise<Uint8Array> {
  const content = chunks.then(async (iterator) => (await iterator.next()).value ?? new Uint8Array(0));
  content.catch(() => {});
  return content;
}

/** Sends a request to the leader and resolves with its answer. `isFinal`: it is of no use to ask again. */
export type AskForPiece = (request: Uint8Array) => Promise<Uint8Array | (Problem & { readonly isFinal?: boolean })>;

/** The replica's side: copies the snapshot at an index into a new store. */
export async function receiveSnapshot(ask: AskForPiece, index: number, store: StateStore, timers: Timers): Promise<Problem | undefined> {
  for (let piece = 0; ; piece++) {
    const content = await askAgain(ask, encodeRequest({ index, piece }), timers);
    if (isProblem(content)) return content;
    if (content.length === 0) return undefined;
    const problem = await store.paste(content);
    if (problem !== undefined) return problem;
  }
}

async function askAgain(ask: AskForPiece, request: Uint8Array, timers: Timers): Promise<Uint8Array | Problem> {
  for (let tries = 1; ; tries++) {
    const answer = await ask(request);
    if (!isProblem(answer) || answer.isFinal === true || tries === PIECE_TRIES) return answer;
    await sleep(timers, TRY_PAUSE_MS);
  }
}
