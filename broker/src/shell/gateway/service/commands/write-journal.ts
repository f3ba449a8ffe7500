/** The command of millrace.v1.Journal. */

import * as proto from '@millrace/proto/v1/journal';
import { jobProcessId, jobTypeProblem } from '../../../../core/protocol/job-definition.ts';
import { counterOfKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import type { AnyCommand } from '../../../../core/protocol/record.ts';
import { queueProblem } from '../../../../core/protocol/run-queue.ts';
import { status } from '../../../../core/protocol/status.ts';
import { wellFormed } from '../../../../core/protocol/text-encoding.ts';
import type { Value } from '../../../../core/protocol/value-types.ts';
import { jobOptionsProblem } from '../../../../core/protocol/values/job-options.ts';
import { ENTRY_KINDS, journal, type NewEntry, newEntry } from '../../../../core/protocol/values/journal.ts';
import { JournalWritten } from '../../../../gen/proto/millrace/fleet/v1/forward.ts';
import type { VisiblePart } from '../../../downstream/read-model/questions.ts';
import type { Caller } from '../authorization/caller.ts';
import { commandCodec } from '../command-codec.ts';
import { type CommandRpc, expectRecord } from '../command-rpc.ts';
import { jobOptionsOf } from '../enqueue/enqueue-command.ts';
import { ensureJobDefinition } from '../enqueue/job-definitions.ts';
import type { ServiceContext } from '../gateway-context.ts';
import { JsonScan } from '../json-scan.ts';
import { operations } from '../operations.ts';
import { type Refusal, refuse } from '../refusal.ts';
import { checkedVariables, durationMs } from '../request-fields.ts';
import { type Requester, submitCommand } from '../submit.ts';
import { NO_TOKEN } from './attempt-commands.ts';

/** Of the name of an entry, and of the type and the code of a failure, in characters. */
const NAME_LENGTH_MAX = 256;
const FAILURE_MESSAGE_LENGTH_MAX = 10_000;
const PARK_DELAY_MS_MAX = 3_600_000;
/** The end of the year 9999. */
const DATE_MS_MAX = 253_402_300_799_999;

type Members = Partial<NewEntry> | Refusal;

export const journalCommand: CommandRpc<proto.WriteJournalRequest, JournalWritten> = {
  name: 'WriteJournal',
  operation: operations.writeJournal,
  codec: commandCodec(proto.WriteJournalRequest, JournalWritten),
  keyOf: ({ jobKey }) => jobKey,
  prepare(request) {
    const { leaseToken, known, park } = request;
    if (leaseToken === '') return NO_TOKEN;
    const entries: NewEntry[] = [];
    for (const given of request.entries) {
      const entry = checkedEntry(given);
      if (isProblem(entry)) return refuse(entry.code, `the entry '${cut(given.name, NAME_LENGTH_MAX)}' is invalid: ${entry.problem}`);
      entries.push(entry);
    }
    const resumeWithParkDelayMs = Math.min(request.resumeWithParkDelayMs, PARK_DELAY_MS_MAX);
    const value = journal.codec.complete({ leaseToken, known, entries, park, resumeWithParkDelayMs });
    return { valueType: 'JOURNAL', intent: 'WRITE', key: counterOfKey(request.jobKey), value };
  },
  authorize: limitedCalls,
  respond(answer) {
    const record = expectRecord(answer, 'JOURNAL');
    if (isProblem(record)) return record;
    const { settled, isParked, nextDueInMs: dueMs, lackingJobType: type, tenantId } = record.value;
    if (type !== '') return { response: undefined, lacking: { type, tenantId } };
    const nextDueInMs = dueMs < 0 ? undefined : BigInt(dueMs);
    return { response: { settled: settled.map(entryMessage), parked: isParked, nextDueInMs }, lacking: undefined };
  },
};

/** Writes a journal, and deploys the definitions of the job types that it calls if they are missing. */
export async function writeJournal(
  request: proto.WriteJournalRequest,
  context: ServiceContext,
  requester: Requester,
): Promise<proto.WriteJournalResponse | Refusal> {
  const deployed: string[] = [];
  for (;;) {
    const result = await submitCommand(journalCommand, request, context, requester);
    if (isProblem(result)) return result;
    const { response, lacking } = result;
    if (response !== undefined) return response;
    if (lacking === undefined || deployed.includes(lacking.type))
      return refuse(status.UNAVAILABLE, 'the partition of the job has not received the latest deployments yet: repeat the call');
    const refusal = await ensureJobDefinition(context, lacking.type, lacking.tenantId);
    if (refusal !== undefined) return refusal;
    deployed.push(lacking.type);
  }
}

/** A call starts an instance, so it needs the permission for that. Only the engine knows the tenant of the job. */
function limitedCalls(command: AnyCommand, caller: Caller): AnyCommand | Refusal {
  const { limits } = caller.grant(operations.createProcessInstance);
  if (limits === undefined || command.valueType !== 'JOURNAL' || !command.value.entries.some(isCall)) return command;
  const entries: NewEntry[] = [];
  for (const entry of command.value.entries) {
    const parts: readonly VisiblePart[] = isCall(entry)
      ? limits.filter(({ processIds }) => processIds?.includes(entry.target) ?? true)
      : [{}];
    if (parts.length === 0)
      return refuse(
        status.PERMISSION_DENIED,
        `${caller.name} may not start '${entry.target}', which the call '${entry.name}' needs: a rule of --access must allow operate for that process`,
      );
    const isEverywhere = parts.some(({ tenantIds }) => tenantIds === undefined);
    entries.push(isEverywhere ? entry : { ...entry, tenantIds: parts.flatMap(({ tenantIds = [] }) => tenantIds) });
  }
  return { ...command, value: { ...command.value, entries } };
}

function isCall({ kind }: NewEntry): boolean {
  return kind === 'CALL';
}

function entryMessage(entry: Value<'JOURNAL_ENTRY'>): proto.JournalEntry {
  const { name, occurrence, value } = entry;
  const failure = entry.isFailed ? { type: entry.failureType, message: entry.failureMessage, code: entry.failureCode } : undefined;
  return { kind: (ENTRY_KINDS.indexOf(entry.kind) + 1) as proto.EntryKind, name, occurrence, value, failure };
}

function checkedEntry({ name, occurrence, step, sleep, wait, call }: proto.NewEntry): NewEntry | Refusal {
  if (name === '' || (name.length > NAME_LENGTH_MAX && Array.from(name).length > NAME_LENGTH_MAX))
    return invalid(`its name must have 1 to ${NAME_LENGTH_MAX} characters`);
  if (occurrence < 1) return invalid('its occurrence counts from 1');
  const kinds = (step ? 1 : 0) + (sleep ? 1 : 0) + (wait ? 1 : 0) + (call ? 1 : 0);
  const members = kinds === 1 && (step ? stepOf(step) : sleep ? sleepOf(sleep) : wait ? waitOf(wait, name) : call && callOf(call));
  if (!members) return invalid('it must be exactly one of step, sleep, wait and call');
  if (isProblem(members)) return members;
  const entry: ReturnType<typeof newEntry.copy> = newEntry.complete(members);
  entry.name = name;
  entry.occurrence = occurrence;
  return entry;
}

function stepOf({ value, failure, durationMs: duration }: proto.StepEntry): Members {
  const scan = new JsonScan(value);
  const kind = scan.document();
  if (kind === undefined) return invalid(`its value is not valid JSON: ${scan.problem}`);
  const step = { value: kind === 'EMPTY' ? '' : value, durationMs: lengthMs(duration) };
  if (failure === undefined) return step;
  return {
    ...step,
    isFailed: true,
    failureType: cut(failure.type, NAME_LENGTH_MAX),
    failureMessage: cut(failure.message, FAILURE_MESSAGE_LENGTH_MAX),
    failureCode: failure.code,
  };
}

function sleepOf({ durationMs: duration, untilMs }: proto.SleepEntry): Members {
  if ((duration === undefined) === (untilMs === undefined)) return invalid('a sleep needs either a duration or an end');
  if (duration !== undefined) return { kind: 'SLEEP', durationMs: lengthMs(duration) };
  return { kind: 'SLEEP', untilMs: Math.max(0, Math.min(Number(untilMs), DATE_MS_MAX)) };
}

function waitOf({ messageName, correlationKey, timeoutMs }: proto.WaitEntry, name: string): Members {
  return { kind: 'WAIT', target: messageName || name, correlationKey, durationMs: timeoutMs === undefined ? -1 : lengthMs(timeoutMs) };
}

function callOf(call: proto.CallEntry): Members {
  const { jobType = call.newerJobType ?? '', processId, variables, attempts, backoffFromMs, backoffToMs, priority } = call;
  if (!jobType === !processId) return invalid('a call needs either a job type or a process id');
  const value = checkedVariables(variables);
  if (isProblem(value)) return value;
  if (processId) return { kind: 'CALL', target: processId, value };
  const given = { attempts: attempts || undefined, backoffFromMs: backoffFromMs || undefined, backoffToMs: backoffToMs || undefined };
  const jobOptions = jobOptionsOf({ ...given, priority, failWhenExhausted: call.failWhenExhausted }, call.queue);
  const problem = jobTypeProblem(jobType) ?? jobOptionsProblem(jobOptions) ?? queueProblem(call.queue);
  return problem === undefined ? { kind: 'CALL', target: jobProcessId(jobType), value, jobType, jobOptions } : invalid(problem);
}

/** A time that is over already has no length. */
function lengthMs(value: bigint): number {
  return Math.max(0, durationMs(value));
}

function cut(text: string, lengthMax: number): string {
  return text.length <= lengthMax ? text : wellFormed(text.slice(0, lengthMax));
}

function invalid(problem: string): Refusal {
  return refuse(status.INVALID_ARGUMENT, problem);
}
