/** The names of the marks KEPT_CHILD, and the marks in which a fan-out that runs again keeps its outcomes. */
import { splitValues } from './entry-values.ts';

interface Call {
  readonly name: string;
  readonly occurrence: number;
}

/** A child of a fan-out. With other inputs, the fan-out does not find it. */
export interface ChildPlace {
  readonly total: number;
  readonly digest: number;
  readonly index: number;
}

/** The marks of one fan-out must fit into the command of a retry, in characters. Each takes so many beside its name and value. */
const OUTCOMES = { lengthMax: 1024 * 1024, overhead: 32 };

export function keptChildName({ name, occurrence }: Call, place?: ChildPlace): string {
  return `${occurrence} ${place === undefined ? '' : `${place.total}/${place.digest}/${place.index}`} ${name}`;
}

export function callOfKeptChild(markName: string): Call {
  const [occurrence, _place, ...enumValues] = markName.split(' ');
  return { name: enumValues.join(' '), occurrence: Number(occurrence) };
}

/**
 * The marks for the children of a fan-out that have none in `kept`, and so do not run again. `packed` is a result of `packOutcomes`.
 * Undefined: no child is kept, or the outcomes are too large.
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
