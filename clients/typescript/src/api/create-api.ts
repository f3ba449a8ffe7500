/** Puts the generated calls on top of a transport. */
import { randomUUID } from 'node:crypto';
import { checkNames } from '../known-names.ts';
import { CALL_OPTION_NAMES } from '../request-fields.ts';
import type { Transport } from '../transport.ts';
import { write } from '../write.ts';
import { type ApiCodec, coded } from './coded-calls.ts';
import type { Api } from './gen/api.ts';
import { apiOver } from './gen/calls.ts';
import { checkMessage, messageFromWire, messageToWire } from './messages.ts';
import type { Members, Send } from './shapes.ts';

/** The generated calls, as a client has them. */
export interface ClientApi extends Api {
  /** For `@millrace/codec`. Programs set the option `codec` of the client. */
  withCodec(codec: ApiCodec): ClientApi;
}

export function createApi(transport: Transport, codec?: ApiCodec): ClientApi {
  const send = codec === undefined ? sendOver(transport) : coded(sendOver(transport), codec);
  const calls = apiOver(async (call, request = {}, options) => {
    checkMessage(call.request, request, 'request');
    checkNames('options of a call', options ?? {}, CALL_OPTION_NAMES);
    return send(call, request, options);
  });
  return Object.assign(calls, { withCodec: (other: ApiCodec) => createApi(transport, other) });
}

/** The calls for the client's other methods, which check their own requests and are wrapped by a codec as a whole. */
export function createUncheckedApi(transport: Transport): Api {
  return apiOver(sendOver(transport));
}

/** Returns whether the call is safe to repeat. It is not if the caller has asked for an empty id. */
function fillRequestIds(message: Members, given: Members, batch?: string): boolean {
  if (batch === undefined) {
    message['requestId'] = given['requestId'] ?? randomUUID();
    return message['requestId'] !== '';
  }
  const items = given[batch] as readonly Members[];
  return (message[batch] as Members[]).map((item, index) => fillRequestIds(item, items[index] ?? {})).every(Boolean);
}

function sendOver(transport: Transport): Send {
  return async (call, request, options) => {
    const { method, wait, idempotent } = call;
    const given = (request ?? {}) as Members;
    const message = messageToWire(call.request, given, transport.tenantId);
    const traits = {
      idempotent: idempotent === 'byRequestId' ? fillRequestIds(message, given, call.batch) : idempotent,
      waitMs: wait === undefined ? 0 : Math.max(0, Number(message[wait.wireName])) || wait.defaultMs,
    };
    if (!call.hasTrailer)
      return messageFromWire(call.response, (await transport.unary(method, message as never, traits, options)) as Members) as never;
    const { positions, ...response } = await write(transport, method, message as never, traits, options);
    return { ...messageFromWire(call.response, response), positions } as never;
  };
}
