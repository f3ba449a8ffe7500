/** The cache of builds never hands out half a build. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import { buildOnce, programIn } from '../../tools/build/built-commit.mjs';

function newPlace(): string {
  const cache = mkdtempSync(join(tmpdir(), 'millrace-builds-'));
  onTestFinished(() => rmSync(cache, { recursive: true }));
  return join(cache, 'commit');
}

async function compile(draft: string): Promise<void> {
  mkdirSync(dirname(programIn(draft)), { recursive: true });
  writeFileSync(programIn(draft), 'half');
  await nextTurn();
  writeFileSync(programIn(draft), 'whole');
}

test('concurrent callers share one build, and get it when it is complete', async () => {
  const [folder, build] = [newPlace(), vi.fn<typeof compile>(compile)];
  const read = async () => readFileSync(programIn(await buildOnce(folder, build)), 'utf8');
  expect([...(await Promise.all([read(), read()])), await read()]).toEqual(['whole', 'whole', 'whole']);
  expect(build).toHaveBeenCalledOnce();
});

test('a build that was killed after it wrote the program is done again, and leaves nothing behind', async () => {
  const folder = newPlace();
  const program = `
    import { mkdirSync, writeFileSync } from 'node:fs';
    import { buildOnce, programIn } from '${new URL('../../tools/build/built-commit.mjs', import.meta.url).href}';
    await buildOnce(process.argv[1], async (draft) => {
      mkdirSync(draft + '/broker/dist', { recursive: true });
      writeFileSync(programIn(draft), 'half');
      process.kill(process.pid, 'SIGKILL');
    });`;
  expect(spawnSync(process.execPath, ['--input-type=module', '-e', program, folder]).signal).toBe('SIGKILL');
  expect(readFileSync(programIn(await buildOnce(folder, compile)), 'utf8')).toBe('whole');
  expect(readdirSync(dirname(folder)).sort()).toEqual(['commit', 'commit.lock']);
});
