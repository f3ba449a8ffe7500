/** Submits the outcomes of jobs that a worker sends together. Each outcome gets its own result. */

import type { Outcome, OutcomeBatch, OutcomeResult, ResultBatch } from '@millrace/proto/v1/job_stream';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import { ChangedLease, LeaseChange } from '../../../../gen/proto/millrace/fleet/v1/forward.ts';
import { CommandBatch } from '../command-batch.ts';
import { commandCodec, type Message, OUTCOME } from '../command-codec.ts';
import type { CommandRpc } from '../command-rpc.ts';
import { completeJob } from '../commands/complete-job.ts';
import { failJob } from '../commands/fail-job.ts';
import { throwError } from '../commands/throw-error.ts';
import { updateJobTimeout } from '../commands/update-job-timeout.ts';
import type { ServiceContext } from '../gateway-context.ts';
import { operations } from '../operations.ts';
import { type Refusal, refuse } from '../refusal.ts';
import { itemDetails } from '../status-details.ts';
import type { Requester } from '../submit.ts';
import { giveBackJob } from './give-back.ts';
import type { OfJob } from './job-command.ts';

/** Most outcomes in one batch. */
export const OUTCOMES_MAX = 1000;

const EMPTY = refuse(status.INVALID_ARGUMENT, 'the outcome is empty: set one of its fields');

/** Only an extended lease has a deadline. */
interface Settled {
  readonly deadlineMs?: bigint;
}

export const extendLease: CommandRpc<OfJob & { readonly timeout: bigint }, Settled> = {
  name: 'ExtendLease',
  operation: operations.extendLease,
  codec: commandCodec(LeaseChange as Message<OfJob & { readonly timeout: bigint }>, ChangedLease as Message<Settled>, OUTCOME),
  keyOf: ({ jobKey }) => jobKey,
  prepare: (request, context) =>
    request.timeout >= 1n
      ? updateJobTimeout.prepare(request, context)
      : refuse(status.INVALID_ARGUMENT, `a lease of ${request.timeout} ms is too short: ask for 1 ms or more`),
  respond: (record) => ({ deadlineMs: record.valueType === 'JOB' ? BigInt(record.value.deadline) : 0n }),
};

/** Submits a batch. Calls `done` once, when every outcome has its answer or the time-out of the gateway has passed. */
export function settleOutcomes(
  { batch, outcomes }: OutcomeBatch,
  context: ServiceContext,
  requester: Requester,
  done: (results: ResultBatch) => void,
): void {
  const commands = new CommandBatch<Settled>(outcomes.length, context, requester, (results, positions) =>
    done({ batch, results: results.map((result, index) => resultOf(outcomes[index] as Outcome, result)), positions }),
  );
  for (const outcome of outcomes) addOutcome(commands, outcome);
}

function addOutcome(commands: CommandBatch<Settled>, outcome: Outcome): void {
  const { jobKey, leaseToken: jobLeaseToken, operationReference, complete, fail, throwError: error, extendLease: lease } = outcome;
  if (complete !== undefined)
    commands.add(completeJob, { jobKey, jobLeaseToken, operationReference, variables: complete.variables, result: complete.result });
  else if (fail !== undefined) {
    const { variables, retries, message: errorMessage, backoffMs: retryBackOff, stackTrace } = fail;
    commands.add(failJob, { jobKey, jobLeaseToken, operationReference, variables, retries, errorMessage, retryBackOff, stackTrace });
  } else if (error !== undefined)
    commands.add(throwError, {
      jobKey,
      jobLeaseToken,
      operationReference,
      variables: error.variables,
      errorCode: error.code,
      errorMessage: error.message,
    });
  else if (outcome.giveBack !== undefined) commands.add(giveBackJob, { jobKey, jobLeaseToken, operationReference });
  else if (lease !== undefined) commands.add(extendLease, { jobKey, jobLeaseToken, operationReference, timeout: lease.leaseMs });
  else commands.addRefused(EMPTY);
}

function resultOf({ jobKey, giveBack }: Outcome, result: Settled | Refusal): OutcomeResult {
  if (!isProblem<Refusal>(result)) return { jobKey, code: status.OK, message: '', deadlineMs: result.deadlineMs ?? 0n };
  // The worker wants the job to be free, and it is.
  if (giveBack !== undefined && result.code === status.FAILED_PRECONDITION) return { jobKey, code: status.OK, message: '', deadlineMs: 0n };
  return { jobKey, code: result.code, message: result.problem, deadlineMs: 0n, ...itemDetails(result) };
}
