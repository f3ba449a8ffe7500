/** Processes PROCESS_INSTANCE_CREATION ENQUEUE: starts a job, or answers with the run that has its id. */
import { verdict } from '../../protocol/claim.ts';
import { documentMembers } from '../../protocol/document.ts';
import { counterOfKey, wireKey } from '../../protocol/key.ts';
import { isProblem } from '../../protocol/problem.ts';
import { type RecordOf, type Rejection, rejection } from '../../protocol/record.ts';
import { processInstanceCreation } from '../../protocol/values/process-instance.ts';
import { refuseCreate } from '../fleet/membership.ts';
import { answerRepeat } from '../lifecycle/answers.ts';
import { refuseEra } from '../lifecycle/claims.ts';
import { redirectMessage, redirectRequest } from '../lifecycle/routing.ts';
import { setLocal } from '../lifecycle/variables.ts';
import { assignBuckets } from '../limits/job-keys.ts';
import type { Processing } from '../processing.ts';
import type { ElementInstanceRow } from '../state/element-instances.ts';
import { isDelayed } from '../state/jobs.ts';
import { HELD_IDS, holderOf, holdId, notesRequest } from './held-ids.ts';
import { delayOf, jobDefinitionWithId, startJob } from './start-job.ts';

type Command = RecordOf<'PROCESS_INSTANCE_CREATION'>;
type Creation = Command['value'];

export function enqueue(p: Processing, command: Command): Rejection | undefined {
  const { value } = command;
  const { businessId: id, enqueued: options } = value;
  if (options.requestPart > 0 ? answerPart(p, value) : answerRepeat(p, command)) return undefined;
  if (id !== '' && (options.debounceMs > 0 ? debounce(p, value) : join(p, value))) return undefined;
  // While held ids move to another partition, none decides about them.
  const elsewhere = (id === '' ? redirectRequest(p, value.requestId) : redirectMessage(p, id)) ?? refuseEra(p, value);
  const refused = elsewhere ?? (value.claim === 'IF_HELD' ? verdict('notHeld') : refuseCreate(p));
  if (refused !== undefined) return refused;
  const row = jobDefinitionWithId(p, value.tenantId, value.bpmnProcessId);
  if (isProblem(row)) return row;
  const holdsId = id !== '' && options.debounceMs === 0;
  if (holdsId && !p.state.messages.heldIds.hasRoom(HELD_IDS, value.tenantId, 1))
    return rejection(
      'INVALID_STATE',
      `Expected at most ${HELD_IDS.sharedMax} ids of jobs in partition ${p.config.partitionId}, but there would be more: use a shorter keepId, or add partitions`,
    );
  const { bpmnProcessId, version, processDefinitionKey, tenantId } = row.value;
  const instance = { processInstanceKey: p.nextKey(), processDefinitionKey, bpmnProcessId, version, tenantId };
  setLocal(p, instance, instance.processInstanceKey, value.variables);
  const created = processInstanceCreation.codec.copy(value);
  created.processInstanceKey = instance.processInstanceKey;
  created.processDefinitionKey = processDefinitionKey;
  created.version = version;
  created.variables = '{}';
  if (holdsId) created.enqueued = { ...options, runKey: wireKey(p.config.partition, instance.processInstanceKey) };
  const isNoted = holdsId && notesRequest(p, value);
  if (isNoted) created.requestId = '';
  p.answer(p.emitWhole('PROCESS_INSTANCE_CREATION', 'CREATED', p.nextKey(), created));
  if (holdsId) holdId(p, created, isNoted ? [value.requestId] : []);
  startJob(p, instance, options);
  return undefined;
}

/** Answers a repeated command of a job without an id, and returns true, if it is one. */
function answerPart(p: Processing, value: Creation): boolean {
  const processInstanceKey = p.state.enqueueRequests.find(value);
  if (processInstanceKey >= 0) p.answer(p.compose('PROCESS_INSTANCE_CREATION', 'CREATED', -1, { processInstanceKey }));
  return processInstanceKey >= 0;
}

/** Answers with the run that has the id, and returns true, if there is one. */
function join(p: Processing, value: Creation): boolean {
  const running = p.state.creations.runningWith(value).at(-1);
  const holder = holderOf(p, value);
  const runKey = holder?.runKey ?? (running === undefined ? undefined : wireKey(p.config.partition, running));
  if (runKey === undefined) return false;
  const answer = joined(value, runKey);
  if (holder?.isOwn !== true) p.answer(p.compose('PROCESS_INSTANCE_CREATION', 'JOINED', -1, answer));
  else p.answer(p.compose('PROCESS_INSTANCE_CREATION', 'CREATED', -1, { ...answer, processInstanceKey: counterOfKey(runKey) }));
  return true;
}

/** Gives a run with the id that is still delayed the new input, options and time, and returns true, if there is one. */
function debounce(p: Processing, value: Creation): boolean {
  const { elements, jobs, creations } = p.state;
  const instance = elements.get(creations.runningWith(value).at(-1) ?? -1);
  const [taskKey = -1] = instance === undefined ? [] : elements.children(instance.key);
  const jobKey = elements.get(taskKey)?.jobKey ?? -1;
  const job = jobs.get(jobKey);
  if (instance === undefined || job === undefined || !isDelayed(job) || job.value.recurringTime <= p.nowMs) return false;
  replaceVariables(p, instance, value.variables);
  const { attempts: retries, priority, backoffFromMs, backoffToMs } = value.enqueued;
  const recurringTime = p.nowMs + delayOf(value.enqueued);
  p.emit('JOB', 'DELAYED', jobKey, { ...job.value, retries, priority, backoffFromMs, backoffToMs, recurringTime });
  // The key of a limit may depend on the input.
  const limit = p.state.jobLimits.get(job.value.type);
  if (limit !== undefined) assignBuckets(p, limit, [jobKey]);
  p.answer(p.emit('PROCESS_INSTANCE_CREATION', 'JOINED', p.nextKey(), joined(value, wireKey(p.config.partition, instance.key))));
  return true;
}

function replaceVariables(p: Processing, instance: ElementInstanceRow, document: string): void {
  const { processInstanceKey, processDefinitionKey, bpmnProcessId, tenantId } = instance;
  const owner = { scopeKey: instance.key, processInstanceKey, processDefinitionKey, bpmnProcessId, tenantId };
  const names = new Set(documentMembers(document).map(({ name }) => name));
  for (const { key, name } of [...p.state.variables.of(instance.key).values()])
    if (!names.has(name)) p.emit('VARIABLE', 'DELETED', key, { ...owner, name, value: 'null' });
  setLocal(p, instance, instance.key, document);
}

function joined(value: Creation, runKey: bigint): Creation {
  return { ...value, variables: '{}', enqueued: { ...value.enqueued, runKey } };
}
