/** What npm packs of a built clone, even with scripts turned off, and what an installation from git can import. */
import { execFile } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, posix } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { top } from '../house/source-file.ts';

const run = promisify(execFile);
const manifestOf = (folder: string) => JSON.parse(readFileSync(join(top, folder, 'package.json'), 'utf8'));
const root = manifestOf('.');
const folders: string[] = root.workspaces.filter((folder: string) => !manifestOf(folder).private);

/** The paths that each package would hold. */
async function packed(...flags: string[]): Promise<string[][]> {
  const { stdout } = await run('npm', ['pack', '--dry-run', '--json', '--ignore-scripts', ...flags], { cwd: top, maxBuffer: 2 ** 26 });
  return (JSON.parse(stdout.slice(stdout.indexOf('[\n'))) as { files: { path: string }[] }[]).map(({ files }) =>
    files.map(({ path }) => path),
  );
}

const targetsOf = (value: unknown): string[] => (typeof value === 'string' ? [value] : Object.values(value ?? {}).flatMap(targetsOf));

it('npm pack -w holds every file that the manifest names', async () => {
  const [files] = await packed('-w', 'workers');
  const { main, types, exports } = manifestOf('workers');
  const named = targetsOf([main, types, exports]).map((path) => posix.normalize(path));
  expect(files).toEqual(expect.arrayContaining(named));
});

it('the package millrace depends on all that its packages need', () => {
  const needed = folders.flatMap((folder) => Object.entries(manifestOf(folder).dependencies ?? {}));
  const foreign = Object.fromEntries(needed.filter(([name]) => !name.startsWith('@millrace/')));
  expect(root.dependencies, 'npm installs only the dependencies of the top package.json from git: list them there, too').toEqual(foreign);
});

it('the package millrace has the command and the imports, outside the clone', async () => {
  const project = mkdtempSync(join(tmpdir(), 'millrace-install-'));
  onTestFinished(() => rmSync(project, { recursive: true, force: true }));
  const installed = join(project, 'node_modules', 'millrace');
  for (const path of ['package.json', ...root.files]) cpSync(join(top, path), join(installed, path), { recursive: true });
  for (const name of Object.keys(root.dependencies)) {
    const link = join(project, 'node_modules', name);
    mkdirSync(dirname(link), { recursive: true });
    symlinkSync(join(top, 'node_modules', name), link, 'junction');
  }
  const program = `
    const { createTestBroker } = require('millrace/worker/testing');
    const { defineProcess } = require('millrace/bpmn');
    Promise.all([createTestBroker(), import('millrace/client'), import('millrace/worker/rx')]).then(async ([broker, client, rx]) => {
      const { processes } = await broker.client.deploy(await defineProcess('p', {}, (flow) => flow.serviceTask('a')).toResources());
      await broker.close();
      console.log(processes[0].processId, typeof client.createClient, typeof rx.fromStream);
    });`;
  expect((await run(process.execPath, ['--eval', program], { cwd: project })).stdout).toBe('p function function\n');
  expect((await run(process.execPath, [join(installed, root.bin.millrace), '--version'])).stdout).toBe(`${root.version}\n`);
});
