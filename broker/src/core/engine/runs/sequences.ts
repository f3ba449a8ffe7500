/**
 * Sequences: runs that wait for each other. A caller names a sequence, or runs form one because they have the same id and
 * `ifExists: 'after'`. `isInSequence` and `isSequence` mean only a named one.
 */
import { SEQUENCE_PREFIX } from '../../protocol/job-definition.ts';
import type { Value } from '../../protocol/value-types.ts';
import { offerJobAt } from '../jobs/jobs.ts';
import type { Processing } from '../processing/processing.ts';
import { decides } from '../routing/routing.ts';
import { type BusinessId, isInSequence } from '../state/creations.ts';
import { type OpenRun, openRun, openRunsWith, waitsForTurn } from './open-run.ts';
import { frozenAmong } from './referrals.ts';
import { creationWith, freeId } from './reserved-ids.ts';

type Creation = Value<'PROCESS_INSTANCE_CREATION'>;

/** Only enqueued runs are in sequences. So the end of one of many overlapping runs of a schedule need not look at the others. */
function ownCreation({ state }: Processing, key: number): Creation | undefined {
  const row = state.creations.get(key);
  return row === undefined || row.isCalled === true || row.value.enqueued.idScope === '' ? undefined : row.value;
}

/** The oldest first. */
export function sequenceOfId(p: Processing, id: BusinessId): readonly OpenRun[] {
  return openRunsWith(p, id).filter(({ instance }) => ownCreation(p, instance.key) !== undefined);
}

/** The run of an id or a sequence that is moving away from here. */
export function frozenOfSequence(p: Processing, creation: Creation): bigint | undefined {
  const { creations } = p.state;
  const first = isInSequence(creation) ? creations.firstOfSequence(creation) : undefined;
  return frozenAmong(p, first === undefined ? creations.runningWith(creation) : [first]);
}

/** Whether another partition or cluster owns the id or the sequence of a command. */
export function isAway(p: Processing, { claim, businessId }: Creation): boolean {
  return claim === 'IF_HELD' || !decides(p, businessId);
}

/** Whether a new run joins earlier ones on this partition, although it {@link isAway}. */
export function joinsAway(p: Processing, creation: Creation): boolean {
  if (creation.businessId === '' || !isAway(p, creation)) return false;
  const isHere = isInSequence(creation) ? p.state.creations.firstOfSequence(creation) !== undefined : sequenceOfId(p, creation).length > 0;
  return isHere && frozenOfSequence(p, creation) === undefined;
}

/** The key in the reservation that a new run shares with the earlier ones: -1 if they have none. Undefined: it shares nothing. */
export function sharedKeyOf(p: Processing, creation: Creation): bigint | undefined {
  const { creations } = p.state;
  if (isInSequence(creation)) return creations.get(creations.firstOfSequence(creation))?.value.enqueued.runKey;
  if (!joinsAway(p, creation)) return undefined;
  const sequence = sequenceOfId(p, creation).flatMap(({ instance }) => creations.get(instance.key)?.value.enqueued ?? []);
  const { debounceMs, latestWins } = creation.enqueued;
  // As where the id belongs, a debounce alone takes it only from a debounced run.
  const givers = debounceMs > 0 && !latestWins ? sequence.slice(-1).filter((last) => last.debounceMs > 0) : sequence;
  return givers.findLast(({ runKey }) => runKey >= 0n)?.runKey ?? -1n;
}

/** Must be called just before the last event of an instance. */
export function passTurn(p: Processing, key: number): void {
  const creation = ownCreation(p, key);
  if (creation === undefined) return;
  const { creations } = p.state;
  const isSequence = isInSequence(creation);
  const isAwaited = (other: number): boolean => other > key && creations.get(other)?.value.enqueued.ifExists === 'AFTER';
  if (!isSequence && !creations.runningWith(creation).some(isAwaited)) return;
  const { tenantId, bpmnProcessId, businessId, enqueued } = creation;
  p.follow('RUN', 'ADVANCE', -1, { tenantId, bpmnProcessId, businessId, isSequence, otherKey: enqueued.runKey });
}

/** Lets the first run of a sequence begin if it waits, and frees a sequence that has none. */
export function advanceSequence(p: Processing, asked: Value<'RUN'>): void {
  const { creations } = p.state;
  const first = asked.isSequence ? creations.firstOfSequence(asked) : sequenceOfId(p, asked)[0]?.instance.key;
  if (first === undefined && asked.isSequence) freeId(p, creationWith(asked, asked.otherKey, SEQUENCE_PREFIX));
  const run = first === undefined ? undefined : openRun(p, first);
  if (run?.job === undefined || !waitsForTurn(run)) return;
  const { value } = p.emit('JOB', 'UNPARKED', run.jobKey, { ...run.job.value, recurringTime: -1 });
  offerJobAt(p, run.jobKey, value, run.job.value.recurringTime);
}

/** Whether a run waits for another one, or another one for it. They find each other only on one partition, and with their process. */
export function waitsOrIsAwaited(p: Processing, key: number): boolean {
  const creation = ownCreation(p, key);
  const run = creation && openRun(p, key);
  if (creation === undefined || run === undefined) return false;
  if (waitsForTurn(run)) return true;
  return isInSequence(creation) ? p.state.creations.hasSeveralInSequence(creation) : openRunsWith(p, creation).some(waitsForTurn);
}

/** Whether another run with the same id is open, as after a debounce. A call by id reaches only those of one partition. */
export function overlaps(p: Processing, key: number): boolean {
  const creation = ownCreation(p, key);
  return creation !== undefined && creation.businessId !== '' && !isInSequence(creation) && sequenceOfId(p, creation).length > 1;
}
