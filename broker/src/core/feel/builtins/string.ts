/**
 * Built-in functions on texts: substrings, searching, regular expressions, base64. Lengths and
 * positions count UTF-16 units.
 */
import { toIndex } from '../number.ts';
import { compilePattern, type Match, matchesOf, type Pattern } from '../pattern/pattern.ts';
import type { FeelClock, Run } from '../run.ts';
import { type FeelValue, isNumber } from '../value.ts';
import { type Builtin, type BuiltinBody, builtin, failed } from './builtin.ts';
import { fromBase64, percentEncoded, toBase64 } from './encoding.ts';

const substring: BuiltinBody = ([text, position, count], run) => {
  if (typeof text !== 'string' || position === undefined || !isNumber(position)) return undefined;
  if (count !== undefined && !isNumber(count)) return undefined;
  const start = toIndex(position);
  const from = start > 0 ? start - 1 : text.length + start;
  const end = count === undefined ? text.length : Math.min(from + toIndex(count), text.length);
  if (from < 0 || from > end) run.fail(`Expected a part of a text of ${text.length} characters, but it would go from ${from} to ${end}`);
  return text.slice(from, end);
};

/** Declares a function of one text. A new string is also charged to the evaluation's budget of steps, because it takes memory. */
function ofText(name: string, parameter: string, compute: (text: string, run: Run) => FeelValue): Builtin {
  return builtin(name, parameter, ([text], run) => {
    if (typeof text !== 'string') return undefined;
    run.checkLength(text.length);
    const result = compute(text, run);
    if (typeof result === 'string') run.checkLength(result.length);
    return result;
  });
}

/** Declares a function of two texts. */
function ofTexts(name: string, parameters: string, compute: (text: string, other: string) => FeelValue): Builtin {
  return builtin(name, parameters, ([text, other], run) => {
    if (typeof text !== 'string' || typeof other !== 'string') return undefined;
    run.checkLength(text.length);
    return compute(text, other);
  });
}

/**
 * Applies a regular expression to a text. Undefined if an argument is no text, null if the
 * expression is not valid.
 */
function withPattern(
  name: string,
  values: readonly FeelValue[],
  flags: FeelValue | undefined,
  run: Run,
  use: (pattern: Pattern, input: string) => FeelValue,
): FeelValue | undefined {
  const [input, text] = values;
  if (typeof input !== 'string' || typeof text !== 'string' || (flags !== undefined && typeof flags !== 'string')) return undefined;
  const pattern = compilePattern(text, flags ?? '', run);
  return pattern === undefined ? failed(run, name, `Invalid pattern '${text}'`) : use(pattern, input);
}

const matches: BuiltinBody = (values, run) =>
  withPattern('matches', values, values[2], run, (pattern, input) => pattern.find(input, 0, run) !== undefined);

const replace: BuiltinBody = (values, run) => {
  const replacement = values[2];
  if (typeof replacement !== 'string') return undefined;
  return withPattern('replace', values, values[3], run, (pattern, input) => {
    let text = '';
    let last = 0;
    for (const match of matchesOf(pattern, input, run)) {
      const expanded = expandReplacement(replacement, pattern, match);
      if (expanded === undefined) return failed(run, 'replace', `Invalid pattern '${pattern.text}'`);
      text += input.slice(last, match.start) + expanded;
      run.checkLength(text.length);
      last = match.end;
    }
    return text + input.slice(last);
  });
};

const split: BuiltinBody = (values, run) =>
  withPattern('split', values, undefined, run, (pattern, input) => {
    const parts: string[] = [];
    let last = 0;
    for (const match of matchesOf(pattern, input, run)) {
      // An empty match at the beginning of the text adds no empty part.
      if (match.end === 0) continue;
      parts.push(input.slice(last, match.start));
      last = match.end;
    }
    parts.push(input.slice(last));
    return parts;
  });

const extract: BuiltinBody = (values, run) =>
  withPattern('extract', values, undefined, run, (pattern, input) => {
    const found: string[] = [];
    for (const match of matchesOf(pattern, input, run)) found.push(match.groups[0] ?? '');
    return found;
  });

/** Removes blanks and control characters at both ends. A regular expression would take quadratic time on a long run of blanks. */
function trimmed(text: string): string {
  let [start, end] = [0, text.length];
  while (start < end && text.charCodeAt(start) <= 0x20) start++;
  while (end > start && text.charCodeAt(end - 1) <= 0x20) end--;
  return text.slice(start, end);
}

