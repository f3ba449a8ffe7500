/** The tags of instances and of runs. */
import { TAG_LENGTH_MAX, TAGS_MAX } from './gen/bounds.ts';

/** As in Zeebe from 8.8 on. */
const STRICT_TAG = new RegExp(`^[A-Za-z][\\w\\-:.]{0,${TAG_LENGTH_MAX - 1}}$`);
const RUN_TAG = new RegExp(`^[^\\p{Cc}\\p{Surrogate}]{1,${TAG_LENGTH_MAX}}$`, 'u');

function countProblem({ length }: readonly string[]): string | undefined {
  return length > TAGS_MAX ? `Expected at most ${TAGS_MAX} tags, but there are ${length}` : undefined;
}

/** Why Zeebe's calls cannot give an instance these tags; undefined if they can. */
export function tagProblem(tags: readonly string[]): string | undefined {
  const odd = tags.find((tag) => !STRICT_TAG.test(tag));
  if (odd === undefined || tags.length > TAGS_MAX) return countProblem(tags);
  return `Expected a tag of 1 to ${TAG_LENGTH_MAX} letters, digits, '_', '-', ':' and '.' that begins with a letter, but there is '${odd.slice(0, 200)}'`;
}

/** Why a run cannot have these tags; undefined if it can. */
export function runTagProblem(tags: readonly string[]): string | undefined {
  const odd = tags.find((tag) => !RUN_TAG.test(tag));
  if (odd === undefined) return countProblem(tags);
  return `Expected a tag of 1 to ${TAG_LENGTH_MAX} characters without control characters, but there is ${JSON.stringify(odd.slice(0, TAG_LENGTH_MAX + 1))}`;
}
