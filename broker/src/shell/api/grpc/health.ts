/**
 * The health service grpc.health.v1.Health, for load balancers and for clients that check before
 * they send calls.
 */
import type { ServiceDefinition } from '@grpc/grpc-js';
import { status } from '../../../core/protocol/status.ts';
import { refuse } from '../../gateway/service/requests/refusal.ts';
import type { HandlersOf } from '../wire/calls.ts';
import { grpcError } from './grpc-error.ts';

/** Values of `ServingStatus` in the health protocol. */
const SERVING = 1;
const NOT_SERVING = 2;
const SERVICE_UNKNOWN = 3;
/** Tags of field 1 in the request and in the response. */
const SERVICE_TAG = 0x0a;
const STATUS_TAG = 0x08;

/** The request: the name of a service. */
export interface HealthRequest {
  readonly service: string;
}

/**
 * Each message has one field, so no generated code is needed. A request that is not valid is read
 * as the empty name.
 */
const readRequest = (bytes: Buffer): HealthRequest => ({
  service: bytes[0] === SERVICE_TAG && (bytes[1] ?? 0) < 0x80 ? bytes.toString('utf8', 2, 2 + (bytes[1] ?? 0)) : '',
});
const writeRequest = ({ service }: HealthRequest): Buffer => {
  const name = Buffer.from(service);
  return name.length === 0 ? name : Buffer.concat([Buffer.from([SERVICE_TAG, name.length]), name]);
};
const writeStatus = (serving: number): Buffer => Buffer.from([STATUS_TAG, serving]);
const readStatus = (bytes: Buffer): number => bytes[1] ?? 0;

const method = {
  requestStream: false,
  requestSerialize: writeRequest,
  requestDeserialize: readRequest,
  responseSerialize: writeStatus,
  responseDeserialize: readStatus,
} as const;

/** The service definition, as standard health clients know it. */
export const healthService = {
  check: { ...method, path: '/grpc.health.v1.Health/Check', responseStream: false },
  watch: { ...method, path: '/grpc.health.v1.Health/Watch', responseStream: true },
} satisfies ServiceDefinition;

/** `services`: the full names of those that can be checked. `shuttingDown` aborts when the gateway starts to shut down. */
export function healthHandlers(services: readonly string[], shuttingDown: AbortSignal): HandlersOf<typeof healthService> {
  // The empty name is the whole server.
  const known = new Set(['', ...services]);
  const serving = (): number => (shuttingDown.aborted ? NOT_SERVING : SERVING);
  return {
    check(call, respond) {
      if (known.has(call.request.service)) respond(null, serving());
      else respond(grpcError(refuse(status.NOT_FOUND, `unknown service '${call.request.service}'`)));
    },
    watch(call) {
      call.write(known.has(call.request.service) ? serving() : SERVICE_UNKNOWN);
      const onShutdown = (): void => {
        if (known.has(call.request.service)) call.write(NOT_SERVING);
        call.emit('error', grpcError(refuse(status.UNAVAILABLE, 'the gateway is shutting down')));
      };
      shuttingDown.addEventListener('abort', onShutdown, { once: true });
      call.on('cancelled', () => shuttingDown.removeEventListener('abort', onShutdown));
    },
  };
}
