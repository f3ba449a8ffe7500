/**
 * Checks that a text is a JSON object, without parsing it to values. So all digits of all numbers
 * stay as the client sent them.
 */
import type { Problem } from '../../../../core/protocol/problem.ts';
import { JsonScan } from './json-scan.ts';

/** Levels of {@link COMMON_DOCUMENT}. Each one doubles the size of the pattern. */
const COMMON_DEPTH_MAX = 4;
/** Longest text that the pattern is tried on, because it takes memory for each token. UTF-16 units. */
const COMMON_LENGTH_MAX = 256 * 1024;

const UNESCAPED = String.raw`[^"\\\x00-\x1f]*`;
const STRING = String.raw`"${UNESCAPED}(?:\\(?:["\\/bfnrt]|u[\da-fA-F]{4})${UNESCAPED})*"`;
const SCALAR = String.raw`${STRING}|-?(?:0|[1-9]\d{0,18})(?:\.\d+)?|true|false|null`;

function objectPattern(depth: number): string {
  return String.raw`\{(?:"${UNESCAPED}":(?:${valuePattern(depth - 1)})(?:,(?=")|(?=\})))*\}`;
}

function valuePattern(depth: number): string {
  return depth === 0 ? SCALAR : String.raw`${SCALAR}|${objectPattern(depth)}|\[(?:(?:${valuePattern(depth - 1)})(?:,(?!\])|(?=\])))*\]`;
}

/**
 * A fast path: matches valid objects without white space, exponents and escapes in names. It is twice as fast as `JsonScan`, which checks
 * all other texts. No text can match in two ways, so a failure takes linear time, too.
 */
const COMMON_DOCUMENT = new RegExp(`^${objectPattern(COMMON_DEPTH_MAX)}$`);

/**
 * Returns the text in the form in which it is stored: on one line, and `{}` for an empty text or
 * `null`. Returns a problem for anything that is not an object, not valid by RFC 8259, deeper than
 * JSON_DEPTH_MAX levels or has an integer above 2^64 - 1.
 */
export function checkDocument(text: string): string | Problem {
  if (text === '{}' || text.length === 0) return '{}';
  if (text.length <= COMMON_LENGTH_MAX && COMMON_DOCUMENT.test(text)) return text;
  const scan = new JsonScan(text);
  const kind = scan.document();
  if (kind === 'EMPTY' || kind === 'NULL') return '{}';
  if (kind === undefined) return { problem: `not valid JSON: ${scan.problem}` };
  if (kind !== 'OBJECT') return { problem: `Expected document to be a root level object, but was '${kind}'` };
  return scan.broken ? text.replace(/[\r\n]/g, ' ') : text;
}
