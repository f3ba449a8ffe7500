/** Random handlers that work on business items, and the edits that deployments make to them. */
import type { Random } from '../../../broker/src/shell/platform/random.ts';
import { pick } from '../workers/plan.ts';

/** `declined` is caught after its tries; `slow` runs into its time-out; `cleaned up` fails once, with a step in `finally`. */
const KINDS = ['step', 'step', 'declined', 'declined', 'slow', 'cleaned up', 'sleep', 'race', 'both', 'call'] as const;

export interface Action {
  /** What it does to an item. No edit changes that. */
  readonly effect: string;
  readonly name: string;
  readonly kind: (typeof KINDS)[number];
  readonly attempts: number;
  /** It runs only if `ctx.patched` gives this answer. */
  readonly ifPatched?: boolean;
}

export interface Loop {
  readonly items: readonly number[];
  readonly actions: readonly Action[];
}

export type Version = readonly Loop[];

/** No run may stop because of these. */
const SAFE_EDITS = ['attempts', 'attempts', 'patched addition', 'patched removal'] as const;
const UNSAFE_EDITS = ['addition', 'removal', 'renaming'] as const;
type Edit = (typeof SAFE_EDITS | typeof UNSAFE_EDITS)[number] | 'order';

export interface EditedProgram {
  readonly hasOldJournal: boolean;
  /** Only an old journal allows a loop without them. */
  readonly hasKeys: boolean;
  /** Each loop saves its position, and begins there. */
  readonly hasCheckpoints: boolean;
  readonly edits: readonly Edit[];
  /** The first one, and one after each edit. */
  readonly versions: readonly Version[];
}

export function drawEditedProgram(random: Random): EditedProgram {
  let count = 0;
  const action = (): Action => ({ effect: `e${++count}`, name: `e${count}`, kind: pick(random, KINDS), attempts: 1 + random.integer(3) });
  const loop = (items: readonly number[]): Loop => ({ items, actions: Array.from({ length: 1 + random.integer(3) }, action) });
  const hasOldJournal = random.integer(2) === 0;
  const hasKeys = !hasOldJournal || random.integer(2) === 0;
  const style = { hasOldJournal, hasKeys, hasCheckpoints: random.integer(4) === 0 };
  const choices = editsFor(hasKeys, random);
  const edits = Array.from({ length: 1 + random.integer(3) }, () => pick(random, choices));
  const versions: Version[] = [[loop([0]), loop([1, 2, 3, 4]), loop([5])]];
  for (const edit of edits) {
    const at = edit === 'order' ? 1 : pick(random, [0, 1, 1, 1, 2]);
    versions.push((versions.at(-1) ?? []).map((one, index) => (index === at ? edited(one, edit, action(), random) : one)));
  }
  return { ...style, edits, versions };
}

/** Without keys, no worker can tell one round from another. `patched` needs a loop in a fixed order. */
function editsFor(hasKeys: boolean, random: Random): readonly Edit[] {
  if (!hasKeys) return SAFE_EDITS;
  return pick(random, [SAFE_EDITS, [...SAFE_EDITS, ...UNSAFE_EDITS], UNSAFE_EDITS, ['order', 'order', 'attempts', ...UNSAFE_EDITS]]);
}

function edited({ items, actions }: Loop, edit: Edit, fresh: Action, random: Random): Loop {
  if (edit === 'order') return { actions, items: random.integer(2) === 0 ? items.toReversed() : [...items.slice(1), ...items.slice(0, 1)] };
  if (edit === 'attempts') return { items, actions: actions.map((one) => ({ ...one, attempts: 1 + random.integer(3) })) };
  if (edit === 'addition' || edit === 'patched addition') {
    const added = edit === 'addition' ? fresh : { ...fresh, ifPatched: true };
    return { items, actions: actions.toSpliced(random.integer(actions.length + 1), 0, added) };
  }
  const at = random.integer(Math.max(1, actions.length));
  const old = actions[at];
  if (old === undefined || old.ifPatched !== undefined) return { items, actions };
  if (edit === 'removal') return { items, actions: actions.toSpliced(at, 1) };
  return { items, actions: actions.with(at, edit === 'renaming' ? { ...old, name: fresh.name } : { ...old, ifPatched: false }) };
}

/** Each SDK spells the calls in its own way, such as `ctx.patched`, `worker.Patched` and `job.deprecatePatch`. */
const NAMES_PATCH = /patched|deprecated|deprecatePatch/i;

/** The causes with which a run may stop after so many edits. */
export function allowedStops({ hasOldJournal, hasCheckpoints, versions, edits }: EditedProgram, deployed: number): readonly RegExp[] {
  const isSafe = edits.slice(0, deployed).every((edit) => SAFE_EDITS.some((safe) => safe === edit));
  const hasCleanUp = versions.flat().some(({ actions }) => actions.some(({ kind }) => kind === 'cleaned up'));
  return [
    ...(isSafe ? [] : [NAMES_PATCH]),
    ...(hasOldJournal && hasCheckpoints ? [/checkpoint between steps/] : []),
    ...(hasOldJournal && hasCleanUp ? [/failure is in the journal/] : []),
  ];
}
