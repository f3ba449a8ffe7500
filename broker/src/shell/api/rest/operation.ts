/** What an operation of the REST API is: a method, a path, the shapes of its bodies, and its code. */

import type { ServerResponse } from 'node:http';
import { isProblem } from '../../../core/protocol/problem.ts';
import type { Freshness, PositionToken, QueryOptions, ReadModel } from '../../downstream/read-model/queries.ts';
import type { Channel } from '../../gateway/fleet/channel.ts';
import type { Caller } from '../../gateway/service/authorization/caller.ts';
import type { CommandRpc } from '../../gateway/service/context/command-rpc.ts';
import type { ServiceContext } from '../../gateway/service/context/gateway-context.ts';
import type { Requester, WrittenCommand } from '../../gateway/service/context/submit.ts';
import { type OperationName, operations, type Operation as ServiceOperation } from '../../gateway/service/operations/operations.ts';
import type { Access } from '../access/access.ts';
import { POSITION_HEADER, positionText } from '../http/position-header.ts';
import { refusedRequest } from '../http/problem-document.ts';
import type { Schema, Shape } from './shape.ts';

/** What all operations work with. */
export interface RestContext {
  readonly gateway: ServiceContext;
  /** Undefined: this broker keeps none, and queries answer 501. */
  readonly readModel: ReadModel | undefined;
  /** Channels to the other clusters of the fleet, by id, for following moved instances. Only a broker has it; a proxy reads all anyway. */
  readonly otherClusters?: (() => Promise<ReadonlyMap<number, Channel>>) | undefined;
  /** The value of `--trace-url`. */
  readonly traceUrl?: string | undefined;
  /** Asks who calls. Default: everybody may do everything. */
  readonly access?: Access | undefined;
}

/** The part of {@link RestContext} that searches and batch operations need. */
export type HistoryContext = Pick<RestContext, 'gateway' | 'readModel' | 'otherClusters'>;

/** One request, as its operation sees it. */
export interface RestRequest {
  /** The keys and names in the path, by the name of their placeholder. */
  readonly path: Readonly<Record<string, string>>;
  readonly query: URLSearchParams;
  /** The value of a header; undefined if it is missing. */
  header(name: string): string | undefined;
  /** Who makes the request. Undefined: the broker does not ask. */
  readonly caller: Caller | undefined;
  /** The caller's rules for the permission `tasks` (working on one's own user tasks), which `caller.rules` does not include. */
  readonly taskRules?: Caller['rules'];
  /** Aborts when the client goes away. */
  readonly signal: AbortSignal;
  /** The log positions of earlier commands on the same connection. Queries wait for them, so that a client reads its own writes. */
  readonly written: readonly PositionToken[];
  /** Makes the connection forget {@link written}. */
  forgetWritten?(): void;
  /** Notes how old an answer of the read model is. The reply says the age of the oldest one. */
  answeredWith(freshness: Freshness): void;
}

/** The answer to a request. */
export interface RestReply {
  /** Default: 200 with a body, 204 without one. */
  readonly httpStatus?: number;
  readonly headers?: Readonly<Record<string, string>>;
  /** Default: JSON. */
  readonly contentType?: string;
  readonly body?: string | Uint8Array;
  /** For a streamed answer, in place of all other members: writes the response itself. It throws a RequestError only before the headers. */
  readonly stream?: (response: ServerResponse) => Promise<void>;
  /** Called when the body has left the broker. */
  readonly sent?: () => void;
}

/**
 * A method and a path, with the code that answers. `id` is its name in the OpenAPI document. Its permission comes from an operation of the
 * service layer: `serves`, or else the one that is named `id`.
 */
export type Operation = Route &
  ({ readonly id: OperationName; readonly serves?: undefined } | { readonly id: string; readonly serves: ServiceOperation });

/** Returns the operation of the service, which has the permission. */
export function servedBy(operation: Operation): ServiceOperation {
  return operation.serves === undefined ? operations[operation.id] : operation.serves;
}

/** The members that an operation passes to a helper, such as `search`, which builds the rest of it. */
export interface Described extends Pick<Route, 'path' | 'summary'> {
  readonly id: OperationName;
}

interface Route {
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  /** The path below /v2, with placeholders such as `{jobKey}`. */
  readonly path: string;
  /** One sentence about what it does. */
  readonly summary: string;
  /** Query parameters, by name. */
  readonly query?: Readonly<Record<string, Schema>>;
  /** Undefined: it has no body. */
  readonly body?: Schema;
  /** Media type of the body. Default: application/json. */
  readonly bodyType?: string;
  /** Undefined: it answers 204 without a body. */
  readonly answer?: Schema;
  /** Media types of the answer. Default: application/json. */
  readonly answerTypes?: readonly string[];
  /** `body` holds the bytes of the request. */
  run(request: RestRequest, body: Uint8Array, context: RestContext): Promise<RestReply> | RestReply;
}

