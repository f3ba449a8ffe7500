/**
 * Explains HTTP statuses that arrive instead of gRPC ones. They come from a proxy between client
 * and gateway, and grpc-js reports only their number.
 */
import type { ErrorCode } from './errors.ts';

interface Explanation {
  readonly code: ErrorCode;
  readonly reason: string;
}

const GATEWAY_UNREACHABLE = 'it cannot reach the gateway, or got no answer in time';
/** The code and the reason for each status. */
const EXPLANATIONS: Readonly<Record<number, readonly [ErrorCode, string]>> = {
  401: [
    'UNAUTHENTICATED',
    'it asks for credentials, or for other ones; set the option auth, or MILLRACE_AUTH to use those of the environment',
  ],
  403: ['PERMISSION_DENIED', 'it does not allow this call'],
  404: ['UNIMPLEMENTED', 'it does not know the path; is the address that of a gRPC gateway?'],
  // The transport says UNKNOWN here. It is the refusal that a gateway answers with
  // RESOURCE_EXHAUSTED.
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
