/** Runs `millrace` in the process of a test. */
import { vi } from 'vitest';
import { run } from '../program.ts';

/** Resolves with the exit code, a blank, and what was printed. */
export async function millraceAt(address: string | undefined, ...argv: string[]): Promise<string> {
  const printed: string[] = [];
  const writes = [process.stdout, process.stderr].map((stream) =>
    vi.spyOn(stream, 'write').mockImplementation((text) => printed.push(String(text)) > 0),
  );
  try {
    return `${await run(address === undefined ? argv : [...argv, '--address', address])} ${printed.join('')}`;
  } finally {
    for (const write of writes) write.mockRestore();
  }
}
