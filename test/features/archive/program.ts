/** Runs `millrace` as an operator does. */
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';

const program = fileURLToPath(new URL('../../../broker/dist/main.js', import.meta.url));

export interface Outcome {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

export function millrace(words: readonly string[], environment: Readonly<Record<string, string>> = {}): Promise<Outcome> {
  return new Promise((resolve) =>
    execFile(process.execPath, [program, ...words], { env: { ...process.env, ...environment } }, (error, stdout, stderr) =>
      resolve({ code: error === null ? 0 : Number(error.code ?? 1), stdout, stderr }),
    ),
  );
}

/** Resolves with what it prints, and rejects if it fails. */
export async function succeeds(...words: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await millrace(words);
  if (code !== 0) throw new Error(`Expected \`millrace ${words.join(' ')}\` to succeed, but it ended with ${code}: ${stdout}${stderr}`);
  return stdout;
}
