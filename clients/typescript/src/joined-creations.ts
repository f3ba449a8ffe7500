/**
 * Sends the instances that a program creates in the same turn of its event loop with one call. A call by itself costs
 * the program about 200 us of processor time, and most of that does not depend on what is in it.
 */
import { setImmediate } from 'node:timers';
import type { CreateProcessInstanceRequest as WireCreate } from '@millrace/proto/gateway';
import { CommandsService, type CreateProcessInstanceResponse, type CreateProcessInstancesResult } from '@millrace/proto/v1/commands';
import { MillraceError } from './errors.ts';
import { type PositionToken, tokensFromWire, type Written } from './position-token.ts';
import type { Transport } from './transport.ts';

/** Most instances of one call, and the length of their variables after which the next call begins, in characters. */
const ITEMS_MAX = 100;
const VARIABLES_LENGTH_MAX = 256 * 1024;

/** An instance that waits for the end of the turn. */
interface Waiting {
  readonly instance: WireCreate;
  readonly resolve: (created: Created | undefined) => void;
  readonly reject: (error: unknown) => void;
}

/** The answer for one instance. */
interface Created extends Written {
  readonly instance: CreateProcessInstanceResponse;
}

/** The creations of one client. */
export class JoinedCreations {
  readonly #transport: Transport;
  readonly #errorOf: (result: CreateProcessInstancesResult) => MillraceError;
  #isMillrace = false;
  /** A gateway or a proxy does not let such calls through. */
  #isRefused = false;
  #waiting: Waiting[] = [];

  constructor(transport: Transport, errorOf: (result: CreateProcessInstancesResult) => MillraceError) {
    this.#transport = transport;
    this.#errorOf = errorOf;
  }

  /** Whether instances may share a call: the gateway is one of Millrace, and no interceptor wants to see each call. */
  get isPossible(): boolean {
    return this.#isMillrace && !this.#isRefused && !this.#transport.hasInterceptors;
  }

  /** Learns from the answer to a creation of its own: only Millrace tells positions. */
  learn(positions: readonly PositionToken[]): void {
    this.#isMillrace = positions.length > 0;
  }

  /**
   * Creates an instance with the others of this turn. Resolves with undefined when it was not created and needs a call
   * of its own.
   */
  create(instance: WireCreate): Promise<Created | undefined> {
    return new Promise((resolve, reject) => {
      if (this.#waiting.push({ instance, resolve, reject }) === 1) setImmediate(() => this.#sendAll());
    });
  }

  #sendAll(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    let group: Waiting[] = [];
    let length = 0;
    for (const one of waiting) {
      const isFull = group.length === ITEMS_MAX || length + one.instance.variables.length > VARIABLES_LENGTH_MAX;
      if (isFull && group.length > 0) {
        void this.#send(group);
        [group, length] = [[], 0];
      }
      group.push(one);
      length += one.instance.variables.length;
    }
    void this.#send(group);
  }

  async #send(group: readonly Waiting[]): Promise<void> {
    if (group.length === 1) return group[0]?.resolve(undefined);
    const items = group.map(({ instance }) => ({
      instance,
      requestId: '',
      awaitResult: false,
      requestTimeoutMs: 0n,
      fetchVariables: [],
    }));
    try {
      const answer = await this.#transport.unary(CommandsService.createProcessInstances, { items }, { idempotent: false });
      const positions = tokensFromWire(answer.positions);
      for (const [index, result] of answer.results.entries()) this.#settle(group[index], result, positions);
    } catch (error) {
      const isRefused = MillraceError.is(error) && (error.code === 'UNIMPLEMENTED' || error.code === 'PERMISSION_DENIED');
      this.#isRefused ||= isRefused;
      for (const { resolve, reject } of group) {
        if (isRefused) resolve(undefined);
        else reject(error);
      }
    }
  }

  #settle(one: Waiting | undefined, result: CreateProcessInstancesResult, positions: readonly PositionToken[]): void {
    if (result.instance !== undefined) return one?.resolve({ instance: result.instance, positions });
    const error = this.#errorOf(result);
    // Nothing was written for it, so it can be tried again alone.
    return error.retryable ? one?.resolve(undefined) : one?.reject(error);
  }
}
