/** Processes PROCESS_INSTANCE_CREATION ENQUEUE: starts a job, or answers with the run that has its id. */

import { verdict } from '../../protocol/claim.ts';
import { JOB_TASK_ID } from '../../protocol/job-definition.ts';
import { wireKey } from '../../protocol/key.ts';
import { isProblem } from '../../protocol/problem.ts';
import { type RecordOf, type Rejection, rejection } from '../../protocol/record.ts';
import type { Value } from '../../protocol/value-types.ts';
import { journalEntry } from '../../protocol/values/journal.ts';
import { processInstanceCreation } from '../../protocol/values/process-instance.ts';
import { refuseCreate } from '../fleet/membership.ts';
import { answerRepeat } from '../lifecycle/answers.ts';
import { refuseEra } from '../lifecycle/claims.ts';
import { unpackOutcomes } from '../lifecycle/fan-out.ts';
import { storeMessage } from '../lifecycle/mailbox.ts';
import { decides, redirectMessage, redirectRequest } from '../lifecycle/routing.ts';
import { setLocal } from '../lifecycle/variables.ts';
import type { Processing } from '../processing.ts';
import { isInSequence } from '../state/creations.ts';
import { HELD_IDS, holdId } from './held-ids.ts';
import { openRun } from './open-run.ts';
import { plainInput, startPlainRun } from './plain-run.ts';
import { jobDefinitionWithId, startJob } from './start-job.ts';
import { admit } from './taken-id.ts';

type Command = RecordOf<'PROCESS_INSTANCE_CREATION'>;
type Creation = Command['value'];

/** The queues in which runs of one type and tenant wait on a partition. Each activation looks at all of them. */
const QUEUES_MAX = 100;

export function enqueue(p: Processing, command: Command): Rejection | undefined {
  const { value } = command;
  const { businessId: id, enqueued: options } = value;
  if (options.requestPart > 0 ? answerPart(p, value) : answerRepeat(p, command)) return undefined;
  const admission = id === '' ? 'free' : admit(p, value);
  if (admission === 'answered') return undefined;
  if (isProblem(admission)) return admission;
  const created = startHere(p, value, admission === 'blocked');
  if (isProblem<Rejection>(created)) return created;
  p.answer(created);
  return undefined;
}

/** Starts a run whose id is free or passes to it, unless that is up to another partition. Returns the event CREATED. */
export function startHere(p: Processing, value: Creation, isBlocked: boolean): Command | Rejection {
  const { businessId: id } = value;
  // While held ids move to another partition, none decides about them.
  const elsewhere = (id === '' ? redirectRequest(p, value.requestId) : redirectMessage(p, id)) ?? refuseEra(p, value);
  const refused = elsewhere ?? (value.claim === 'IF_HELD' ? verdict('notHeld') : refuseCreate(p));
  return refused ?? start(p, value, isBlocked);
}

/** Only the successor of a run can start where its id does not belong, and then holds none. */
export function start(p: Processing, value: Creation, isBlocked: boolean): Command | Rejection {
  const { businessId: id, enqueued: options } = value;
  const row = jobDefinitionWithId(p, value.tenantId, value.bpmnProcessId);
  if (isProblem(row)) return row;
  const crowded = options.queue === '' ? undefined : refuseQueue(p, value, row.value.processDefinitionKey);
  if (crowded !== undefined) return crowded;
  // The runs of a sequence share the hold of the first.
  const first = isInSequence(value) ? p.state.creations.get(p.state.creations.firstOfSequence(value) ?? -1)?.value : undefined;
  const holdsId = id !== '' && options.debounceMs === 0 && first === undefined && decides(p, id);
  if (holdsId && !p.state.messages.heldIds.hasRoom(HELD_IDS, value.tenantId, 1))
    return rejection(
      'INVALID_STATE',
      `Expected at most ${HELD_IDS.sharedMax} ids of jobs in partition ${p.config.partitionId}, but there would be more: use a shorter keepId, or add partitions`,
    );
  return writeRun(p, value, row.value, { first, holdsId, isBlocked });
}

interface Place {
  /** The first run of its sequence. */
  readonly first: Creation | undefined;
  readonly holdsId: boolean;
  readonly isBlocked: boolean;
}

