/**
 * The interface between the parts of a broker and the other members of the cluster: packets without
 * an answer, and requests with one.
 */
import type { Problem } from '../../../core/protocol/problem.ts';

/**
 * What a packet or a request is about. Its number is in every frame, so entries are only ever added
 * at the end.
 *
 * - `membership`: packets of `core/membership`.
 * - `raft`: packets of `core/raft`, with the partition in front.
 * - `command`: a command of one partition for another one.
 * - `submit`: a request that submits a command to the leader of a partition.
 * - `jobs`: demand for jobs, activated jobs, and their receipts.
 * - `records`: a request for committed records.
 * - `snapshot`: a request for a piece of a snapshot.
 * - `admin`: requests that change the cluster or ask for its state.
 * - `heartbeat`: packets of `core/raft` that bring no entries, with the partition in front. They
 *   never wait behind other topics.
 * - `history`: a request for a part of the read model.
 */
export const TOPICS = ['membership', 'raft', 'command', 'submit', 'jobs', 'records', 'snapshot', 'admin', 'heartbeat', 'history'] as const;
export type Topic = (typeof TOPICS)[number];

/** Limit of the payload of one packet, request or answer, in bytes. */
export const PAYLOAD_BYTES_MAX = 32 * 1024 * 1024;

/**
 * The connections of this member to the others. There is one connection for each pair of members;
 * it is opened when it is needed and opened again when it breaks.
 *
 * What is sent to a member under one topic arrives in the order in which it was sent. Topics take
 * turns, and large payloads are cut, so that no topic waits for a large payload of another one.
 *
 * A member is named by its id of `core/membership`. The id of a broker is its node id in decimal
 * digits.
 */
export interface Peers {
  /** Id of this member. */
  readonly id: string;
  /** Whether every other member is silent or not connected. */
  readonly isIsolated: boolean;
  /**
   * Sends a packet. It may get lost. Returns false when it was dropped at once: there is no
   * connection, or too many bytes wait for it.
   */
  send(to: string, topic: Topic, payload: Uint8Array): boolean;
  /** Handles the packets of a topic. One handler for each topic. */
  onPacket(topic: Topic, handler: (from: string, payload: Uint8Array) => void): void;
  /**
   * Sends a request and resolves with the answer, or with the reason why there is none. It never
   * rejects.
   */
  request(to: string, topic: Topic, payload: Uint8Array, options: RequestOptions): Promise<Uint8Array | RequestProblem>;
  /** Handles the requests of a topic. A problem is sent to the caller as text. */
  onRequest(topic: Topic, handler: (from: string, payload: Uint8Array, caller: WaitingCaller) => Promise<Uint8Array | Problem>): void;
  /**
   * Calls the listener when a connection to a member was opened or has ended. `isRefused`: the
   * machine answered, but the member does not listen any more, so its process has ended. Returns a
   * function that removes the listener.
   */
  onConnection(listener: (member: string, state: { readonly isOpen: boolean; readonly isRefused: boolean }) => void): () => void;
}

/** The caller of a request that is being handled. */
export interface WaitingCaller {
  /** Aborts when the caller has given up or its connection is closed. It is made when it is read first. */
  readonly signal: AbortSignal;
}

/** How long to wait for an answer. */
export interface RequestOptions {
  readonly timeoutMs: number;
  /**
   * Gives up when the member has said nothing at all for a second, or cannot be connected quickly. Without it, the
   * request waits until the connection is closed.
   */
  readonly endsInSilence?: true;
  /** The request is not sent while so many bytes of its topic wait for the member. Default: 4 MiB. */
  readonly queueBytesMax?: number;
  readonly signal?: AbortSignal | undefined;
}

/** Why a request has no answer. */
export interface RequestProblem extends Problem {
  /**
   * `notSent`: the member did not get the request. `unknown`: it may have. `refused`: it answered
   * with a problem.
   */
  readonly kind: 'notSent' | 'unknown' | 'refused';
  /** It was not sent because too much waits for the member. Nothing is wrong with the connection. */
  readonly isBusy?: true;
  /** With `unknown`: nothing at all has arrived from the member for a while. */
  readonly isSilent?: true;
}
