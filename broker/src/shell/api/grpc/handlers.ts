/** Turns operations of the service into handlers of unary gRPC methods. */
import { isProblem } from '../../../core/protocol/problem.ts';
import { status } from '../../../core/protocol/status.ts';
import type { CommandRpc } from '../../gateway/service/context/command-rpc.ts';
import type { ServiceContext } from '../../gateway/service/context/gateway-context.ts';
import type { Requester, WrittenCommand } from '../../gateway/service/context/submit.ts';
import { type Refusal, refuse, retryAfterMsOf } from '../../gateway/service/requests/refusal.ts';
import { POSITION_HEADER, positionText } from '../http/position-header.ts';
import type { Trailer, UnaryHandler } from '../wire/calls.ts';
import { PING_INTERVAL_MS } from '../wire/keepalive.ts';
import { grpcError } from './grpc-error.ts';
import { callerOf } from './guarded-services.ts';

/**
 * Returns the gRPC handler of an RPC. `sendsPosition` sends {@link POSITION_HEADER}, for responses
 * that have no member for it.
 */
export function commandHandler<Request, Response>(
  rpc: CommandRpc<Request, Response>,
  context: ServiceContext,
  { sendsPosition = false } = {},
): UnaryHandler<Request, Response> {
  return (call, respond) => {
    context.submit(rpc, call.request, {
      caller: callerOf(call),
      requestBytes: call.requestBytes,
      waits: (timeoutMs) => {
        if (timeoutMs > PING_INTERVAL_MS) call.sendHeaders();
      },
      answer: (result, written) => {
        if (isProblem(result)) respond(grpcError(result), undefined, pushbackOf(result));
        else respond(null, result, sendsPosition && written !== undefined ? positionTrailer(written) : undefined);
      },
    });
  };
}

/** The retry policies of gRPC libraries wait as long as this trailer says (gRFC A6). */
function pushbackOf(refusal: Refusal): Trailer | undefined {
  const retryAfterMs = retryAfterMsOf(refusal);
  return retryAfterMs === undefined ? undefined : { name: 'grpc-retry-pushback-ms', value: String(retryAfterMs) };
}

function positionTrailer(written: WrittenCommand): Trailer {
  return { name: POSITION_HEADER, value: positionText(written) };
}

/** Returns the gRPC handler of an operation that is a function. */
export function unaryHandler<Request, Response>(
  run: (request: Request, requester: Requester) => Promise<Response | Refusal>,
): UnaryHandler<Request, Response> {
  return (call, respond) => {
    run(call.request, { caller: callerOf(call) }).then(
      (result) => (isProblem(result) ? respond(grpcError(result)) : respond(null, result)),
      (error: unknown) => respond(grpcError(refuse(status.INTERNAL, String(error)))),
    );
  };
}
