/** The first seed of random tests: new with each committed change of the code, and equal for all who test that commit. */
import { spawnSync } from 'node:child_process';
import { createHash, randomInt } from 'node:crypto';

const SEED_MAX = 2 ** 30;
const TESTED_FOLDERS = ['broker', 'workers', 'bpmn', 'test'];

/** Without git, the seed is random. */
export function newSeed(): number {
  const { status, stdout } = spawnSync('git', ['rev-parse', ...TESTED_FOLDERS.map((folder) => `HEAD:${folder}`)], {
    cwd: import.meta.dirname,
  });
  if (status !== 0) return randomInt(1, SEED_MAX);
  return 1 + (createHash('sha256').update(stdout).digest().readUInt32BE() % SEED_MAX);
}