function writeRun(p: Processing, value: Creation, definition: Value<'PROCESS'>, { first, holdsId, isBlocked }: Place): Command {
  const { businessId: id, enqueued: options } = value;
  const { bpmnProcessId, version, processDefinitionKey, tenantId } = definition;
  const instance = { processInstanceKey: p.nextKey(), processDefinitionKey, bpmnProcessId, version, tenantId };
  const plain = plainInput(p, value);
  if (plain === undefined) setLocal(p, instance, instance.processInstanceKey, value.variables);
  else p.state.partition.useKey(instance.processInstanceKey + plain.inputCount);
  const created = processInstanceCreation.codec.copy(value);
  created.processInstanceKey = instance.processInstanceKey;
  created.processDefinitionKey = processDefinitionKey;
  created.version = version;
  created.variables = '{}';
  if (holdsId) created.enqueued = { ...options, runKey: wireKey(p.config.partition, instance.processInstanceKey) };
  if (first !== undefined) created.enqueued = { ...options, runKey: first.enqueued.runKey };
  // Behind a run that is being undone, it waits whatever its rule was.
  if (isBlocked) created.enqueued = { ...created.enqueued, ifExists: 'AFTER' };
  const continues = value.jobId !== '' || value.journal.length > 0;
  if (continues) Object.assign(created, { journal: [], checkpoint: '' });
  const event = p[plain ? 'composeWhole' : 'emitWhole']('PROCESS_INSTANCE_CREATION', 'CREATED', p.nextKey(), created);
  if (holdsId) holdId(p, created);
  const run = { id: isInSequence(value) ? '' : id, isBlocked, jobId: value.jobId };
  if (plain === undefined) startJob(p, instance, options, run);
  else startPlainRun(p, created, plain, options, run);
  if (continues) continueJournal(p, instance.processInstanceKey, value);
  return event;
}

function refuseQueue(p: Processing, { tenantId, enqueued }: Creation, definitionKey: number): Rejection | undefined {
  const type = p.models.element(definitionKey, JOB_TASK_ID).name;
  const used = p.state.jobs.lanes.turnsOf(tenantId, type);
  if (used.length < QUEUES_MAX || used.some(({ queue }) => queue === enqueued.queue)) return undefined;
  return rejection(
    'INVALID_STATE',
    `Expected runs of '${type}' to wait in at most ${QUEUES_MAX} queues, but there would be more: use one queue, and a limit with 'by'`,
  );
}

/** Answers a repeated command of a job without an id, and returns true, if it is one. */
function answerPart(p: Processing, value: Creation): boolean {
  const processInstanceKey = p.state.enqueueRequests.find(value);
  if (processInstanceKey >= 0) p.answer(p.compose('PROCESS_INSTANCE_CREATION', 'CREATED', -1, { processInstanceKey }));
  return processInstanceKey >= 0;
}

/** Gives the job of a retry the steps, the messages and the checkpoint of the run that it continues. */
function continueJournal(p: Processing, processInstanceKey: number, { journal, checkpoint, tenantId }: Creation): void {
  const run = openRun(p, processInstanceKey);
  if (run?.job === undefined) return;
  const { elementInstanceKey } = run.job.value;
  if (checkpoint !== '') setLocal(p, run.instance, elementInstanceKey, checkpoint);
  const place = { jobKey: run.jobKey, processInstanceKey, elementInstanceKey, tenantId, startTime: p.nowMs };
  for (const [index, kept] of journal.filter(({ form }) => form !== 'MESSAGE').entries()) {
    const placed = journalEntry.codec.complete({
      ...kept,
      ...place,
      takenKey: kept.form === 'RECEIVE' && kept.value !== '' ? p.nextKey() : -1,
    });
    const entry = kept.form === 'FAN_OUT' ? unpackOutcomes(p, placed, index + 1) : placed;
    const key = p.nextKey();
    // Readers of the log expect a wait and a call to open before they settle.
    if (entry.kind === 'WAIT' || entry.kind === 'CALL') p.emit('JOURNAL_ENTRY', 'OPENED', key, { ...entry, value: '' });
    p.emit('JOURNAL_ENTRY', 'SETTLED', key, { ...entry, order: index + 1, endTime: p.nowMs });
  }
  for (const { form, value } of journal) if (form === 'MESSAGE') storeMessage(p, p.nextKey(), { ...place, value });
}
