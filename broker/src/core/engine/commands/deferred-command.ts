/**
 * Processor of HELD_COMMAND RELEASE. Whatever reaches a suspended process instance (commands, job outcomes, triggered events) is deferred
 * into a queue. After the resume, each RELEASE carries out the oldest entries of that queue.
 */
import type { CommandIntent } from '../../protocol/command-intents.ts';
import { type RecordOf, type Rejection, rejection } from '../../protocol/record.ts';
import type { Value, ValueTypeName } from '../../protocol/value-types.ts';
import { canTrigger, triggerEvent } from '../bpmn/lifecycle/trigger.ts';
import { publishFromElement } from '../bpmn/messages/messages.ts';
import { suspensionOf } from '../bpmn/suspension/deferral.ts';
import { announceJob } from '../jobs/jobs.ts';
import { contextOf } from '../processing/element-context.ts';
import type { Processing, Processors } from '../processing/processing.ts';
import { decode } from '../routing/distribution.ts';

type Deferred = Value<'HELD_COMMAND'>;

/** Most entries that one step releases. */
const RELEASED_AT_ONCE_MAX = 100;

export const deferredCommandCommands: Processors<'HELD_COMMAND'> = { RELEASE: release };

function release(p: Processing, command: RecordOf<'HELD_COMMAND'>): Rejection | undefined {
  const { suspensions } = p.state;
  const named = suspensions.deferred.get(command.key)?.value;
  if (named === undefined) return rejection('NOT_FOUND', `Expected to release held command ${command.key}, but it is gone`);
  const heldBy = suspensionOf(p.state, named.processInstanceKey);
  if (heldBy !== undefined) {
    p.emitWhole('HELD_COMMAND', 'HELD', command.key, { ...named, heldBy });
    return undefined;
  }
  // The oldest entry goes first, even if it waited for another suspension. The entry that the command names stays due until its turn.
  releaseOldest(p, named.processInstanceKey);
  return undefined;
}

/** Entries that one engine step has deferred are released in one step, so that parallel paths interleave as they would have. */
function releaseOldest(p: Processing, processInstanceKey: number): void {
  const { suspensions, partition } = p.state;
  let sourcePosition: number | undefined;
  for (let left = RELEASED_AT_ONCE_MAX; left > 0; left--) {
    const key = suspensions.firstDeferredOf(processInstanceKey);
    if (key === undefined) return;
    const deferred = suspensions.deferred.known(key).value;
    sourcePosition ??= deferred.sourcePosition;
    if (deferred.sourcePosition !== sourcePosition || !p.hasRoom) return;
    p.emit('HELD_COMMAND', 'RELEASED', key, { ...deferred, commandValue: new Uint8Array(0), variables: '{}' });
    if (deferred.kind === 'EVENT') trigger(p, key, deferred);
    else if (!partition.isBanned(processInstanceKey)) carryOut(p, deferred);
  }
}

function carryOut(p: Processing, deferred: Deferred): void {
  // The job is announced to workers for a deferred outcome too, because it waits again if that outcome can no longer be applied.
  const job = deferred.kind === 'JOB' || deferred.kind === 'OUTCOME' ? p.state.jobs.get(deferred.targetKey) : undefined;
  if (job !== undefined) announceJob(p, job.value);
  if (deferred.kind === 'JOB') return;
  const valueType = deferred.valueType as ValueTypeName;
  p.followWhole(
    valueType,
    deferred.intent as CommandIntent<ValueTypeName>,
    deferred.targetKey,
    decode(valueType, deferred.commandValue) as never,
  );
}

function trigger(p: Processing, key: number, deferred: Deferred): void {
  const context = p.state.partition.isBanned(deferred.processInstanceKey) ? undefined : contextOf(p, deferred.targetKey);
  const event = context && p.models.element(context.instance.processDefinitionKey, deferred.elementId);
  if (context !== undefined && event !== undefined && canTrigger(context, event)) triggerEvent(context, event, deferred.variables);
  else if (deferred.valueType === 'MESSAGE') returnMessage(p, key, deferred);
  else p.emitWhole('HELD_COMMAND', 'DISCARDED', key, deferred);
}

/** Publishes a message again for its process, with the time to live that it had left when it was deferred. */
function returnMessage(p: Processing, key: number, deferred: Deferred): void {
  p.emitWhole('HELD_COMMAND', 'RETURNED', key, deferred);
  publishFromElement(p, key, { ...(decode('MESSAGE', deferred.commandValue) as Value<'MESSAGE'>), variables: deferred.variables });
}
