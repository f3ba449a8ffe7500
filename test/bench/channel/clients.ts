/** The two channels that are compared. */
import type { OpenChannel } from '../../../broker/src/shell/gateway/fleet/channel.ts';
import { grpcChannels } from '../../../broker/src/shell/gateway/fleet/grpc-channel.ts';
import { systemTimers } from '../../../broker/src/shell/platform/timers.ts';
import { GrpcJsChannel } from './grpc-js-channel.ts';

/** Ours, then that of `grpc-js`. */
export const CLIENTS: readonly OpenChannel[] = [grpcChannels(systemTimers), (addresses) => new GrpcJsChannel(addresses)];

const asIs = (bytes: Buffer): Buffer => bytes;
const coding = { requestSerialize: asIs, requestDeserialize: asIs, responseSerialize: asIs, responseDeserialize: asIs };
export const echoService = {
  call: { path: '/test.Echo/Call', requestStream: false, responseStream: false, ...coding },
  stream: { path: '/test.Echo/Stream', requestStream: true, responseStream: true, ...coding },
} as const;
