/**
 * Declares the records of a run's output: the named items that the handler of an enqueued job emits while it works, and that clients read
 * or follow.
 *
 * A handler can execute several times, after failures and to replay its journal (the record of its durable steps). So items are grouped
 * into *parts*: what one try of a step has emitted, or the code between two journal entries. If that code runs again, its part is
 * *discarded*, so that readers drop the duplicates. A part is *closed* once a journal entry makes replays skip its code.
 * `engine/runs/output/README.md` has the details.
 */
import { definitionKey, enumValue, type FieldValue, flag, int, key, list, longText, remoteKey, shape, since, text } from '../field.ts';
import { hashOf } from '../routing-key-owner.ts';
import { valueType } from '../value-type.ts';
import { RUN_STATES } from './run.ts';
import { scopes } from './schedule.ts';

/** The feature levels from which output has parts, and from which an erasure of data also removes output (SWEEP). */
export const PARTS_LEVEL = 6;
export const SWEEP_LEVEL = 6;

/** The `closedBy` of a part that is not closed: a replay would emit it again. */
export const OPEN = 0;

/** One emitted item. An item without a name is not output, but a marker that discards its `part`. */
export const outputItem = shape({
  name: text(),
  data: longText(),
  step: text(),
  execution: int(),
  part: since(PARTS_LEVEL, int()),
  /** The `closedBy` of its part. It is set only while the item is copied to the retry of its run. */
  closedBy: since(PARTS_LEVEL, int(OPEN)),
});
export type OutputItem = FieldValue<typeof outputItem>;

export const discardOf = (part: number): OutputItem => outputItem.complete({ part });
export const isDiscard = ({ name }: OutputItem): boolean => name === '';

/** A part. `step` is the hash of its step's name, and `closedBy` the {@link entryHash} of the journal entry that has closed it. */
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
  /** The highest execution number so far. */
  execution: int(),
  /**
   * The leases that have emitted, each with its number of outputs, by which a repeated EMIT is recognized, and its first execution number.
   */
  writers: list(shape({ jobKey: key(), leaseToken: text(), count: int(), execution: int() })),
  /** The last output of each name. */
  latest: list(outputItem),
  progress: lastProgress,
  keepCompletedMs: int(),
  keepFailedMs: int(),
  hasFailed: flag(),
  parts: since(PARTS_LEVEL, list(outputPart)),
  lastPart: since(PARTS_LEVEL, int()),
  /** The job that has emitted last, unless a part was discarded since. Its next lease keeps the execution number instead of raising it. */
  continuedBy: since(PARTS_LEVEL, key()),
});
export type OutputHead = FieldValue<typeof outputHead>;

export const outputPage = shape({
  tenantId: text('<default>'),
  bpmnProcessId: text(),
  /** The number of the first item. If it is higher than the one that was asked for, the items between are no longer stored. */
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

/**
 * A short fingerprint of a run's state and progress, which tells whether a reader has seen the current ones. It goes into cursors, so the
 * user's progress message is hashed.
 */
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
    /** The emitted items. Their execution numbers count from 0 within the lease. */
    items: list(outputItem),
    /** The engine adds the following up to `keepFailedMs`. */
    processInstanceKey: key(),
    processDefinitionKey: definitionKey(),
    bpmnProcessId: text(),
    tenantId: text('<default>'),
    origin: remoteKey(),
    keepCompletedMs: int(),
    keepFailedMs: int(),
    /** The following belong to READ and FOLLOW. `scopes`: the tenants and processes that the caller may see. */
    scopes,
    /** The number of the last output that the reader has. -1: it wants the last output of each name. */
    after: int(),
    /** The fingerprint ({@link stampOf}) of the state and progress that the reader has seen. */
    seen: text(),
    page: outputPage,
    keys: since(SWEEP_LEVEL, list(key())),
  },
});
