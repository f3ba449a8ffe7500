/** Appliers of RUN_OUTPUT, and of the progress that readers get with it. */

import { isJobDefinition } from '../../protocol/job-definition.ts';
import type { Value } from '../../protocol/value-types.ts';
import { type OutputHead, type OutputItem, outputHead } from '../../protocol/values/run-output.ts';
import { itemBytes } from '../state/outputs.ts';
import type { State } from '../state/state.ts';
import { PROGRESS_LEVEL } from '../upgrade/applier-levels.ts';
import { type Appliers, noStateChange } from './applier.ts';

/** The last outputs of the names that an instance keeps. Past it, the name goes that has been silent for the longest time. */
const LATEST = { namesMax: 100, bytesMax: 128 * 1024 };

export const runOutputEvents: Appliers<'RUN_OUTPUT'> = {
  EMITTED(state, { key: jobKey, value }) {
    const { processInstanceKey, leaseToken, offset, tenantId, bpmnProcessId, keepCompletedMs, keepFailedMs } = value;
    const head = state.outputs.get(processInstanceKey)?.head ?? outputHead.initial;
    const known = writerOf(head, jobKey, value);
    const execution = known?.execution ?? head.execution + 1;
    const items = value.items.map((item) => ({ ...item, execution: execution + item.execution }));
    const others = known === undefined ? presentWriters(state, head) : head.writers.filter((writer) => writer !== known);
    const rootKey = state.sizes.rootOf(processInstanceKey);
    const next: OutputHead = {
      ...head,
      tenantId,
      bpmnProcessId,
      rootKey: rootKey === processInstanceKey ? -1 : rootKey,
      origin: head.last === 0 ? value.origin : head.origin,
      execution: Math.max(head.execution, ...items.map((item) => item.execution)),
      writers: [...others, { jobKey, leaseToken, count: offset + items.length, execution }],
      latest: latestOf([...head.latest, ...items]),
      keepCompletedMs,
      keepFailedMs,
    };
    state.outputs.append(processInstanceKey, next, items);
  },
  DROPPED: ({ outputs }, { key }) => outputs.delete(key),
  ANSWERED: noStateChange,
};

export const jobProgressEvents: Appliers<'JOB_PROGRESS'> = {
  REPORTED(
    { partition, definitions, outputs },
    { value: { hasProgress, done, total, message, processInstanceKey, processDefinitionKey } },
  ) {
    const definition = hasProgress && partition.level >= PROGRESS_LEVEL ? definitions.get(processDefinitionKey) : undefined;
    if (definition !== undefined && isJobDefinition(definition.value)) outputs.noteProgress(processInstanceKey, { done, total, message });
  },
};

/** A worker that has got its job once more goes on with the new token, and its offset says so. */
export function writerOf(
  { writers }: OutputHead,
  jobKey: number,
  { leaseToken, offset, items }: Value<'RUN_OUTPUT'>,
): OutputHead['writers'][number] | undefined {
  const goesOn = (count: number): boolean => offset > 0 && count >= offset && count <= offset + items.length;
  return writers.find((writer) => writer.jobKey === jobKey && (writer.leaseToken === leaseToken || goesOn(writer.count)));
}

/** Those that can still emit. */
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
