/**
 * Processors of PARTITION_REMOVAL, which lowers the number of partitions in three steps: DRAIN empties the highest partitions, CLOSE takes
 * them out of use, and DELETE forgets them.
 *
 * The deployment partition is partition 1, which decides such changes and distributes them to the others. Its leader gives CLOSE and DELETE
 * when the reports of all partitions allow it (`../fleet/removal-report.ts`).
 */
import type { EventIntent } from '../../protocol/command-intents.ts';
import { type RecordOf, type Rejection, rejection } from '../../protocol/record.ts';
import { valueTypes } from '../../protocol/value-types.ts';
import { removalProblem } from '../fleet/removal-report.ts';
import type { Processing, Processor, Processors } from '../processing/processing.ts';
import { acknowledge, distribute, distributeAfter, isProcessedDistribution } from '../routing/distribution.ts';
import { renewLimits } from './job-limit.ts';
import { changeRouting } from './routing.ts';

type Command = RecordOf<'PARTITION_REMOVAL'>;

export const partitionRemovalCommands: Processors<'PARTITION_REMOVAL'> = {
  DRAIN: step('DRAINING', drain),
  CLOSE: step('CLOSED', close),
  DELETE: step('DELETED', forget),
  SKIP_KEYS: (p, command) => repeat(p, 'KEYS_SKIPPED', command),
};

/** The deployment partition decides a step, and the others repeat it. */
function step(intent: EventIntent<'PARTITION_REMOVAL'>, decide: Processor<'PARTITION_REMOVAL'>): Processor<'PARTITION_REMOVAL'> {
  return (p, command) => {
    if (!p.state.ownsDefinitions) return repeat(p, intent, command);
    const refused = decide(p, command);
    if (refused === undefined) p.effects.push({ kind: 'partitionsChanged' });
    return refused;
  };
}

function repeat(p: Processing, intent: EventIntent<'PARTITION_REMOVAL'>, { key, value }: Command): undefined {
  if (!isProcessedDistribution(p, key)) p.emitWhole('PARTITION_REMOVAL', intent, key, value);
  acknowledge(p, key);
}

/** Begins a removal, or changes the one that is under way. */
function drain(p: Processing, command: Command): Rejection | undefined {
  const problem = removalProblem(p.state, p.partitionCount, command.value.partitionCount);
  if (problem !== undefined) return rejection('INVALID_STATE', problem);
  const event = p.emit('PARTITION_REMOVAL', 'DRAINING', p.nextKey(), { ...command.value, previousCount: p.partitionCount });
  p.answer(event);
  distribute(p, 'PARTITION_REMOVAL', 'DRAIN', event.key, event.value);
  changeRouting(p);
  return undefined;
}

function close(p: Processing, command: Command): Rejection | undefined {
  const { open, revision } = p.state.removal;
  if (open?.isClosed !== false || revision !== command.value.revision) return outdated();
  const [key, value] = [p.nextKey(), valueTypes.PARTITION_REMOVAL.codec.complete(open)];
  // Before the event, so that the closed partitions still get it.
  distribute(p, 'PARTITION_REMOVAL', 'CLOSE', key, value);
  p.answer(p.emitWhole('PARTITION_REMOVAL', 'CLOSED', key, value));
  renewLimits(p);
  return undefined;
}

function forget(p: Processing, { value }: Command): Rejection | undefined {
  const { open, revision, deletion = value } = p.state.removal;
  if (open?.isClosed !== true || revision !== value.revision) return outdated();
  const event = p.emit('PARTITION_REMOVAL', 'DELETED', p.nextKey(), {
    ...open,
    lastKey: Math.max(value.lastKey, deletion.lastKey),
    lastPosition: Math.max(value.lastPosition, deletion.lastPosition),
    lastTerm: Math.max(value.lastTerm, deletion.lastTerm),
  });
  p.answer(event);
  distribute(p, 'PARTITION_REMOVAL', 'DELETE', event.key, event.value);
  return undefined;
}

function outdated(): Rejection {
  return rejection('INVALID_STATE', 'Expected the next step of the removal of partitions, but the removal has changed');
}

/** Makes the partitions above `partitionId`, which are being added, begin above the keys of deleted ones. */
export function skipDeletedKeys(p: Processing, partitionId: number): void {
  const lastKey = p.state.removal.deletion?.lastKey;
  if (lastKey === undefined) return;
  distributeAfter(p, partitionId, 'PARTITION_REMOVAL', 'SKIP_KEYS', p.nextKey(), valueTypes.PARTITION_REMOVAL.codec.complete({ lastKey }));
}
