/** Processor of HELD_COMMAND RELEASE: after a resume, each step gives an instance the oldest entries of its queue. */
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

type Held = Value<'HELD_COMMAND'>;

/** Most entries that one step releases. */
const RELEASED_AT_ONCE_MAX = 100;

export const heldCommandCommands: Processors<'HELD_COMMAND'> = { RELEASE: release };

function release(p: Processing, command: RecordOf<'HELD_COMMAND'>): Rejection | undefined {
  const { suspensions } = p.state;
  const named = suspensions.held.get(command.key)?.value;
  if (named === undefined) return rejection('NOT_FOUND', `Expected to release held command ${command.key}, but it is gone`);
  const heldBy = suspensionOf(p.state, named.processInstanceKey);
  if (heldBy !== undefined) {
    p.emitWhole('HELD_COMMAND', 'HELD', command.key, { ...named, heldBy });
    return undefined;
  }
  // An older entry may have waited for another suspension. It goes first, and the named one stays due.
  releaseOldest(p, named.processInstanceKey);
  return undefined;
}

/** What one step has held is released in one step, so that tokens take turns as they would have. */
function releaseOldest(p: Processing, processInstanceKey: number): void {
  const { suspensions, partition } = p.state;
  let sourcePosition: number | undefined;
  for (let left = RELEASED_AT_ONCE_MAX; left > 0; left--) {
    const key = suspensions.firstHeldOf(processInstanceKey) ?? -1;
    const held = suspensions.held.get(key)?.value;
    sourcePosition ??= held?.sourcePosition;
    if (held === undefined || held.sourcePosition !== sourcePosition || !p.hasRoom) return;
    p.emit('HELD_COMMAND', 'RELEASED', key, { ...held, commandValue: new Uint8Array(0), variables: '{}' });
    if (held.kind === 'EVENT') trigger(p, key, held);
    else if (!partition.isBanned(processInstanceKey)) carryOut(p, held);
  }
}

function carryOut(p: Processing, held: Held): void {
  // The job of an outcome waits for a worker again if the outcome is not possible any more.
  const job = held.kind === 'JOB' || held.kind === 'OUTCOME' ? p.state.jobs.get(held.targetKey) : undefined;
  if (job !== undefined) announceJob(p, job.value);
  if (held.kind === 'JOB') return;
  const valueType = held.valueType as ValueTypeName;
  p.followWhole(valueType, held.intent as CommandIntent<ValueTypeName>, held.targetKey, decode(valueType, held.commandValue) as never);
}

function trigger(p: Processing, key: number, held: Held): void {
  const context = p.state.partition.isBanned(held.processInstanceKey) ? undefined : contextOf(p, held.targetKey);
  const event = context && p.models.element(context.instance.processDefinitionKey, held.elementId);
  if (context !== undefined && event !== undefined && canTrigger(context, event)) triggerEvent(context, event, held.variables);
  else if (held.valueType === 'MESSAGE') returnMessage(p, key, held);
  else p.emitWhole('HELD_COMMAND', 'DISCARDED', key, held);
}

/** Publishes a message again for its process, with the time to live that it had left when it was held. */
function returnMessage(p: Processing, key: number, held: Held): void {
  p.emitWhole('HELD_COMMAND', 'RETURNED', key, held);
  publishFromElement(p, key, { ...(decode('MESSAGE', held.commandValue) as Value<'MESSAGE'>), variables: held.variables });
}
