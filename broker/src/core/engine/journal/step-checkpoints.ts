/**
 * The checkpoints of a step end with that step, or the next one would resume from them. They are variables like any other, and the
 * mark CHECKPOINT has what they have replaced. A worker saves them only while its handler waits for nothing else, so they need no owner.
 */
import { documentMembers, documentOfVariables } from '../../protocol/document.ts';
import type { Value } from '../../protocol/value-types.ts';
import { type NewEntry, RETRIED } from '../../protocol/values/journal.ts';
import type { Processing } from '../processing/processing.ts';
import { replaceLocal } from '../processing/variables.ts';
import { addMark, dropMarks } from './marks.ts';

/** From here on, entries are notes of codecs and SDKs. */
const NOTE_OCCURRENCE_MIN = 1_000_000;

/** JSON text by name. Empty: the variable did not exist. */
function replacedValues(p: Processing, jobKey: number): Map<string, string> {
  const [[, mark] = []] = p.state.journals.of(jobKey).marks('CHECKPOINT');
  return new Map(mark && (JSON.parse(mark.value) as [string, string][]));
}

/** Must be called before the variables are set. */
export function noteCheckpoint(p: Processing, jobKey: number, scopeKey: number, { variables, inStep }: Value<'JOB'>): void {
  const replaced = replacedValues(p, jobKey);
  if (!inStep && replaced.size === 0) return;
  const changed = documentMembers(variables).filter(({ name }) => replaced.has(name) !== inStep);
  if (changed.length === 0) return;
  for (const { name, value } of changed) replaced.set(name, inStep ? (p.state.variables.get(scopeKey, name)?.value ?? '') : value);
  dropMarks(p, jobKey, 'CHECKPOINT');
  addMark(p, jobKey, { form: 'CHECKPOINT', name: 'millrace:checkpoint', value: JSON.stringify([...replaced]) });
}

/** Whether it is the last try of a step of the handler. A codec may put the mark of a failed try beside the step's sealed name. */
export function endsStep({ kind, name, occurrence, isFailed, failureType, value }: NewEntry): boolean {
  const isRetried = isFailed && failureType !== 'BpmnError' && value.includes(RETRIED);
  return kind === 'STEP' && !isRetried && occurrence < NOTE_OCCURRENCE_MIN && !name.startsWith('millrace:');
}

export function endStepCheckpoints(p: Processing, jobKey: number): void {
  const replaced = replacedValues(p, jobKey);
  if (replaced.size === 0) return;
  const { value: job } = p.state.jobs.known(jobKey);
  const locals = [...p.state.variables.of(job.elementInstanceKey).values()];
  const restored = locals.map(({ name, value }) => ({ name, value: replaced.get(name) ?? value })).filter(({ value }) => value !== '');
  dropMarks(p, jobKey, 'CHECKPOINT');
  replaceLocal(p, job, job.elementInstanceKey, documentOfVariables(restored));
}
