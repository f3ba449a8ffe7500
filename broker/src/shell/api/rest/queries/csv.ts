/** Writes pages of items as CSV (RFC 4180), for spreadsheets. */
import type { RestReply } from '../operation.ts';

/** Spreadsheets in many countries split at semicolons, and some at tabs. */
const NEEDS_QUOTES = /[",;\t\r\n]/;
/**
 * Where a spreadsheet would begin a formula: at the start of a cell, and where one that splits at semicolons or tabs
 * sees such a start. Some take the full-width signs, too.
 */
const FORMULA_START = /^(?=[\t\r]|\s*[=+\-@＝＋－＠])|(?<=[;\t\r\n])(?=[ "]*[=+\-@＝＋－＠])/g;
const NUMBER = /^-\d+(\.\d+)?(e[+-]?\d+)?$/i;
/** Header of a CSV answer: the number of all matches. */
const TOTAL_HEADER = 'millrace-total-items';
/** Header of a CSV answer: the cursor for what comes behind this page. */
const END_CURSOR_HEADER = 'millrace-end-cursor';

/** Returns the page as CSV: a line with the names of the fields, then a line for each item. */
export function csvPage(
  { totalItems, endCursor }: { readonly totalItems: number; readonly endCursor: string | null },
  items: readonly Readonly<Record<string, unknown>>[],
  names: readonly string[],
): RestReply {
  const lines = [names, ...items.map((item) => names.map((name) => item[name]))].map((cells) => `${cells.map(cellOf).join(',')}\r\n`);
  return {
    headers: { [TOTAL_HEADER]: String(totalItems), ...(endCursor === null ? {} : { [END_CURSOR_HEADER]: endCursor }) },
    contentType: 'text/csv; charset=utf-8',
    body: lines.join(''),
  };
}

/** A cell: empty for null, JSON for lists and objects. An apostrophe before a formula makes it text (OWASP, CSV injection). */
function cellOf(value: unknown): string {
  if (value === null || value === undefined) return '';
  const given = typeof value === 'string' ? value : JSON.stringify(value);
  const text = NUMBER.test(given) ? given : given.replace(FORMULA_START, "'");
  return NEEDS_QUOTES.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}
