/** Writes a first access file with random passwords, so that an installation can start closed without any set-up. */
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { hashPassword } from './password.ts';

const ACCESS_FILE = 'access.yaml';
const PASSWORD_BYTES = 16;
const PERMISSIONS_BY_USER = {
  admin: 'read, operate, work, deploy, administer',
  worker: 'work, operate',
  metrics: 'read',
  fleet: 'forward',
} as const;

/**
 * Resolves with the path of the access file in a folder. If there is none, it creates the folder, which only its owner can read, with
 * that file, `NAME.password` for each user, and `fleet.credentials`. Rejects if the folder has other content, or cannot be written.
 */
export async function ensureAccessFolder(path: string): Promise<string> {
  const folder = resolve(path);
  const file = join(folder, ACCESS_FILE);
  if (existsSync(file)) return file;
  const contents = await firstContents();
  let part: string | undefined;
  try {
    mkdirSync(dirname(folder), { recursive: true });
    // After a crash, all files are there or none.
    part = mkdtempSync(`${folder}.`);
    for (const [name, text] of contents) writeFileSync(join(part, name), text, { mode: 0o600, flush: true });
    renameSync(part, folder);
  } catch (error) {
    if (part !== undefined) rmSync(part, { recursive: true });
    const cause = error instanceof Error ? error.message : String(error);
    throw new Error(`${folder} cannot be created (${cause}): choose a new folder in a place where you may write`, { cause: error });
  }
  return file;
}

async function firstContents(): Promise<ReadonlyMap<string, string>> {
  const contents = new Map<string, string>();
  const [users, rules] = [['users:'], ['rules:']];
  for (const [name, permissions] of Object.entries(PERMISSIONS_BY_USER)) {
    const password = randomBytes(PASSWORD_BYTES).toString('hex');
    // Without a line feed, which Kubernetes would pass on as a part of the password.
    if (name === 'fleet') contents.set('fleet.credentials', `${name}:${password}`);
    else contents.set(`${name}.password`, password);
    users.push(`  ${name}: ${await hashPassword(password)}`);
    rules.push(`  - { who: [${name}], may: [${permissions}] }`);
  }
  const head = '# Who may do what. `millrace hash-password` makes the hash for another user. See docs/guide/access.md.';
  return contents.set(ACCESS_FILE, [head, ...users, ...rules, ''].join('\n'));
}
