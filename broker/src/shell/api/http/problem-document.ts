/** Refused requests and their answers: problem documents of RFC 9457. */

import { isProblem } from '../../../core/protocol/problem.ts';
import type { Reason } from '../../../core/protocol/reasons.ts';
import { status, statusName } from '../../../core/protocol/status.ts';
import { type Refusal, refuse, retryAfterMsOf } from '../../gateway/service/requests/refusal.ts';
import { metadataOf } from '../../platform/rpc-status.ts';

/** Ends a request with a problem document. The server catches it. */
export class RequestError extends Error {
  override readonly name = 'RequestError';
  readonly httpStatus: number;
  /** The kind of problem in capitals. Clients repeat a call when it is RESOURCE_EXHAUSTED. */
  readonly title: string;
  /** For the header Retry-After. */
  readonly retryAfterMs: number | undefined;
  readonly reason: Reason | undefined;
  /** What the service has answered, if that is the cause. */
  readonly refusal: Refusal | undefined;

  constructor(httpStatus: number, title: string, detail: string, refusal?: Refusal) {
    super(detail);
    this.retryAfterMs = refusal && retryAfterMsOf(refusal);
    this.reason = refusal?.reason;
    this.refusal = refusal;
    this.httpStatus = httpStatus;
    this.title = title;
  }
}

/** The error for a request that is not valid. */
export function invalidRequest(detail: string): RequestError {
  return new RequestError(400, 'INVALID_ARGUMENT', detail);
}

/** HTTP statuses and titles by gRPC status. Others become 500 with the name of the gRPC status. */
const BY_CODE: Readonly<Record<string, readonly [httpStatus: number, title: string]>> = {
  INVALID_ARGUMENT: [400, 'INVALID_ARGUMENT'],
  OUT_OF_RANGE: [400, 'INVALID_ARGUMENT'],
  UNAUTHENTICATED: [401, 'UNAUTHORIZED'],
  PERMISSION_DENIED: [403, 'FORBIDDEN'],
  NOT_FOUND: [404, 'NOT_FOUND'],
  ALREADY_EXISTS: [409, 'ALREADY_EXISTS'],
  FAILED_PRECONDITION: [409, 'INVALID_STATE'],
  UNIMPLEMENTED: [501, 'NOT_IMPLEMENTED'],
  RESOURCE_EXHAUSTED: [503, 'RESOURCE_EXHAUSTED'],
  UNAVAILABLE: [503, 'UNAVAILABLE'],
  DEADLINE_EXCEEDED: [504, 'DEADLINE_EXCEEDED'],
};

/** Returns the error for a refusal of the gateway. */
export function refusedRequest(refusal: Refusal): RequestError {
  const { code, problem, reason } = refusal;
  const name = statusName(code);
  if (reason?.name === 'RATE_LIMITED') return new RequestError(429, name, problem, refusal);
  const [httpStatus, title] = BY_CODE[name] ?? [500, name];
  return new RequestError(httpStatus, title, problem, refusal);
}

/** The reverse of {@link refusedRequest}. */
export function refusalOfError({ refusal, title, message }: RequestError): Refusal {
  return refusal ?? refuse(Object.values(status).find((code) => BY_CODE[statusName(code)]?.[1] === title) ?? status.INTERNAL, message);
}

/** Returns the result of an operation of the service. Throws a RequestError if it is a refusal. */
export function accepted<Result>(result: Result | Refusal): Result {
  if (isProblem<Refusal>(result)) throw refusedRequest(result);
  return result;
}

/** The text of a problem document. `instance` is the path of the request. */
export function problemDocument({ httpStatus, title, message, reason }: RequestError, instance: string): string {
  const extensions = reason && { reason: reason.name, metadata: metadataOf(reason) };
  return JSON.stringify({ type: 'about:blank', title, status: httpStatus, detail: message, instance, ...extensions });
}
