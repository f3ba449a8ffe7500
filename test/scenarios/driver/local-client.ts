/**
 * A gRPC client without a network. It calls the handlers of the gateway, and encodes and decodes
 * all messages.
 */
import { EventEmitter } from 'node:events';
import { type Metadata, type ServiceDefinition, type ServiceError, status } from '@grpc/grpc-js';
import { type GatewayClient, GatewayService } from '@millrace/proto/gateway';
import { handlersOf } from '../../../broker/src/shell/api/grpc/service.ts';
import { zeebeService } from '../../../broker/src/shell/api/server/services.ts';
import { commandsService } from '../../../broker/src/shell/api/v1/commands.ts';
import { journalService } from '../../../broker/src/shell/api/v1/journal.ts';
import { LOST_LEASES_HEADER } from '../../../broker/src/shell/api/wire/calls.ts';
import type { GatewayContext } from '../../../broker/src/shell/gateway/service/context/gateway-context.ts';
import type { OwnClient } from '../../conformance/runner/gateway.ts';

type Callback = (error: Partial<ServiceError> | null, answer?: unknown) => void;
type Unary = (call: unknown, respond: Callback) => void;
type Method = (request: unknown, metadata?: Metadata, options?: unknown, callback?: Callback) => unknown;

/** The client of the Zeebe-compatible gateway. */
export function localGateway(context: GatewayContext): GatewayClient {
  return clientOf(GatewayService, handlersOf(zeebeService, context)) as GatewayClient;
}

/** The client of our own commands. */
export function localCommands(context: GatewayContext): OwnClient {
  const handlers = { ...handlersOf(commandsService, context), ...handlersOf(journalService, context) };
  return clientOf({ ...commandsService.definition, ...journalService.definition }, handlers) as OwnClient;
}

function clientOf(definition: ServiceDefinition, handlers: object): unknown {
  const methods: Record<string, Method> = {};
  for (const [name, method] of Object.entries(definition)) {
    const handler = (handlers as Record<string, Unary | undefined>)[name];
    if (handler === undefined) continue;
    const sent = (request: unknown): unknown => method.requestDeserialize(method.requestSerialize(request));
    if (method.responseStream) {
      methods[name] = (request, metadata) => {
        const credentials = { lostLeasesMax: metadata?.get(LOST_LEASES_HEADER)[0] };
        return stream(handler as unknown as (call: unknown) => void, { request: sent(request), credentials }, method.responseDeserialize);
      };
    } else {
      methods[name] = (request, _metadata, _options, callback) => {
        handler({ request: sent(request) }, (error, answer) => {
          if (error === null) callback?.(null, method.responseDeserialize(method.responseSerialize(answer)));
          else callback?.({ code: error.code ?? status.UNKNOWN, details: error.details ?? '' });
        });
      };
    }
  }
  methods['close'] = () => {};
  return methods;
}

/** The server's side and the client's side of one stream of job batches, which come as bytes. */
function stream(handler: (call: unknown) => void, call: object, read: (bytes: Buffer) => unknown): EventEmitter {
  const client = new EventEmitter();
  const server = Object.assign(new EventEmitter(), {
    ...call,
    cancelled: false,
    write(bytes: Buffer, written?: () => void) {
      client.emit('data', read(bytes));
      written?.();
      return true;
    },
    end() {
      client.emit('end');
      // Whoever listens for the end of the call lets go of it.
      queueMicrotask(() => server.emit('cancelled'));
    },
  });
  server.on('error', (error) => client.emit('error', error));
  // The caller has its listeners only after the call has returned.
  queueMicrotask(() => handler(server));
  return client;
}
