/** Builds `client.api`: one method for each RPC, generated from the .proto files, on top of a transport. */
import { randomUUID } from 'node:crypto';
import type { Transport } from '../calls/transport.ts';
import { checkConditions } from '../values/conditions.ts';
import { checkNames } from '../values/known-names.ts';
import { CALL_OPTION_NAMES } from '../values/request-fields.ts';
import { type ApiCodec, coded, codedStream } from './coded-calls.ts';
import type { Api } from './gen/api.ts';
import { apiOver } from './gen/calls.ts';
import { checkMessage, messageToWire, responseOf } from './messages.ts';
import { resumedStream } from './resumed-stream.ts';
import { sendCall, sendWithTrailer } from './send-call.ts';
import type { CallShape, Members, Open, Send } from './shapes.ts';

/** The generated calls, as a client has them. */
export interface ClientApi extends Api {
  /** For `@millrace/codec`. Programs set the option `codec` of the client. */
  withCodec(codec: ApiCodec): ClientApi;
}

export function createApi(transport: Transport, codec?: ApiCodec): ClientApi {
  const send = codec === undefined ? sendOver(transport) : coded(sendOver(transport), codec);
  const open = codec === undefined ? openOver(transport) : codedStream(openOver(transport), codec);
  const check = (call: CallShape, request: object, options: object = {}): void => {
    checkMessage(call.request, request, 'request');
    if (call.hasSelection) checkConditions((request as Members)['filter'] ?? {});
    checkNames('options of a call', options ?? {}, CALL_OPTION_NAMES);
  };
  const calls = apiOver(
    async (call, request = {}, options) => {
      check(call, request, options);
      return send(call, request, options);
    },
    async function* (call, request = {}, options) {
      check(call, request, options);
      yield* open(call, request, options);
    },
  );
  return Object.assign(calls, { withCodec: (other: ApiCodec) => createApi(transport, other) });
}

/** The same calls without checks or codec, for the client's hand-written methods. Those check their requests and are wrapped separately. */
export function createUncheckedApi(transport: Transport): Api {
  return apiOver(sendOver(transport), openOver(transport));
}

/**
 * Gives a request, or each item of a batch, a random request id, so that retries are deduplicated. An id from the caller is kept, even an
 * empty one, which turns retries off.
 */
function fillRequestIds(message: Members, given: Members | undefined, batch?: string): void {
  if (batch === undefined) message['requestId'] = given?.['requestId'] ?? randomUUID();
  else
    for (const [index, item] of (message[batch] as Members[]).entries())
      fillRequestIds(item, (given?.[batch] as Members[] | undefined)?.[index]);
}

function sendOver(transport: Transport): Send {
  return async (call, request, options) => {
    const given = (request ?? {}) as Members;
    const message = messageToWire(call.request, given, transport.tenantId);
    if (call.idempotent === 'byRequestId') fillRequestIds(message, given, call.batch);
    if (!call.hasTrailer) return responseOf(call, await sendCall(transport, call, message as never, { options }));
    const answer = await sendWithTrailer(transport, call, message as never, options);
    return Object.assign(responseOf<object>(call, answer), { positions: answer.positions }) as never;
  };
}

function openOver(transport: Transport): Open {
  return async function* (call, request, options) {
    const message = messageToWire(call.request, (request ?? {}) as Members, transport.tenantId);
    for await (const response of resumedStream(transport, call, message, options)) yield responseOf<Members>(call, response);
  };
}
