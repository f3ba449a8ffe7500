/**
 * Helps a retried job resume the child jobs that its handler has called. The caller's journal stores a *mark* (a row that is not replayed)
 * of the form KEPT_CHILD for each failed child, and the repeated call takes the child's progress from it. This file builds and parses the
 * names of those marks. For a fan-out (one call with many children), it also makes marks with the outcomes of the children that need not
 * run again.
 */
import { splitValues } from './entry-values.ts';

interface Call {
  readonly name: string;
  readonly occurrence: number;
}

/** Identifies a child of a fan-out. `digest` is a checksum of all inputs, so a fan-out that is repeated with other inputs finds no mark. */
export interface ChildPlace {
  readonly total: number;
  readonly digest: number;
  readonly index: number;
}

/**
 * The marks of one fan-out must fit into the command of a retry: `lengthMax` characters. Each takes `overhead` beside its name and value.
 */
const OUTCOMES = { lengthMax: 1024 * 1024, overhead: 32 };

export function keptChildName({ name, occurrence }: Call, place?: ChildPlace): string {
  return `${occurrence} ${place === undefined ? '' : `${place.total}/${place.digest}/${place.index}`} ${name}`;
}

export function callOfKeptChild(markName: string): Call {
  const [occurrence, _place, ...words] = markName.split(' ');
  return { name: words.join(' '), occurrence: Number(occurrence) };
}

/**
 * Returns a mark with the outcome of each child of a fan-out that does not run again. `kept` has the mark names of the children that do.
 * `packed` is a JSON list of the digest, and then the failure and the result of each child (`packOutcomes`). Undefined if no child of this
 * fan-out is in `kept`, or if the outcomes are too large.
 */
export function outcomeMarks(call: Call, packed: string, kept: ReadonlySet<string>): { name: string; value: string }[] | undefined {
  if (kept.size === 0 || !packed.startsWith('[')) return undefined;
  const [digest, ...texts] = splitValues(packed);
  const total = texts.length / 2;
  const marks = Array.from({ length: total }, (_, index) => ({
    name: keptChildName(call, { total, digest: Number(digest), index }),
    value: `{"failure":${texts[2 * index]},"result":${JSON.stringify(texts[2 * index + 1])}}`,
  })).filter(({ name }) => !kept.has(name));
  const length = marks.reduce((sum, { name, value }) => sum + OUTCOMES.overhead + name.length + value.length, 0);
  return marks.length < total && length <= OUTCOMES.lengthMax ? marks : undefined;
}