const decoder = new TextDecoder();

/** Reads a JSON body. An absent one is like an empty object. */
export function readBody<T>(shape: Shape<T>, body: Uint8Array): T {
  const text = decoder.decode(body);
  return shape.read(text.trim() === '' || text === 'null' ? '{}' : text, '');
}

/** What a command of the REST API adds to the RPC that it makes. */
export interface CommandOperation<Body, Request, Response> extends Pick<Route, 'method' | 'path' | 'summary' | 'answer'> {
  readonly id: string;
  readonly rpc: CommandRpc<Request, Response>;
  readonly body?: Shape<Body>;
  /** Makes the request of the RPC. `path` holds the keys of the path. */
  request(body: Body, path: Readonly<Record<string, bigint>>): Request;
  /** Makes the answer. Default: 204 without a body. */
  reply?(response: Response): object;
}

/** Returns an operation that is one command. */
export function command<Body, Request, Response>(described: CommandOperation<Body, Request, Response>): Operation {
  const { id, method, path, summary, answer, body: shape } = described;
  return {
    id,
    serves: described.rpc.operation,
    method,
    path,
    summary,
    ...(answer === undefined ? {} : { answer }),
    ...(shape === undefined ? {} : { body: shape.schema }),
    run: async (request, bytes, context) => {
      const keys = Object.fromEntries(Object.entries(request.path).map(([name, digits]) => [name, BigInt(digits)]));
      const body = shape === undefined ? (undefined as Body) : readBody(shape, bytes);
      const { response, written } = await runRpc(described.rpc, described.request(body, keys), context, requesterOf(request));
      const headers = positionHeaders(written);
      return described.reply === undefined ? { headers } : { headers, body: writeJson(described.reply(response)) };
    },
  };
}

/**
 * Request header with the name of the person who makes it, percent-encoded, for the audit trail. A reverse proxy with a log-in sets it. It
 * counts only while authentication is off.
 */
export const ACTOR_HEADER = 'millrace-actor';
/** Longest name of a person, characters. */
const ACTOR_MAX = 200;

/** Who has made a request. */
type Asked = Pick<RestRequest, 'header' | 'caller'>;

/** Returns the person who makes a request; undefined if it is not known. */
export function actorOf(request: Asked): string | undefined {
  if (request.caller !== undefined) return request.caller.name;
  const name = request.header(ACTOR_HEADER)?.slice(0, ACTOR_MAX);
  if (name === undefined || name === '') return undefined;
  try {
    return decodeURIComponent(name);
  } catch {
    return name;
  }
}

/** Returns who gives the commands of a request. */
export function requesterOf(request: Asked): Requester {
  return request.caller === undefined ? { actor: actorOf(request) } : { caller: request.caller };
}

/**
 * Runs the command of a request and resolves with its response. Rejects with a RequestError when it
 * is refused.
 */
export function runRpc<Request, Response>(
  rpc: CommandRpc<Request, Response>,
  request: Request,
  { gateway }: Pick<RestContext, 'gateway'>,
  requester: Requester,
): Promise<{ readonly response: Response; readonly written: WrittenCommand | undefined }> {
  return new Promise((resolve, reject) => {
    gateway.submit(rpc, request, {
      ...requester,
      answer: (response, written) => {
        if (isProblem(response)) reject(refusedRequest(response));
        else resolve({ response, written });
      },
    });
  });
}

/** The headers that tell where a command was written. */
export function positionHeaders(written: WrittenCommand | undefined): Readonly<Record<string, string>> {
  return written === undefined ? {} : { [POSITION_HEADER]: positionText(written) };
}

/** JSON text inside a value that is written as JSON. */
export class JsonText {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/**
 * Writes an answer: keys (bigint) as text of digits, and {@link JsonText} as it is. So variables
 * keep all digits of their numbers.
 */
export function writeJson(value: unknown): string {
  if (value instanceof JsonText) return value.text;
  if (typeof value === 'bigint') return `"${value}"`;
  if (Array.isArray(value)) return `[${value.map(writeJson).join(',')}]`;
  if (typeof value !== 'object' || value === null) return JSON.stringify(value) ?? 'null';
  const members = Object.entries(value).flatMap(([name, part]) =>
    part === undefined ? [] : [`${JSON.stringify(name)}:${writeJson(part)}`],
  );
  return `{${members.join(',')}}`;
}

/** The options of every query for a request: it ends with the request, and sees only what the caller may. */
export function queryOptionsOf({ signal, caller }: RestRequest): QueryOptions {
  return { signal, visible: caller?.visible, asker: { caller, operation: 'search' } };
}
