/** Reads the text files that people write, in whichever way their editor saved them. */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import type * as Yaml from 'yaml';
import { decodeText } from '../../core/protocol/decode-text.ts';
import { isProblem } from '../../core/protocol/problem.ts';

/** What word processors and web pages put in place of blanks and quotes. YAML would take it as a part of a key or value. */
const LOOK_ALIKE = /^[\u00a0\u2000-\u200b\u202f\u3000\ufeff‘’“”„]|[\u00a0\u2000-\u200b\u202f\u3000\ufeff]$|:[\u00a0\u202f\u3000]|^[\w-]+：/;
/** The same in the indentation, or as the colon of a key or the blank behind it. */
const IN_STRUCTURE = /(?<=^[ -]*(?:[\w-]+:)?)[\u00a0\u2000-\u200b\u202f\u3000]|(?<=^[ -]*[\w-]+)：/m;

/**
 * Returns the text of a file with `\n` as its line end. Throws an Error whose message completes
 * the sentence "The file ...".
 */
export function readTextFile(path: string): string {
  let bytes: Uint8Array;
  try {
    bytes = readFileSync(path);
  } catch (error) {
    throw new Error(`cannot be read: ${error instanceof Error ? error.message : String(error)}`, { cause: error });
  }
  const text = decodeText(bytes);
  if (isProblem(text)) throw new Error(text.problem);
  return text.replace(/\r\n?/g, '\n');
}

/**
 * Returns the content of a YAML file. Numbers and booleans are the texts that were written, because a name such as `007`
 * or `1.10` must stay as it is. Throws as {@link readTextFile} does.
 */
export function readYamlFile(path: string): unknown {
  const text = readTextFile(path);
  // Loaded only when there is a file, because it is a tenth of all modules at the start.
  const { parseDocument, visit } = createRequire(import.meta.url)('yaml') as typeof Yaml;
  const document = parseDocument(text);
  const [error] = document.errors;
  // The lines behind the first one quote the file, which may hold secrets.
  if (error !== undefined) {
    if (/^```/m.test(text)) throw new Error('has the fence of a Markdown code block: remove the lines with ```');
    // The parser notices such a character only in a later line, and does not name it.
    const at = IN_STRUCTURE.exec(text);
    if (at !== null) throw lookAlikeError(text, at.index, at[0]);
    throw new Error(`cannot be read: ${error.message.split('\n')[0]?.replace(/:$/, '')}`);
  }
  visit(document, {
    Scalar(_key, node) {
      if (node.type !== 'PLAIN' || node.value === null || node.source === undefined) return;
      node.value = node.source;
      const found = LOOK_ALIKE.exec(node.source)?.[0].slice(-1);
      if (found !== undefined) throw lookAlikeError(text, node.range?.[0] ?? 0, found);
    },
  });
  return document.toJS();
}

function lookAlikeError(text: string, at: number, character: string): Error {
  const line = text.slice(0, at).split('\n').length;
  const code = character.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0');
  const meant = character === '：' ? 'a colon' : 'a blank or a quote';
  return new Error(`has the character U+${code} in line ${line}, which only looks like ${meant}: type a plain one`);
}
