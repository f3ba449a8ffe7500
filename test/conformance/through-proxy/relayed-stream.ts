/** What the relayed streams share: their headers and their end. */
import type { EventEmitter } from 'node:events';
import { type ClientReadableStream, type Metadata, type ServerWritableStream, type ServiceError, status } from '@grpc/grpc-js';
import { type GatewayState, refusal } from '../../../workers/src/testing/fault-gateway/gateway-state.ts';
import type { RpcBehavior, ScriptStatus } from '../../../workers/src/testing/fault-gateway/script.ts';
import type { RealJobs } from './real-jobs.ts';

export interface RelayState extends GatewayState {
  readonly jobs: RealJobs;
}

export type EndInLog = (status: ScriptStatus | 'OK' | 'cancelled by client') => void;

export function statusName(code: number): ScriptStatus | 'OK' {
  return status[code] as ScriptStatus | 'OK';
}

/** Ends each side when the other one ends, and both when the script says so. */
export function passEnd(
  real: ClientReadableStream<unknown>,
  call: EventEmitter & Pick<ServerWritableStream<unknown, unknown>, 'sendMetadata'> & { end(): void },
  endInLog: EndInLog,
  behaviour: RpcBehavior,
): void {
  let isOver = false;
  const end = (error?: Error & Pick<ServiceError, 'code'>): void => {
    if (isOver) return;
    isOver = true;
    endInLog(statusName(error?.code ?? status.OK));
    if (error === undefined) call.end();
    else call.emit('error', error);
    real.cancel();
  };
  real.on('metadata', (metadata: Metadata) => {
    metadata.remove('content-type');
    if (!isOver) call.sendMetadata(metadata);
  });
  real.on('error', end).on('end', end);
  call.on('error', () => {});
  call.on('cancelled', () => {
    isOver = true;
    endInLog('cancelled by client');
    real.cancel();
  });
  if (behaviour.kind === 'end-streams')
    setTimeout(() => end(behaviour.status === 'OK' ? undefined : refusal(behaviour.status)), behaviour.afterMs).unref();
}
