/** libsql uses freed memory if a connection outlives its statements. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import Libsql from 'libsql';
import { expect, onTestFinished, test, vi } from 'vitest';
import { SqlDatabase } from './database.ts';

/** Notes each `prepare` and `close` of the driver. */
function watched() {
  const prepare = vi.spyOn(Libsql.prototype, 'prepare');
  const close = vi.spyOn(Libsql.prototype, 'close');
  const folder = mkdtempSync(join(tmpdir(), 'millrace-close-'));
  onTestFinished(() => {
    vi.restoreAllMocks();
    rmSync(folder, { recursive: true, force: true });
  });
  return { prepare, close, path: join(folder, 'history.db') };
}

test('a connection that was never asked has a statement when it closes', async () => {
  const { prepare, close, path } = watched();
  await new SqlDatabase(path).close();
  expect(prepare).toHaveReturned();
  expect(prepare).toHaveBeenCalledBefore(close);
});

test('so has one to a file that is no database', () => {
  const { prepare, close, path } = watched();
  writeFileSync(path, 'x'.repeat(4_096));
  expect(() => new SqlDatabase(path)).toThrow(/not a database/);
  expect(prepare).toHaveReturned();
  expect(prepare).toHaveBeenCalledBefore(close);
});

test('the end of a thread closes a connection that is still open', () => {
  const { prepare, close, path } = watched();
  new SqlDatabase(path).get('SELECT 2');
  for (const listener of process.listeners('exit')) if (listener.name === 'releaseConnections') listener(0);
  // A matcher that reads the members of a closed connection would abort the process.
  expect(close.mock.contexts.includes(prepare.mock.contexts[0])).toBe(true);
});
