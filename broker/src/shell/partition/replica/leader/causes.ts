/**
 * Records causality between partitions. A command for another partition names the log position that caused it, and the receiver writes that
 * to its own log. A restore uses these notes to cut all logs consistently, so that no partition keeps a command whose cause was cut off.
 */
import type { Effect, Step } from '../../../../core/engine/processing/step.ts';
import type { AnyCommand, Cause } from '../../../../core/protocol/record.ts';
import { timeline } from '../../../../core/protocol/values/timeline.ts';

/** Returns an effect whose command for another partition names its cause. */
export function withCause(effect: Effect, cause: Cause): Effect {
  if (effect.kind !== 'send' || effect.partitionId === cause.partitionId) return effect;
  const { valueType, intent, key, value, operationReference } = effect.command;
  return { ...effect, command: { valueType, intent, key, value, operationReference, cause } as AnyCommand };
}

/**
 * If processing a command sent something but wrote no record, returns an empty note to append after it. Only a later record proves to a
 * restore that the command was processed.
 */
export function proofOf({ records, effects }: Step): AnyCommand | undefined {
  return records.length === 0 && effects.some(({ kind }) => kind === 'send') ? noteOf([]) : undefined;
}

/**
 * Returns the note to write before these commands, with the latest cause from each sender. Undefined if none came from another partition.
 */
export function noteOfCauses(commands: readonly { readonly command: AnyCommand }[]): AnyCommand | undefined {
  let causes: Cause[] | undefined;
  for (const { command } of commands) {
    const { cause } = command;
    if (cause === undefined) continue;
    causes ??= [];
    const index = causes.findIndex(({ partitionId }) => partitionId === cause.partitionId);
    if (index < 0) causes.push(cause);
    else if (cause.position > (causes[index] as Cause).position) causes[index] = cause;
  }
  return causes && noteOf(causes);
}

function noteOf(causes: readonly Cause[]): AnyCommand {
  return { valueType: 'TIMELINE', intent: 'NOTE_CAUSES', key: -1, value: timeline.codec.complete({ causes }) };
}
