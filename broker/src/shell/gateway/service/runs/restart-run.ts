/** Starts a run again that has ended. Only the history has it, so it is enqueued anew, and its old key then leads to the new one. */

import { EnqueueJobRequest, EnqueueJobResponse } from '@millrace/proto/v1/jobs';
import { documentEntries } from '../../../../core/protocol/document.ts';
import { ATTEMPTS_DEFAULT, namesOfRun, RESULT_VARIABLE } from '../../../../core/protocol/job-definition.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import { wellFormed } from '../../../../core/protocol/text-encoding.ts';
import { JOB_ID_HEADER } from '../../../../core/protocol/values/job.ts';
import { type JobOptions, jobOptions } from '../../../../core/protocol/values/job-options.ts';
import { scheduleText } from '../../../../core/protocol/values/schedule.ts';
import { RunToRestart } from '../../../../gen/proto/millrace/fleet/v1/forward.ts';
import type { Item } from '../../../downstream/read-model/collections.ts';
import type { StoredRunOptions } from '../../../downstream/read-model/run-collection.ts';
import { commandCodec } from '../command-codec.ts';
import type { CommandRpc } from '../command-rpc.ts';
import { enqueueCommand, jobOptionsToWire, responseOf, SEQUENCE_LENGTH_MAX, textOf } from '../enqueue/enqueue-command.ts';
import { ensureJobDefinition, lacksJobDefinition } from '../enqueue/job-definitions.ts';
import type { ServiceContext } from '../gateway-context.ts';
import { operations } from '../operations.ts';
import { type Refusal, refuse } from '../refusal.ts';
import { type Requester, submitCommand } from '../submit.ts';
import { journalOf, keptEntryOf, wasUndone } from './kept-journal.ts';
import { askEngine, clearHolder, isHeldElsewhere } from './run-commands.ts';
import { RunHistory, type RunVariables } from './run-history.ts';

const NO_JOB = EnqueueJobRequest.create();

export const restartRun: CommandRpc<RunToRestart, EnqueueJobResponse> = {
  name: 'RestartRun',
  operation: operations.restartRun,
  codec: commandCodec(RunToRestart, EnqueueJobResponse),
  textOf: ({ job = NO_JOB }) => textOf(job),
  prepare({ job = NO_JOB, journal, checkpoint, jobId }, context) {
    const command = enqueueCommand(job, context);
    if (isProblem(command)) return command;
    const entries = journal.map(keptEntryOf);
    const enqueued = { ...command.value.enqueued, ifExists: job.sequence === undefined ? 'RESTART' : 'AFTER' } as const;
    return { ...command, value: { ...command.value, enqueued, journal: entries, checkpoint, jobId } };
  },
  respond: (record, partition) => responseOf(record, partition, []),
};

/** Resolves with the new key. Calls for one run share a request id, so they start one run even if they overlap or are cut short. */
export async function restart(
  run: Item<'runs'>,
  fromStep: string,
  context: ServiceContext,
  requester: Requester,
  history: RunHistory = new RunHistory(context, operations.retryRun, requester),
): Promise<bigint | Refusal> {
  const { processInstanceKey: key, parentProcessInstanceKey: caller, type, tenantId } = run;
  if (caller !== null)
    return refuse(
      status.FAILED_PRECONDITION,
      `Expected to retry run ${key}, but ${caller} has called it and no longer waits for it: retry that one`,
    );
  const request = await requestOf(run, fromStep, history);
  if (isProblem(request)) return request;
  const send = (): Promise<EnqueueJobResponse | Refusal> => submitCommand(restartRun, request, context, requester);
  let started = await send();
  if (isHeldElsewhere(started)) started = (await clearHolder(started, request.job ?? NO_JOB, context, requester)) ?? (await send());
  if (lacksJobDefinition(started)) started = (await ensureJobDefinition(context, type, tenantId)) ?? (await send());
  if (isProblem(started)) return started;
  const linked = await askEngine(
    'LINK',
    { processInstanceKey: BigInt(key), type, tenantId, otherKey: started.processInstanceKey },
    context,
    requester,
  );
  return isProblem(linked) ? linked : started.processInstanceKey;
}

