/** Records of what handlers emit, and of those who follow a run. `engine/runs/output/README.md` explains them. */
import { definitionKey, enumValue, type FieldValue, flag, int, key, list, longText, remoteKey, shape, since, text } from '../field.ts';
import { hashOf } from '../routing-key-owner.ts';
import { valueType } from '../value-type.ts';
import { RUN_STATES } from './run.ts';
import { scopes } from './schedule.ts';

/** The feature level from which output has parts, and that from which an erasure sweeps it. */
export const PARTS_LEVEL = 6;
export const SWEEP_LEVEL = 6;

/** As `closedBy`: a replay would emit the part again. */
export const OPEN = 0;

/** An item without a name is no output: it discards its `part`. */
export const outputItem = shape({
  name: text(),
  data: longText(),
  step: text(),
  execution: int(),
  part: since(PARTS_LEVEL, int()),
  /** Only while a retry takes the item along: that of its part. */
  closedBy: since(PARTS_LEVEL, int(OPEN)),
});
export type OutputItem = FieldValue<typeof outputItem>;

export const discardOf = (part: number): OutputItem => outputItem.complete({ part });
export const isDiscard = ({ name }: OutputItem): boolean => name === '';

/** See `engine/state/output-parts.ts`. `step` is the hash of its name, and `closedBy` that of the entry because of which a replay skips it. */
const outputPart = shape({ jobKey: key(), step: int(), execution: int(), number: int(), closedBy: int(OPEN) });
export type OutputPart = FieldValue<typeof outputPart>;

export function entryHash({ name, occurrence }: { readonly name: string; readonly occurrence: number }): number {
  return hashOf(`${occurrence} ${name}`) || 1;
}

/** `done` is -1 without a report, and `total` is 0 if it is unknown. */
export const lastProgress = shape({ done: int(-1), total: int(), message: text() });
export type LastProgress = FieldValue<typeof lastProgress>;

/** What the state keeps of an instance beside its items. */
export const outputHead = shape({
  tenantId: text('<default>'),
  bpmnProcessId: text(),
  rootKey: key(),
  /** The key that the instance had at its first output. It tells the cursors of a run from those of its retry. */
  origin: remoteKey(),
  /** The number of the last output, from 1. */
  last: int(),
  /** The highest so far. */
  execution: int(),
  /** The leases that have emitted, with their number of outputs and their first execution. */
  writers: list(shape({ jobKey: key(), leaseToken: text(), count: int(), execution: int() })),
  /** The last output of each name. */
  latest: list(outputItem),
  progress: lastProgress,
  keepCompletedMs: int(),
  keepFailedMs: int(),
  hasFailed: flag(),
  parts: since(PARTS_LEVEL, list(outputPart)),
  lastPart: since(PARTS_LEVEL, int()),
  /** The job that has emitted last, unless there was a discard since. Its next lease keeps the execution. */
  continuedBy: since(PARTS_LEVEL, key()),
});
export type OutputHead = FieldValue<typeof outputHead>;

export const outputPage = shape({
  tenantId: text('<default>'),
  bpmnProcessId: text(),
  /** The number of the first item. If it is not the one that was asked for, that is not kept. */
  first: int(1),
  /** The number of the last output that there is. */
  last: int(),
  items: list(outputItem),
  state: enumValue(RUN_STATES, 'RUNNING'),
  hasEnded: flag(),
  progress: lastProgress,
  /** Only for FOLLOW: the instance has moved, or has ended without output. */
  isGone: flag(),
  /** Only of a run that has ended. */
  parts: since(PARTS_LEVEL, list(outputPart)),
});
export type OutputPage = FieldValue<typeof outputPage>;

/** What a reader has seen beside the output. It is a part of cursors, so it has no text of users. */
export function stampOf({ state, hasEnded, progress }: Pick<OutputPage, 'state' | 'hasEnded' | 'progress'>): string {
  let hash = 0;
  if (progress.done >= 0)
    for (const character of `${progress.done} ${progress.total} ${progress.message}`)
      hash = Math.imul(hash ^ (character.codePointAt(0) ?? 0), 0x01000193);
  return `${RUN_STATES.indexOf(state)}${hasEnded ? 'e' : 'o'}.${(hash >>> 0).toString(36)}`;
}

/**
 * RUN_OUTPUT: EMIT and EMITTED have the key of a job, all others that of an instance. READ is answered at once, and FOLLOW when there
 * is more than its reader has seen. Both get ANSWERED, which is not written. DROPPED follows EXPIRE and SWEEP.
 * SWEEP drops the output of the ended instances in `keys`. Its ANSWERED has the next instances with output, behind the key `after`.
 */
export const runOutput = valueType({
  number: 239,
  level: 5,
  intents: { EMIT: 0, EMITTED: 1, READ: 2, FOLLOW: 3, ANSWERED: 4, EXPIRE: 5, DROPPED: 6, SWEEP: 7 },
  intentLevels: { SWEEP: SWEEP_LEVEL },
  fields: {
    leaseToken: text(),
    /** How many outputs of this lease precede the items. */
    offset: int(),
    /** Their executions count from 0 within the lease. */
    items: list(outputItem),
    /** The engine adds the following up to `keepFailedMs`. */
    processInstanceKey: key(),
    processDefinitionKey: definitionKey(),
    bpmnProcessId: text(),
    tenantId: text('<default>'),
    origin: remoteKey(),
    keepCompletedMs: int(),
    keepFailedMs: int(),
    /** The following are of READ and FOLLOW. */
    scopes,
    /** The number of the last output that the reader has. -1: it wants the last output of each name. */
    after: int(),
    /** See {@link stampOf}. */
    seen: text(),
    page: outputPage,
    keys: since(SWEEP_LEVEL, list(key())),
  },
});
