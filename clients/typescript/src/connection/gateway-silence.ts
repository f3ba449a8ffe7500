/**
 * Detects a gateway that is frozen or cut off by the network. Its connections stay open, so otherwise only the deadlines of calls would
 * reveal it.
 */
import { type Client, Metadata, status } from '@grpc/grpc-js';
import { startUnaryCall } from '../calls/unary-call.ts';

/** A gateway that has answered none of its open commands for so long is avoided. Also the deadline of a probe. Milliseconds. */
export const SILENCE_MAX_MS = 1_000;

export const HEALTH_CHECK_PATH = '/grpc.health.v1.Health/Check';

/** What one client has received from one gateway, on all its connections. */
export class GatewaySilence {
  #unanswered = 0;
  /** When the gateway last answered a command, or got the first of the open ones. */
  #sinceMs = 0;
  #isMute = false;
  #probing: Promise<boolean> | undefined;
  #probedMs = Number.NEGATIVE_INFINITY;

  /** Whether a probe or an overdue command has ended without an answer, and nothing was received since. */
  get isMute(): boolean {
    return this.#isMute;
  }

  isSilent(nowMs: number): boolean {
    return this.#isMute || (this.#unanswered > 0 && nowMs - this.#sinceMs > SILENCE_MAX_MS);
  }

  /** Must be called when a command is sent, one that the gateway answers at once. Call {@link ended} with its status. */
  asked(): void {
    if (this.#unanswered++ === 0) this.#sinceMs = Date.now();
  }

  ended(code: number): void {
    const nowMs = Date.now();
    const isGivenUp = code === status.DEADLINE_EXCEEDED || code === status.CANCELLED;
    this.#isMute = isGivenUp && this.isSilent(nowMs);
    if (!isGivenUp) this.#sinceMs = nowMs;
    this.#unanswered--;
  }

  /** Must be called when a new connection is ready. */
  connected(): void {
    this.#isMute = false;
  }

  /** Probes at most once a second, so that no real command has to find out whether the gateway is back. */
  probeIfDue(client: Client, nowMs: number): void {
    if (Math.abs(nowMs - this.#probedMs) >= SILENCE_MAX_MS) void this.probe(client);
  }

  /** Resolves with whether the gateway answers. A refusal is an answer, so it needs no health service and no credentials. */
  probe(client: Client): Promise<boolean> {
    this.#probing ??= this.#check(client).then((isAnswered) => {
      this.#probing = undefined;
      this.#isMute = !isAnswered;
      return isAnswered;
    });
    return this.#probing;
  }

  #check(client: Client): Promise<boolean> {
    this.#probedMs = Date.now();
    const call = { path: HEALTH_CHECK_PATH, message: Buffer.alloc(0), metadata: new Metadata(), deadlineMs: Date.now() + SILENCE_MAX_MS };
    return new Promise((resolve) => {
      try {
        startUnaryCall(client, call, (failure) =>
          resolve(failure?.code !== status.DEADLINE_EXCEEDED && failure?.code !== status.UNAVAILABLE),
        );
      } catch {
        // The client was closed.
        resolve(false);
      }
    });
  }
}
