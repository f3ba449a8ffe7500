/**
 * The commands of millrace.v1.Attempts, for the worker that holds a job's lease: save variables for the job's next attempt, or hand the job
 * over.
 */

import { HandOverJobRequest, HandOverJobResponse, SaveCheckpointRequest, SaveCheckpointResponse } from '@millrace/proto/v1/attempts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import type { CommandRpc } from '../context/command-rpc.ts';
import { operations } from '../operations/operations.ts';
import { commandCodec } from '../requests/command-codec.ts';
import { refuse } from '../requests/refusal.ts';
import { checkedVariables } from '../requests/request-fields.ts';
import { jobCommand } from './job-command.ts';

export const NO_TOKEN = refuse(status.INVALID_ARGUMENT, 'the lease token is missing: pass the jobLeaseToken of the activated job');

export const saveCheckpoint: CommandRpc<SaveCheckpointRequest, SaveCheckpointResponse> = {
  name: 'SaveCheckpoint',
  operation: operations.saveCheckpoint,
  codec: commandCodec(SaveCheckpointRequest, SaveCheckpointResponse),
  keyOf: ({ jobKey }) => jobKey,
  prepare({ jobKey, leaseToken, variables: text, inStep = false }) {
    const variables = leaseToken === '' ? NO_TOKEN : checkedVariables(text);
    return isProblem(variables) ? variables : jobCommand({ jobKey, jobLeaseToken: leaseToken }, 'SAVE_CHECKPOINT', { variables, inStep });
  },
  respond: () => ({}),
};

export const handOverJob: CommandRpc<HandOverJobRequest, HandOverJobResponse> = {
  name: 'HandOverJob',
  operation: operations.handOverJob,
  codec: commandCodec(HandOverJobRequest, HandOverJobResponse),
  keyOf: ({ jobKey }) => jobKey,
  prepare: ({ jobKey, leaseToken }) => (leaseToken === '' ? NO_TOKEN : jobCommand({ jobKey, jobLeaseToken: leaseToken }, 'HAND_OVER', {})),
  respond: () => ({}),
};
