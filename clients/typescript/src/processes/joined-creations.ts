/**
 * Sends the instances that a program creates in the same turn of its event loop with one call. A call by itself costs
 * the program about 200 us of processor time, and most of that does not depend on what is in it.
 */
import { setImmediate } from 'node:timers';
import type { CreateProcessInstanceRequest as WireCreate, CreateProcessInstanceResponse as WireCreated } from '@millrace/proto/gateway';
import {
  type CreateProcessInstanceResponse,
  CreateProcessInstancesRequest,
  CreateProcessInstancesResponse,
  type CreateProcessInstancesResult,
} from '@millrace/proto/v1/commands';
import { CALLS } from '../api/gen/calls.ts';
import { sendCall, sendWithTrailer, withFastWire } from '../api/send-call.ts';
import { groupsOf } from '../calls/groups.ts';
import type { Transport } from '../calls/transport.ts';
import { MillraceError } from '../errors/errors.ts';
import type { CallOptions } from '../options.ts';
import { type PositionToken, tokensFromWire } from '../values/position-token.ts';

/** Most instances of one call, and the length of their variables after which the next call begins, in characters. */
export const CALL_LIMITS = { itemsMax: 100, lengthMax: 256 * 1024 };

const CREATE_MANY = withFastWire(CALLS.createProcessInstances, CreateProcessInstancesRequest, CreateProcessInstancesResponse);

/** An instance that waits for the end of the turn, and then for its answer. */
interface Waiting<R> {
  readonly instance: WireCreate;
  readonly resolve: (created: R | Promise<R>) => void;
  readonly reject: (error: unknown) => void;
}

/** Converts the answer for one instance. */
interface Answers<R> {
  createdOf(answer: CreateProcessInstanceResponse | WireCreated, positions: readonly PositionToken[]): R;
  errorOf(result: CreateProcessInstancesResult): MillraceError;
}

/** The creations of one client. `R` is what the program gets for each. */
export class JoinedCreations<R> {
  readonly #transport: Transport;
  readonly #answers: Answers<R>;
  #isMillrace = false;
  /** Set when a gateway or proxy has refused the batch call. From then on, each creation is sent alone. */
  #isRefused = false;
  readonly #join = joinTurn<Waiting<R>>(
    ({ instance }) => instance.variables.length,
    (group) => void this.#send(group),
  );

  constructor(transport: Transport, answers: Answers<R>) {
    this.#transport = transport;
    this.#answers = answers;
  }

  /** An instance without options shares a call if the gateway is one of Millrace, and no interceptor wants to see each call. */
  create(instance: WireCreate, options: CallOptions | undefined): Promise<R> {
    if (options !== undefined || !this.#isMillrace || this.#isRefused || this.#transport.hasInterceptors)
      return this.#sendAlone(instance, options);
    // The fast encoder would cut a version that does not fit its field. A call of its own refuses it.
    if ((instance.version | 0) !== instance.version) return this.#sendAlone(instance);
    return new Promise((resolve, reject) => this.#join({ instance, resolve, reject }));
  }

  async #sendAlone(instance: WireCreate, options?: CallOptions): Promise<R> {
    const answer = await sendWithTrailer(this.#transport, CALLS.createProcessInstance, instance, options);
    // Only Millrace returns log positions, so they show that the gateway has the batch call.
    this.#isMillrace = answer.positions.length > 0;
    return this.#answers.createdOf(answer, answer.positions);
  }

  async #send(group: readonly Waiting<R>[]): Promise<void> {
    if (group.length === 1) return group[0]?.resolve(this.#sendAlone(group[0].instance));
    const items = group.map(({ instance }) => ({
      instance,
      requestId: '',
      awaitResult: false,
      requestTimeoutMs: 0n,
      fetchVariables: [],
    }));
    try {
      const answer = await sendCall(this.#transport, CREATE_MANY, { items });
      const positions = tokensFromWire(answer.positions);
      for (const [index, result] of answer.results.entries()) this.#settle(group[index], result, positions);
    } catch (error) {
      const isRefused = MillraceError.is(error) && (error.code === 'UNIMPLEMENTED' || error.code === 'PERMISSION_DENIED');
      this.#isRefused ||= isRefused;
      for (const { instance, resolve, reject } of group) {
        if (isRefused) resolve(this.#sendAlone(instance));
        else reject(error);
      }
    }
  }

  #settle(one: Waiting<R> | undefined, result: CreateProcessInstancesResult, positions: readonly PositionToken[]): void {
    if (result.instance !== undefined) return one?.resolve(this.#answers.createdOf(result.instance, positions));
    const error = this.#answers.errorOf(result);
    // Nothing was written for it, so it can be tried again alone.
    return error.retryable ? one?.resolve(this.#sendAlone(one.instance)) : one?.reject(error);
  }
}

/** Returns a function that collects items. At the end of the turn, `send` gets them in groups that fit one call. */
export function joinTurn<T>(lengthOf: (item: T) => number, send: (group: readonly T[]) => void): (item: T) => void {
  const waiting: T[] = [];
  const sendAll = (): void => {
    for (const group of groupsOf(waiting.splice(0), CALL_LIMITS, lengthOf)) send(group);
  };
  return (item) => void (waiting.push(item) === 1 && setImmediate(sendAll));
}
