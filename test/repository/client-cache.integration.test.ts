/** Clones share the tools and builds of the languages, but never see each other's sources or half an installation. */
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, it, vi } from 'vitest';
import { ClientChecks } from '../../tools/clients/client-checks.mjs';
import { top } from './source-file.ts';

let cache: string;

beforeEach(() => {
  cache = mkdtempSync(join(tmpdir(), 'millrace-shared-'));
  const log = vi.spyOn(console, 'log').mockImplementation(() => {});
  return () => {
    log.mockRestore();
    rmSync(cache, { recursive: true });
  };
});

/** Runs a script of the language `toy` in a new clone. Its files are older than anything that was built. */
function runInClone(script: string, files: Readonly<Record<string, string>> = {}): Promise<string> {
  const clone = mkdtempSync(join(cache, 'clone-'));
  mkdirSync(join(clone, 'clients/toy'), { recursive: true });
  cpSync(join(top, 'clients/environment.sh'), join(clone, 'clients/environment.sh'));
  for (const [name, text] of Object.entries({ ...files, 'test.sh': `set -e\n. ../environment.sh\n${script}` })) {
    writeFileSync(join(clone, 'clients/toy', name), text);
    utimesSync(join(clone, 'clients/toy', name), 1, 1);
  }
  return new ClientChecks({ top: clone, cache }).run('toy', ['test.sh']);
}

const logged = (): string[] => readFileSync(join(cache, 'clients/toy/log'), 'utf8').trimEnd().split('\n');

it('builds again exactly when a clone has other sources than the last one', async () => {
  const script = 'enter_copy clients/toy; fill_once "$TOOLS/copy/.derived" echo $(cat ./*.toy) >>"$TOOLS/log"';
  await runInClone(script, { 'a.toy': '1' });
  await runInClone(script, { 'a.toy': '1' });
  await runInClone(script, { 'a.toy': '2' });
  await runInClone(script, { 'a.toy': '2', 'b.toy': '3' });
  await runInClone(script, { 'a.toy': '2' });
  expect(logged()).toEqual(['1', '2', '23', '2']);
});

it.each([
  ['fails', 'false'],
  ['is killed', "sh -c 'kill -9 $PPID'"],
])('starts from an empty folder after an installation that %s', async (_, ending) => {
  expect(await runInClone(`half() { touch "$TOOLS/tool/half"; ${ending}; true; }; fill_once "$TOOLS/tool" half`)).toBe('FAILED');
  await runInClone('fill_once "$TOOLS/tool" touch "$TOOLS/tool/whole"; ls "$TOOLS/tool" >"$TOOLS/log"');
  expect(logged()).toEqual(['whole']);
});

it('runs the scripts of one language in turn, whatever their clone', async () => {
  const script = '{ echo begin; sleep 0.2; echo end; } >>"$TOOLS/log"';
  await Promise.all([runInClone(script), runInClone(script)]);
  expect(logged()).toEqual(['begin', 'end', 'begin', 'end']);
});
