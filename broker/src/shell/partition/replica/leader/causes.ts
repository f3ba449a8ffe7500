/**
 * Commands between partitions name the position that caused them, and the receiver writes that to its log. With it, a
 * restore finds positions at which no partition has a command that its sender has never sent.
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
 * Returns a command that must follow a step which sends something and leaves no record. Only a later event proves to a
 * restore that the log has all of that step.
 */
export function proofOf({ records, effects }: Step): AnyCommand | undefined {
  return records.length === 0 && effects.some(({ kind }) => kind === 'send') ? noteOf([]) : undefined;
}

/** Returns the command that must stand in front of these; undefined if none is from another partition. */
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
