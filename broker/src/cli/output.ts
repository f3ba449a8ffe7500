/** Prints the results of commands: lines for people, or one JSON text for scripts. */

import { AsyncLocalStorage } from 'node:async_hooks';
import { stringifyJson } from '@millrace/client/internal';
import { printable, printableLines } from './terminal.ts';

/** Columns of a terminal that does not tell its width. */
const WIDTH_DEFAULT = 100;

const collected = new AsyncLocalStorage<string[]>();

/** Runs a command, and adds what it prints to `lines` in place of the standard streams. Several can run at once. */
export function collectOutput<T>(lines: string[], command: () => Promise<T>): Promise<T> {
  return collected.run(lines, command);
}

/** Whether a person reads the output on a terminal. */
export function isTerminal(): boolean {
  return collected.getStore() === undefined && process.stdout.isTTY;
}

function write(stream: NodeJS.WriteStream, line: string): void {
  const lines = collected.getStore();
  if (lines === undefined) stream.write(`${line}\n`);
  else lines.push(line);
}

/** Prints a result on standard output: JSON with every digit, or `name: value` lines. */
export function printResult(result: unknown, json: boolean): void {
  if (json) print(stringifyJson(result ?? {}) ?? '{}');
  else if (result !== undefined) for (const line of describe(withoutRepeated(result), '')) print(line);
}

/**
 * Leaves out `repeated: false`. The field only matters when it is true: an earlier command had the
 * same request id.
 */
function withoutRepeated(result: unknown): unknown {
  if (typeof result !== 'object' || result === null || !('repeated' in result) || result.repeated !== false) return result;
  return { ...result, repeated: undefined };
}

interface TableLayout {
  /** The titles of the columns that are aligned to the right. */
  readonly right?: readonly string[];
  /**
   * For users' texts, which can be long: runs of white space become one space, and lines are cut to the terminal's width, if there is one.
   */
  readonly isCompact?: boolean;
}

/** Prints a table. Each column is as wide as its widest cell. */
export function printTable(
  head: readonly string[],
  rows: readonly (readonly string[])[],
  { right = [], isCompact = false }: TableLayout = {},
): void {
  const lines = [head, ...rows].map((row) => row.map((cell) => printable(isCompact ? cell.replace(/\s+/g, ' ') : cell)));
  const widths = head.map((_title, column) => Math.max(...lines.map((row) => row[column]?.length ?? 0)));
  const limit = isCompact && isTerminal() ? (process.stdout.columns ?? WIDTH_DEFAULT) : Number.POSITIVE_INFINITY;
  for (const row of lines) {
    const cells = row.map((cell, at) => (right.includes(head[at] ?? '') ? cell.padStart(widths[at] ?? 0) : cell.padEnd(widths[at] ?? 0)));
    const line = cells.join('  ').trimEnd();
    print(line.length <= limit ? line : `${line.slice(0, limit - 1)}…`);
  }
}

/** Prints one line on standard output. Control characters in it, line breaks included, become escapes. */
export function print(line: string): void {
  write(process.stdout, printable(line));
}

/** Prints the content of a file on standard output: as it is into a pipe, and without control characters on a terminal. */
export function printDocument(text: string): void {
  process.stdout.write(process.stdout.isTTY ? printableLines(text) : text);
}

/** Prints a message on standard error. Control characters other than line breaks become escapes. */
export function printError(message: string): void {
  write(process.stderr, printableLines(message));
}

function describe(value: unknown, indent: string): string[] {
  if (typeof value !== 'object' || value === null) return [indent + plain(value)];
  return Object.entries(value).flatMap(([name, part]: [string, unknown]) => {
    if (part === undefined || (Array.isArray(part) && part.length === 0)) return [];
    const label = Array.isArray(value) ? '-' : `${name}:`;
    if (typeof part !== 'object' || part === null) return [`${indent}${label} ${plain(part)}`];
    const inner = describe(part, `${indent}  `);
    // The first line of an item follows its dash.
    return Array.isArray(value) ? [`${indent}- ${inner[0]?.trimStart() ?? ''}`, ...inner.slice(1)] : [indent + label, ...inner];
  });
}

function plain(value: unknown): string {
  return typeof value === 'string' ? value : (stringifyJson(value) ?? '');
}
