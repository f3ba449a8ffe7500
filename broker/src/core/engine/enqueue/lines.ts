/** Lines: runs that wait for each other, because they are in one sequence, or have one id and `ifExists: 'after'`. See the README. */
import { RUNS_LEVEL, SEQUENCE_PREFIX } from '../../protocol/job-definition.ts';
import type { Value } from '../../protocol/value-types.ts';
import { offerJobAt } from '../lifecycle/jobs.ts';
import type { Processing } from '../processing.ts';
import { type BusinessId, isInSequence } from '../state/creations.ts';
import { creationWith, freeId } from './held-ids.ts';
import { type OpenRun, openRun, openRunsWith, waitsForTurn } from './open-run.ts';

/** Only enqueued runs are in lines. So the end of one of many overlapping runs of a schedule need not look at the others. */
function ownCreation({ state }: Processing, key: number): Value<'PROCESS_INSTANCE_CREATION'> | undefined {
  const row = state.partition.level < RUNS_LEVEL ? undefined : state.creations.get(key);
  return row === undefined || row.isCalled === true || row.value.enqueued.idScope === '' ? undefined : row.value;
}

/** The oldest first. */
export function lineOfId(p: Processing, id: BusinessId): readonly OpenRun[] {
  return openRunsWith(p, id).filter(({ instance }) => ownCreation(p, instance.key) !== undefined);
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

/** Lets the first run of a line begin if it waits, and frees a sequence that has none. */
export function advanceLine(p: Processing, line: Value<'RUN'>): void {
  const { creations } = p.state;
  const first = line.isSequence ? creations.firstOfSequence(line) : lineOfId(p, line)[0]?.instance.key;
  if (first === undefined && line.isSequence) freeId(p, creationWith(line, line.otherKey, SEQUENCE_PREFIX));
  const run = openRun(p, first ?? -1);
  if (run?.job === undefined || !waitsForTurn(run)) return;
  const { value } = p.emit('JOB', 'UNPARKED', run.jobKey, { ...run.job.value, recurringTime: -1 });
  offerJobAt(p, run.jobKey, value, run.job.value.recurringTime);
}

/** Whether a run waits for another one, or another one for it. They find each other only on one partition, and with their process. */
export function isInLine(p: Processing, key: number): boolean {
  const creation = ownCreation(p, key);
  const run = creation && openRun(p, key);
  if (creation === undefined || run === undefined) return false;
  if (waitsForTurn(run)) return true;
  return isInSequence(creation) ? p.state.creations.hasSeveralInSequence(creation) : openRunsWith(p, creation).some(waitsForTurn);
}