/** Functions on texts. They return undefined if their arguments have wrong types. */
export const stringBuiltins: readonly Builtin[] = [
  builtin('substring', 'string,start position', substring),
  builtin('substring', 'string,start position,length', substring),
  builtin('string length', 'string', ([text]) => (typeof text === 'string' ? text.length : undefined)),
  ofText('upper case', 'string', (text) => text.toUpperCase()),
  ofText('lower case', 'string', (text) => text.toLowerCase()),
  ofTexts('substring before', 'string,match', (text, match) => text.slice(0, Math.max(0, text.indexOf(match)))),
  ofTexts('substring after', 'string,match', (text, match) => (text.includes(match) ? text.slice(text.indexOf(match) + match.length) : '')),
  ofTexts('contains', 'string,match', (text, match) => text.includes(match)),
  ofTexts('starts with', 'string,match', (text, match) => text.startsWith(match)),
  ofTexts('ends with', 'string,match', (text, match) => text.endsWith(match)),
  builtin('matches', 'input,pattern', matches),
  builtin('matches', 'input,pattern,flags', matches),
  builtin('replace', 'input,pattern,replacement', replace),
  builtin('replace', 'input,pattern,replacement,flags', replace),
  builtin('split', 'string,delimiter', split),
  builtin('extract', 'input,pattern', extract),
  ofText('trim', 'string', trimmed),
  ofText('is blank', 'string', (text) => text.trim() === ''),
  ofText('to base64', 'value', (text) => toBase64(text)),
  ofText('from base64', 'value', (text, run) => fromBase64(text) ?? failed(run, 'from base64', 'Expected a base64 text, but it is none')),
  ofText('encode for URL', 'value', percentEncoded),
  builtin('uuid', '', (_, run) => timeUuid(run.clock)),
];

/**
 * Inserts groups into a replacement: `$1`, `${name}`. A backslash escapes the next character.
 * Undefined if the replacement is not valid.
 */
function expandReplacement(replacement: string, pattern: Pattern, match: Match): string | undefined {
  let text = '';
  for (let i = 0; i < replacement.length; i++) {
    const sign = replacement.charAt(i);
    if (sign === '\\') {
      i++;
      if (i >= replacement.length) return undefined;
      text += replacement.charAt(i);
    } else if (sign === '$') {
      const group = groupAt(replacement, i + 1, pattern, match);
      if (group === undefined) return undefined;
      text += group.text;
      i = group.end - 1;
    } else text += sign;
  }
  return text;
}

/** The group that follows a dollar sign, and the position after its name or number. */
interface GroupReference {
  readonly text: string;
  readonly end: number;
}

function groupAt(replacement: string, from: number, pattern: Pattern, match: Match): GroupReference | undefined {
  const named = /^\{([A-Za-z][A-Za-z0-9]*)\}/.exec(replacement.slice(from));
  if (named !== null) {
    const index = pattern.names.get(named[1] ?? '');
    return index === undefined ? undefined : { text: match.groups[index] ?? '', end: from + named[0].length };
  }
  if (!/^\d/.test(replacement.slice(from))) return undefined;
  let number = Number(replacement.charAt(from));
  if (number >= match.groups.length) return undefined;
  let end = from + 1;
  // Another digit belongs to the number only if such a group exists.
  while (/^\d/.test(replacement.slice(end)) && number * 10 + Number(replacement.charAt(end)) < match.groups.length) {
    number = number * 10 + Number(replacement.charAt(end));
    end++;
  }
  return { text: match.groups[number] ?? '', end };
}

/** 100 ns steps between 1582-10-15 and 1970-01-01. */
const GREGORIAN_OFFSET = 122_192_928_000_000_000n;

/**
 * A UUID of version 1 (RFC 9562). Its node and clock sequence are random, so the multicast bit is
 * set.
 */
function timeUuid(clock: FeelClock): string {
  const random = (digits: number): string =>
    Math.floor(clock.random() * 16 ** digits)
      .toString(16)
      .padStart(digits, '0');
  const time = BigInt(Math.floor(clock.nowMs)) * 10_000n + BigInt(Math.floor(clock.random() * 10_000)) + GREGORIAN_OFFSET;
  const hex = time.toString(16).padStart(15, '0');
  const sequence = (0x8000 | Math.floor(clock.random() * 0x4000)).toString(16);
  const node = (Number.parseInt(random(2), 16) | 1).toString(16).padStart(2, '0') + random(10);
  return `${hex.slice(-8)}-${hex.slice(-12, -8)}-1${hex.slice(-15, -12)}-${sequence}-${node}`;
}
