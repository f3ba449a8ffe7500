/** Lets processes take turns at a folder that they share. */
import { closeSync, mkdirSync, openSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { inWords } from './run.mjs';

const WAIT_MS_MAX = 30 * 60_000;
const POLL_MS = 200;

/**
 * Runs `work` while no other caller holds the lock. The system releases the lock of a process that dies.
 * @template T
 * @param {string} path a file, which is created and stays
 * @param {() => Promise<T>} work
 * @returns {Promise<T>} rejects if the lock is not free within half an hour
 */
export async function withLock(path, work) {
  // Scripts import this file before their set-up has installed the package.
  const { tryLock } = createRequire(import.meta.url)('fs-native-extensions');
  mkdirSync(dirname(path), { recursive: true });
  const file = openSync(path, 'a+');
  try {
    for (let waitedMs = 0; !tryLock(file); waitedMs += POLL_MS) {
      if (waitedMs === 0) console.log(`- waiting for the process that holds ${path} ...`);
      if (waitedMs >= WAIT_MS_MAX)
        throw new Error(`Another process has held ${path} for ${inWords(waitedMs)}: stop it, or try again later`);
      await sleep(POLL_MS);
    }
    return await work();
  } finally {
    closeSync(file);
  }
}
