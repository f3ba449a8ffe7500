/** DeployProcess: the older RPC, for processes only. zeebe-node still uses it. */

import { DeployProcessRequest, DeployProcessResponse } from '@millrace/proto/gateway';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { type CommandRpc, expectRecord } from '../context/command-rpc.ts';
import { operations } from '../operations/operations.ts';
import { commandCodec, OF_DEPLOYMENT } from '../requests/command-codec.ts';
import { deploymentCommand, processMetadata } from './deployment-command.ts';

/** Deploys like DeployResource, but its response has no decisions and forms. */
export const deployProcess: CommandRpc<DeployProcessRequest, DeployProcessResponse> = {
  name: 'DeployProcess',
  operation: operations.deployProcess,
  codec: commandCodec(DeployProcessRequest, DeployProcessResponse, OF_DEPLOYMENT),
  prepare: ({ processes }, context) =>
    deploymentCommand(
      processes.map(({ name, definition }) => ({ resourceName: name, resource: definition })),
      '',
      'DeployProcess',
      context,
    ),
  respond(record, _partition, { router }) {
    const deployed = expectRecord(record, 'DEPLOYMENT');
    if (isProblem(deployed)) return deployed;
    const processes = deployed.value.processesMetadata.map((metadata) => processMetadata(metadata, router));
    return { key: router.definitionKey(deployed.key), processes };
  },
};
