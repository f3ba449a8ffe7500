/**
 * REST operations with which a worker writes during a job's attempt, proving its lease with the lease token: entries of the journal (the
 * record of its durable steps, sleeps, waits and calls), checkpoints, progress and output. An entry has settled when it has a result.
 */
import { type JournalEntry, NewEntry } from '@millrace/proto/v1/journal';
import { LogLevel } from '@millrace/proto/v1/progress';
import { LOG_LEVELS } from '../../../../core/protocol/values/job-progress.ts';
import { ENTRY_KINDS } from '../../../../core/protocol/values/journal.ts';
import { handOverJob, saveCheckpoint } from '../../../gateway/service/commands/attempt-commands.ts';
import { emitOutput } from '../../../gateway/service/commands/emit-output.ts';
import { reportProgress } from '../../../gateway/service/commands/report-progress.ts';
import { writeJournal } from '../../../gateway/service/commands/write-journal.ts';
import { accepted, invalidRequest } from '../../http/problem-document.ts';
import { command, JsonText, type Operation, readBody, requesterOf, writeJson } from '../operation.ts';
import { anything, count, document, enumValue, flag, int32, int64, integer, list, object, optional, text } from '../shape.ts';

const [someText, someMs, variables] = [optional(text), optional(int64), optional(document)];
const failure = optional(object({ type: text, message: someText, code: someText }));
/** Unlike `optional`, it keeps a null, which a step can return. */
const value = { ...anything, isOptional: true };

const newEntry = object({
  name: text,
  occurrence: optional(count),
  step: optional(object({ value, failure, durationMs: someMs })),
  sleep: optional(object({ durationMs: someMs, untilMs: someMs })),
  wait: optional(object({ messageName: someText, correlationKey: text, timeoutMs: someMs })),
  receive: optional(object({ names: list(text), timeoutMs: someMs })),
  call: optional(
    object({
      jobType: someText,
      processId: someText,
      variables,
      attempts: optional(count),
      backoffFromMs: someMs,
      backoffToMs: someMs,
      priority: optional(int32),
    }),
  ),
  restart: optional(object({ variables })),
});
const journalBody = object({ jobLeaseToken: text, known: optional(count), entries: optional(list(newEntry)), park: optional(flag) });
const settledEntry = object({ kind: enumValue(ENTRY_KINDS), name: text, occurrence: count, value, failure });

function entryToWire({ name, occurrence = 1, ...kinds }: ReturnType<typeof newEntry.read>): NewEntry {
  if (Object.values(kinds).filter((kind) => kind !== undefined).length !== 1)
    throw invalidRequest(`the entry '${name}' needs exactly one of ${Object.keys(kinds).join(', ')}`);
  // `fromPartial` gives each undefined member its default, which its type does not say.
  return NewEntry.fromPartial({ name, occurrence, ...kinds } as NewEntry);
}

function entryToJson({ kind, name, occurrence, ...outcome }: JournalEntry): object {
  return {
    kind: ENTRY_KINDS[kind - 1],
    name,
    occurrence,
    value: outcome.value ? new JsonText(outcome.value) : undefined,
    failure: outcome.failure,
  };
}

export const attemptOperations: readonly Operation[] = [
  {
    id: 'writeJournal',
    method: 'POST',
    path: '/jobs/{jobKey}/journal',
    summary: 'Adds steps, sleeps, waits and calls to the journal of a job, and returns what has settled. Without entries, only reads.',
    body: journalBody.schema,
    answer: object({ settled: list(settledEntry), parked: flag, nextDueInMs: optional(integer) }).schema,
    async run(request, bytes, { gateway }) {
      const { jobLeaseToken: leaseToken, known = 0, entries = [], park = false } = readBody(journalBody, bytes);
      const jobKey = BigInt(request.path['jobKey'] ?? 0);
      const asked = { jobKey, leaseToken, known, park, entries: entries.map(entryToWire), resumeWithParkDelayMs: 0 };
      const { settled, parked, nextDueInMs: dueMs } = accepted(await writeJournal(asked, gateway, requesterOf(request)));
      return {
        body: writeJson({ settled: settled.map(entryToJson), parked, nextDueInMs: dueMs === undefined ? undefined : Number(dueMs) }),
      };
    },
  },
  command({
    id: 'saveCheckpoint',
    method: 'POST',
    path: '/jobs/{jobKey}/checkpoint',
    summary: 'Saves variables for the next attempts of a job.',
    rpc: saveCheckpoint,
    body: object({ jobLeaseToken: text, variables: document }),
    request: (body, { jobKey = 0n }) => ({ jobKey, leaseToken: body.jobLeaseToken, variables: body.variables }),
  }),
  command({
    id: 'reportProgress',
    method: 'POST',
    path: '/jobs/{jobKey}/progress',
    summary: 'Reports the progress of a job, and adds lines to its log.',
    rpc: reportProgress,
    body: object({
      jobLeaseToken: text,
      progress: optional(object({ done: int64, of: optional(int64), message: someText })),
      lines: optional(list(object({ level: optional(enumValue(LOG_LEVELS)), message: text, ageMs: someMs }))),
      offset: optional(count),
    }),
    request: ({ jobLeaseToken: leaseToken, progress, lines = [], offset }, { jobKey = 0n }) => ({
      jobKey,
      leaseToken,
      progress: progress && { done: progress.done, total: progress.of ?? 0n, message: progress.message ?? '' },
      lines: lines.map(({ level = 'INFO', message, ageMs }) => ({ level: LogLevel[`LOG_LEVEL_${level}`], message, ageMs })),
      droppedLines: 0,
      offset,
    }),
  }),
  command({
    id: 'emitOutput',
    method: 'POST',
    path: '/jobs/{jobKey}/output',
    summary: 'Adds output to the run of a job. The offset counts the earlier outputs of this lease, so a repeated request adds nothing.',
    rpc: emitOutput,
    body: object({ jobLeaseToken: text, offset: int32, outputs: list(object({ name: text, data: optional(document) })) }),
    request: ({ jobLeaseToken: leaseToken, offset, outputs }, { jobKey = 0n }) => ({
      jobKey,
      leaseToken,
      offset,
      outputs: outputs.map(({ name, data = '' }) => ({ name, data, step: '', repetition: 0 })),
    }),
  }),
  command({
    id: 'handOverJob',
    method: 'POST',
    path: '/jobs/{jobKey}/hand-over',
    summary: 'Says that another program will report the outcome of a job, so the end of its lease does not count as lost.',
    rpc: handOverJob,
    body: object({ jobLeaseToken: text }),
    request: ({ jobLeaseToken: leaseToken }, { jobKey = 0n }) => ({ jobKey, leaseToken }),
  }),
];
