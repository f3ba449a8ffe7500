/** Groups error messages by cause: finds the pattern of messages that differ only in their numbers, ids and addresses. */

/** Ids such as `0b6cf8f1-5d5e-4c1e-8f0a-9d2f3b6a7c11` or `9f86d081884c7d65`, and numbers. */
const NUMBER = /\b(?=[a-f-]*\d)(?:[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|[0-9a-f]{12,})\b|\d+/.source;

/** The characters of a name within an address. Accented Latin letters count, but no script that is written without spaces. */
const LETTER = String.raw`\w#%+~\u00c0-\u024f-`;
const NAME = `[.${LETTER}]{0,254}[${LETTER}]`;
/**
 * The endings that make a dotted word a host or a file. Other dotted words are more likely code, such as `order.total`, and stay in the
 * pattern because they tell causes apart.
 */
const ENDINGS = 'com|org|net|io|pdf|csv|txt|xml|zip|gz|docx?|xlsx?|jpe?g|png|gif|webp|heic|tiff?|svg|mp[34]|mov|mkv|wav';
/** A URL, a mail address, a path, an IPv6 address, a host or a file. Each begins a word, so the search is linear. */
const ADDRESS = String.raw`(?<![./\\${LETTER}])(?:${[
  String.raw`[a-z][a-z\d+]{1,15}://[^\s"'<>]{0,2000}[^\s"'<>.,:;)]`,
  `${NAME}(?:'${NAME})?@${NAME}`,
  String.raw`(?:[a-z]:|\.\.?)?(?:[/\\]${NAME}){2,40}`,
  String.raw`[\da-f#]{4}(?:::?[\da-f#]{1,4}){2,7}\b`,
  String.raw`(?:${NAME}/){0,20}${NAME}\.(?:${ENDINGS})(?!\.?\w)`,
  `(?<=ENOTFOUND |EAI_AGAIN |lookup )(?=[${LETTER}]{1,63}\\.\\w)${NAME}`,
].join('|')})`;

const VARIABLE_PARTS = new RegExp(`${ADDRESS}|${NUMBER}`, 'gi');

/** Returns a message with a # for each number, each hexadecimal id and each address. */
export function errorPattern(message: string): string {
  return message.replace(VARIABLE_PARTS, '#');
}

/** With `split`, these two patterns give fixed text, variable part, fixed text and so on. A # counts as a variable part. */
const PARTS = new RegExp(`(${VARIABLE_PARTS.source}|#)`, 'i');
const NUMBERS = new RegExp(`(${NUMBER}|#)`, 'i');

/** Merges two messages that have the same pattern, with a # only where they differ. Either argument may be an earlier result. */
export function commonMessage(one: string, other: string): string {
  return merged(one, other, PARTS, (left, right) => merged(left, right, NUMBERS, () => '#') ?? '#') ?? errorPattern(one);
}

/** Undefined if the texts differ outside of their variable parts. */
function merged(one: string, other: string, parts: RegExp, merge: (left: string, right: string) => string): string | undefined {
  if (one === other) return one;
  const [left, right] = [one.split(parts), other.split(parts)];
  if (left.length !== right.length || left.some((part, at) => at % 2 === 0 && part !== right[at])) return undefined;
  return left.map((part, at) => (part === right[at] ? part : merge(part, right[at] as string))).join('');
}