async function requestOf(run: Item<'runs'>, fromStep: string, history: RunHistory): Promise<RunToRestart | Refusal> {
  const readsJournal = run.state === 'FAILED' || fromStep !== '';
  const entries = readsJournal ? await history.partsOf('journalEntries', run) : [];
  if (isProblem<Refusal>(entries)) return entries;
  const goesOn = readsJournal && !wasUndone(entries);
  const journal = journalOf(run, entries, fromStep);
  if (isProblem<Refusal>(journal)) return journal;
  const data = await history.dataOf(run);
  if (isProblem(data)) return data;
  const jobs = await history.partsOf('jobs', run);
  if (isProblem<Refusal>(jobs)) return jobs;
  const job = jobs.at(-1);
  if (job === undefined) return refuse(status.NOT_FOUND, `Expected to retry run ${run.processInstanceKey}, but the history has deleted it`);
  const checkpoint = goesOn && fromStep === '' ? data.checkpoint : '';
  const loss = lossOf({ ...data, checkpoint }, job);
  if (loss !== undefined)
    return refuse(
      status.FAILED_PRECONDITION,
      `Expected to retry run ${run.processInstanceKey} with its input, but ${loss}: enqueue the job again`,
    );
  const options = optionsOf(run, job);
  const { id, sequence } = namesOfRetry(run.businessId ?? '', data.input);
  return {
    job: {
      ...NO_JOB,
      type: run.type,
      tenantId: run.tenantId,
      id,
      sequence: sequence || undefined,
      queue: run.queue ?? undefined,
      variables: data.input,
      tags: { values: [...run.tags] },
      options: jobOptionsToWire(options),
      keepIdMs: BigInt(options.keepIdMs),
      requestId: `millrace:retry:${run.processInstanceKey}`,
    },
    journal,
    checkpoint,
    jobId: goesOn ? (job.customHeaders[JOB_ID_HEADER] ?? job.jobKey) : '',
  };
}

/** What the history stores in names in place of NUL and of half a surrogate pair. */
const SUBSTITUTES = /[\u2400\ufffd]/;

/** Says why the history cannot give back what the handler has got. */
function lossOf({ input, checkpoint, resultKey }: RunVariables, { jobKey }: Item<'jobs'>): string | undefined {
  if (resultKey !== undefined && resultKey < BigInt(jobKey)) return `its result has replaced the variable '${RESULT_VARIABLE}'`;
  const names = [input, checkpoint].flatMap((text) => (SUBSTITUTES.test(text) ? [...documentEntries(text).keys()] : []));
  const changed = names.find((name) => SUBSTITUTES.test(name));
  return changed && `the variable name '${changed}' may have had a NUL or invalid Unicode, which the history does not keep`;
}

/** The runs of a schedule share an id, but each is work of its own. As a sequence, their retries neither refuse nor overlap each other. */
function namesOfRetry(businessId: string, input: string): ReturnType<typeof namesOfRun> {
  const isOfSchedule = businessId.startsWith(scheduleText('')) && documentEntries(input).has('scheduledAt');
  return isOfSchedule ? { id: '', sequence: wellFormed(businessId.slice(0, SEQUENCE_LENGTH_MAX)) } : namesOfRun(businessId);
}

/** Whether a schedule has started the run. Its input is read only if its id leaves that open. */
export async function isScheduled(run: Item<'runs'>, history: RunHistory): Promise<boolean | Refusal> {
  if (run.businessId?.startsWith(scheduleText('')) !== true) return false;
  const data = await history.dataOf(run);
  return isProblem(data) ? data : namesOfRetry(run.businessId, data.input).id === '';
}

function optionsOf({ options, attempt }: Item<'runs'>, { priority, retries }: Item<'jobs'>): JobOptions {
  // Of a run from before feature level 4, only the count of its attempts tells that it had fewer than the default.
  if (options === null) return jobOptions.complete({ priority, attempts: Math.max(1, Math.min(ATTEMPTS_DEFAULT, retries + attempt - 1)) });
  const [attempts, backoffFromMs, backoffToMs, failsWhenExhausted, keepIdMs, keepCompletedMs, keepFailedMs] = JSON.parse(
    options,
  ) as StoredRunOptions;
  return jobOptions.complete({
    priority,
    attempts,
    backoffFromMs,
    backoffToMs,
    failsWhenExhausted,
    keepIdMs,
    keepCompletedMs,
    keepFailedMs,
  });
}
