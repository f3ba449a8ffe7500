/** Interprets the messages of errors that carry no machine-readable reason: those of Zeebe, of grpc-js and of HTTP proxies. */
import type { ErrorCode, ErrorDetails } from './errors.ts';

interface Explanation {
  readonly code: ErrorCode;
  readonly reason: string;
}

const GATEWAY_UNREACHABLE = 'it cannot reach the gateway, or got no answer in time';
/** The code and the reason for each HTTP status. They come from a proxy between client and gateway, and grpc-js reports only their number. */
const EXPLANATIONS: Readonly<Record<number, readonly [ErrorCode, string]>> = {
  401: [
    'UNAUTHENTICATED',
    'it asks for credentials, or for other ones; set the option auth, or MILLRACE_AUTH to use those of the environment',
  ],
  403: ['PERMISSION_DENIED', 'it does not allow this call'],
  404: ['UNIMPLEMENTED', 'it does not know the path; is the address that of a gRPC gateway?'],
  // grpc-js reports UNKNOWN here. Use the code with which a gateway itself refuses a large request.
  413: ['RESOURCE_EXHAUSTED', 'the request was refused for its size; raise the limit of the proxy (nginx: client_max_body_size)'],
  429: ['UNAVAILABLE', 'it allows no more calls at the moment'],
  502: ['UNAVAILABLE', GATEWAY_UNREACHABLE],
  503: ['UNAVAILABLE', GATEWAY_UNREACHABLE],
  504: ['UNAVAILABLE', GATEWAY_UNREACHABLE],
};

/**
 * The meaning of an error text of grpc-js that names an HTTP status; undefined for all other texts.
 * `requestBytes` is the size of the request.
 */
export function explainHttpStatus(details: string, requestBytes: number | undefined): Explanation | undefined {
  const status = Number(/^Received HTTP status code (\d{3})$/.exec(details)?.[1]);
  const [code, meaning] = EXPLANATIONS[status] ?? [];
  if (code === undefined) return undefined;
  const size = status === 413 && requestBytes !== undefined ? ` to a request of ${requestBytes} bytes` : '';
  return { code, reason: `A proxy answered for the gateway${size} with HTTP status ${status}: ${meaning}` };
}

/** Largest message that a gateway accepts or sends, in bytes. Another one than ours may be set up to take more. */
export const GATEWAY_BYTES_MAX = 4 * 1024 * 1024;

const REQUEST_REFUSED = /^gRPC message exceeds maximum size/;
/** The message of grpc-js for an oversized response. It is anchored, because a Go gateway uses the same words after a prefix. */
const ANSWER_REFUSED = /^Received message larger than max/;

/** The text with which gateways refuse a request for its size. */
export function refusalForSize(bytes: number): string {
  return `gRPC message exceeds maximum size ${GATEWAY_BYTES_MAX}: ${bytes}`;
}

/** Adds the remedy to an error text about the size of a message; returns all other texts as they are. */
export function explainMessageSize(details: string): string {
  if (REQUEST_REFUSED.test(details))
    return `${details}. The gateway accepts no larger request: store large data elsewhere, and send a reference to it`;
  if (ANSWER_REFUSED.test(details))
    return `${details}. The client accepts no larger answer: ask for less, such as fewer variables, or raise its option messageBytesMax`;
  return details;
}

/** Adds the cause if a gateway lacks the calls of jobs, runs, steps or schedules; returns all other texts as they are. */
export function explainMissingMethod(details: string): string {
  return /method.*millrace\.v1\.(?:Jobs|Journal|Progress|Runs|Schedules)\//i.test(details)
    ? `${details}. Only Millrace has this call: connect to a broker or a proxy of Millrace`
    : details;
}

const TOO_LARGE = /larger than max|exceeds maximum|message (?:size|length)|refused for its size/i;
const RETRY_AFTER = /retry after (\d{1,9}) ms/;

/** The reason of a RESOURCE_EXHAUSTED that has come without one. */
export function reasonOfText(text: string): ErrorDetails | undefined {
  const retryAfter = RETRY_AFTER.exec(text);
  if (retryAfter !== null) return { typedReason: 'RATE_LIMITED', retryAfterMs: Number(retryAfter[1]) };
  return TOO_LARGE.test(text) ? { typedReason: 'MESSAGE_TOO_LARGE' } : undefined;
}

/** Whether grpc-js could not send the call. Its channel can count as connected for a moment after the gateway has stopped. */
export function isNotSent(details: string): boolean {
  return /^(?:No connection established|Name resolution failed)/.test(details);
}
