/** The types of the tables, generated from the .proto files, that describe each call of `client.api` and its messages. */

import type { Method } from '../calls/transport.ts';
import type { CallOptions } from '../options.ts';

export type Members = Record<string, unknown>;

/** Converts one kind of value between programs and the wire. */
export interface ValueShape {
  /** What the wire has for a value that is left out. */
  readonly zero: unknown;
  /** Completes "Expected 'name' to be". */
  readonly expected: string;
  /** `toWire` may refuse more, with a more exact message. */
  fits(value: unknown): boolean;
  toWire(value: unknown, name: string): unknown;
  fromWire(value: unknown): unknown;
}

/**
 * One field of a message: a plain value or a nested message. The flags:
 *
 * - `hasPresence`: the wire distinguishes an absent field from its default.
 * - `zeroIsAbsent`: a key or time whose 0 is shown as undefined.
 * - `isTenant`: defaults to the client's tenant.
 * - `isSentEmpty`: an omitted message is sent empty, so that the defaults of its fields apply.
 * - `sentEmptyWith`: the same, but only if the named sibling field is not empty.
 */
export type FieldShape = (
  | { readonly value: ValueShape; readonly message?: undefined }
  | { readonly message: MessageShape; readonly value?: undefined }
) & {
  /** Default: the name that programs use. */
  readonly wireName?: string;
  /** Sent if the field is left out. */
  readonly defaultValue?: number | true;
  readonly sentEmptyWith?: string;
  readonly isList?: true;
  readonly hasPresence?: true;
  readonly isRequired?: true;
  readonly zeroIsAbsent?: true;
  readonly isTenant?: true;
  readonly isSentEmpty?: true;
};

export interface MessageShape {
  readonly [name: string]: FieldShape;
}

export interface CallShape<Request = never, Response = object> {
  readonly method: Method<Request, Response>;
  readonly request: MessageShape;
  readonly response: MessageShape;
  readonly idempotent: boolean | 'byRequestId';
  /** The list whose items have the request ids, if the request itself has none. */
  readonly batch?: string;
  /** The request field that says how long the gateway may hold the call, as in a long poll. */
  readonly wait?: { readonly wireName: string; readonly defaultMs: number };
  /** Of a bulk call: an empty list in its `filter` is refused. */
  readonly hasSelection?: true;
  /** The log positions of the write come as trailing metadata, not in the response. */
  readonly hasTrailer?: true;
}

/** The generated signatures give the response its type. */
export type Send = (call: CallShape, request: object | undefined, options: CallOptions | undefined) => Promise<never>;

/** Yields the responses of a stream. */
export type Open = (call: CallShape, request: object | undefined, options: CallOptions | undefined) => AsyncIterable<Members>;
