/** Asks the person at the terminal before a command does what cannot be undone. */
import { createInterface } from 'node:readline/promises';

/** Resolves with false if there is nobody to ask. */
export async function isConfirmed(question: string, json: boolean): Promise<boolean> {
  if (json || !process.stdin.isTTY) return false;
  const terminal = createInterface({ input: process.stdin, output: process.stdout });
  try {
    return /^y(es)?$/i.test((await terminal.question(`${question} [y/N] `)).trim());
  } finally {
    terminal.close();
  }
}
