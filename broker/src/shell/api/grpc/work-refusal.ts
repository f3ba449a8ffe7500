/**
 * Load shedding: while all partitions are full, refuses the calls that create process instances before their requests are even decoded. So
 * an overloaded broker spends its time on the work that it has accepted.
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
