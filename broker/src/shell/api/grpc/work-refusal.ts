/**
 * Refuses calls that begin process instances while no partition takes any, before their requests are read.
 * So a broker that gets too much spends its time on what it has accepted.
 */

import { GatewayService } from '@millrace/proto/gateway';
import { CommandsService } from '@millrace/proto/v1/commands';
import { ALL_FULL, CREATE_INSTANCES_NAME } from '../../gateway/service/commands/create-instances.ts';
import type { ServiceContext } from '../../gateway/service/context/gateway-context.ts';
import type { Failure } from '../wire/calls.ts';
import { grpcError } from './grpc-error.ts';

/** The calls that any partition can answer, and their names in the metrics. */
const NAMES: ReadonlyMap<string, string> = new Map([
  [GatewayService.createProcessInstance.path, 'CreateProcessInstance'],
  [GatewayService.createProcessInstanceWithResult.path, 'CreateProcessInstanceWithResult'],
  [CommandsService.createProcessInstances.path, CREATE_INSTANCES_NAME],
]);

const FULL: Failure = grpcError(ALL_FULL);

/** Returns what the gRPC server asks before it reads a request of this path. */
export function refusalsOfWork({ isFull, metrics }: ServiceContext): (path: string) => (() => Failure | undefined) | undefined {
  return (path) => {
    const name = NAMES.get(path);
    if (name === undefined) return undefined;
    return () => {
      if (!isFull()) return undefined;
      metrics.method(name).ended(FULL.code, 0);
      return FULL;
    };
  };
}
