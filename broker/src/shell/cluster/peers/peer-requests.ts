/** Sends and answers the requests of the table in `requests.ts`. */
import { isProblem, type Problem } from '../../../core/protocol/problem.ts';
import type { Peers } from './peers.ts';
import { REQUESTS, type RequestName, type RequestOf, type ResponseOf } from './requests.ts';

/** Answers one request. A problem is sent to the caller. */
type Handler<Name extends RequestName> = (from: string, request: RequestOf<Name>) => Promise<ResponseOf<Name> | Problem>;

type Transport = Pick<Peers, 'id' | 'request' | 'onRequest'>;

/** A request on the wire. */
interface Envelope {
  readonly name: RequestName;
  readonly facts: RequestOf<RequestName>;
}

export class PeerRequests {
  readonly #peers: Transport;
  readonly #handlers: { [Name in RequestName]?: Handler<Name> } = {};

  constructor(peers: Transport) {
    this.#peers = peers;
    peers.onRequest('admin', async (from, payload) => {
      const { name, facts } = JSON.parse(Buffer.from(payload).toString()) as Envelope;
      if (!Object.hasOwn(REQUESTS, name)) return { problem: `there is no request '${name}'` };
      const response = await this.#handle(from, name, facts);
      return isProblem(response) ? response : Buffer.from(JSON.stringify(response));
    });
  }

  /** Handles the requests of a name. There is one handler for each name. */
  answer<Name extends RequestName>(name: Name, handler: Handler<Name>): void {
    const handlers: { [Own in Name]?: Handler<Own> } = this.#handlers;
    handlers[name] = handler;
  }

  /** Asks a member, or this one itself. Resolves with a problem if no response arrives in time. */
  async ask<Name extends RequestName>(
    member: string,
    name: Name,
    request: RequestOf<Name>,
    timeoutMs: number,
  ): Promise<ResponseOf<Name> | Problem> {
    if (member === this.#peers.id) return await this.#handle(member, name, request);
    const envelope: Envelope = { name, facts: request };
    const response = await this.#peers.request(member, 'admin', Buffer.from(JSON.stringify(envelope)), { timeoutMs });
    return isProblem(response) ? { problem: response.problem } : (JSON.parse(Buffer.from(response).toString()) as ResponseOf<Name>);
  }

  async #handle<Name extends RequestName>(from: string, name: Name, request: RequestOf<Name>): Promise<ResponseOf<Name> | Problem> {
    const handler: Handler<Name> | undefined = this.#handlers[name];
    return (await handler?.(from, request)) ?? { problem: `this member does not answer the request '${name}' at present` };
  }
}
