/**
 * Appliers of RUN_OUTPUT, the stream of items that handlers emit, and of the progress that its readers get with it.
 *
 * Each process instance with output has a head row. That lists the writers, the leases that have emitted, and the parts, each of which is
 * the output of one try of a step. If that code runs again, the part is void, and a "discard" item tells readers to drop it.
 */

import { isJobDefinition } from '../../../protocol/job-definition.ts';
import type { Value } from '../../../protocol/value-types.ts';
import { isDiscard, OPEN, type OutputHead, type OutputItem, outputHead, PARTS_LEVEL } from '../../../protocol/values/run-output.ts';
import { PROGRESS_LEVEL } from '../../upgrade/applier-levels.ts';
import { copiedParts, discardOpenParts, withParts } from '../output-parts.ts';
import { itemBytes } from '../outputs.ts';
import type { State } from '../state.ts';
import { type Appliers, noStateChange } from './applier.ts';

/** Limits for the latest item of each output name that a head keeps. Above them, the name that has been silent longest is dropped. */
const LATEST = { namesMax: 100, bytesMax: 128 * 1024 };

export const runOutputEvents: Appliers<'RUN_OUTPUT'> = {
  EMITTED(state, { key: jobKey, value }) {
    const { processInstanceKey, leaseToken, offset, tenantId, bpmnProcessId, keepCompletedMs, keepFailedMs } = value;
    const headNow = (): OutputHead => state.outputs.get(processInstanceKey)?.head ?? outputHead.initial;
    const known = writerOf(headNow(), jobKey, value);
    if (known === undefined) discardOpenParts(state, jobKey, value);
    const head = headNow();
    const execution = known?.execution ?? head.execution + (head.continuedBy === jobKey ? 0 : 1);
    const emitted = value.items.map((item) => ({ ...item, execution: execution + item.execution }));
    const { items, ...more } = stored(state, head, jobKey, leaseToken === '', emitted);
    const others = known === undefined ? presentWriters(state, head) : head.writers.filter((writer) => writer !== known);
    const rootKey = state.sizes.rootOf(processInstanceKey);
    const next: OutputHead = {
      ...head,
      ...more,
      tenantId,
      bpmnProcessId,
      rootKey: rootKey === processInstanceKey ? -1 : rootKey,
      origin: head.last === 0 ? value.origin : head.origin,
      execution: Math.max(head.execution, ...items.map((item) => item.execution)),
      writers: [...others, { jobKey, leaseToken, count: offset + emitted.length, execution }],
      latest: latestOf([...head.latest, ...items.filter((item) => !isDiscard(item))]),
      keepCompletedMs,
      keepFailedMs,
    };
    state.outputs.append(processInstanceKey, next, items);
  },
  DROPPED: ({ outputs }, { key }) => outputs.delete(key),
  ANSWERED: noStateChange,
};

export const jobProgressEvents: Appliers<'JOB_PROGRESS'> = {
  REPORTED({ partition, definitions, outputs, jobs }, { key, value }) {
    const { hasProgress, done, total, message, processInstanceKey, processDefinitionKey, offset, droppedLines, lines } = value;
    if (offset >= 0 && droppedLines + lines.length > 0) jobs.setLoggedLines(key, offset + droppedLines + lines.length);
    const definition = hasProgress && partition.level >= PROGRESS_LEVEL ? definitions.get(processDefinitionKey) : undefined;
    if (definition !== undefined && isJobDefinition(definition.value)) outputs.noteProgress(processInstanceKey, { done, total, message });
  },
};

/**
 * The items as they are stored, with the changes of the head. `isCopy`: they are the output of a failed run, copied for its retry, in which
 * a discard only stands for an item that was left out.
 */
function stored(
  state: State,
  head: OutputHead,
  jobKey: number,
  isCopy: boolean,
  items: readonly OutputItem[],
): Partial<OutputHead> & { readonly items: readonly OutputItem[] } {
  if (state.partition.level < PARTS_LEVEL) return { items };
  if (!isCopy) return { ...withParts(state, head, jobKey, items), continuedBy: jobKey };
  const outputs = items.flatMap((item) => (isDiscard(item) ? [] : { ...item, closedBy: OPEN }));
  const parts = copiedParts(jobKey, items);
  const lastPart = outputs.reduce((highest, { part }) => Math.max(highest, part), 0);
  return { items: outputs, last: items.length - outputs.length, parts, lastPart, continuedBy: lastPart > 0 ? jobKey : -1 };
}

/** The writer that these items continue. A worker that has got its job again goes on under a new lease token, which its offset shows. */
export function writerOf(
  { writers }: OutputHead,
  jobKey: number,
  { leaseToken, offset, items }: Value<'RUN_OUTPUT'>,
): OutputHead['writers'][number] | undefined {
  const goesOn = (count: number): boolean => offset > 0 && count >= offset && count <= offset + items.length;
  return writers.find((writer) => writer.jobKey === jobKey && (writer.leaseToken === leaseToken || goesOn(writer.count)));
}

/** The writers whose lease is still valid. */
export function presentWriters({ jobs }: State, { writers }: OutputHead): OutputHead['writers'] {
  return writers.filter(({ jobKey, leaseToken }) => jobs.get(jobKey)?.value.leaseToken === leaseToken);
}

function latestOf(items: readonly OutputItem[]): readonly OutputItem[] {
  const latest = new Map<string, OutputItem>();
  let bytes = 0;
  for (const item of items.toReversed()) {
    if (latest.has(item.name)) continue;
    bytes += itemBytes(item);
    if (latest.size === LATEST.namesMax || bytes > LATEST.bytesMax) break;
    latest.set(item.name, item);
  }
  return [...latest.values()].reverse();
}
