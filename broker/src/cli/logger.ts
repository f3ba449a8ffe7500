/** Creates the logger of a broker process. */

import { type Logger, pino } from 'pino';
import type { LogLevel } from '../app/config/config.ts';
import { printableLines } from './terminal.ts';

/**
 * Returns a logger that writes to standard output: for people on a terminal, otherwise one JSON
 * object a line.
 */
export async function createLogger(level: LogLevel): Promise<Logger> {
  const options = { level, base: null, formatters: { level: (label: string) => ({ level: label }) } };
  if (process.stdout.isTTY !== true) return pino(options);
  const { PinoPretty } = await import('pino-pretty');
  return pino(
    { level, base: null, hooks: { streamWrite: forTerminal } },
    PinoPretty({ colorize: true, translateTime: 'SYS:HH:MM:ss.l', sync: true }),
  );
}

/** Escapes control characters in a log line, because messages quote what clients have sent. */
function forTerminal(line: string): string {
  return `${JSON.stringify(JSON.parse(line), (_name, value: unknown) => (typeof value === 'string' ? printableLines(value) : value))}\n`;
}
