/**
 * `millrace init`: writes a project from a template. Our packages are in no registry, so the project gets its own copy of
 * them in `sdk/`, taken from the installation that runs this command.
 */
import { execFile } from 'node:child_process';
import { chmodSync, cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { brokerVersion } from '../../shell/platform/version.ts';
import { UsageError } from '../exit.ts';
import type { Language } from './project-commands.ts';

/** The folder of the package @millrace/broker. */
const BROKER = fileURLToPath(new URL('../../../', import.meta.url));
const PACK_TIMEOUT_MS = 5 * 60_000;
/** A project in another language needs npm's packages only for the broker of its tests. */
const FOR_BROKER = ['proto', 'client', 'broker'];
const FOR_TYPESCRIPT = [...FOR_BROKER, 'bpmn', 'worker'];

/** Writes the project, or nothing. Rejects with UsageError if it would overwrite a file. */
export async function initProject(dir: string, language: Language): Promise<void> {
  const target = resolve(dir);
  if (statSync(target, { throwIfNoEntry: false })?.isDirectory() === false)
    throw new UsageError(`Expected a folder for the project, but ${dir} is a file. Choose another name`);
  const isTypeScript = language === 'typescript';
  const packages = isTypeScript ? FOR_TYPESCRIPT : FOR_BROKER;
  const values = {
    name: nameOf(target),
    version: brokerVersion,
    packages: packages.map((name) => `"@millrace/${name}": "file:sdk/millrace-${name}-${brokerVersion}.tgz"`).join(',\n    '),
  };
  const files = new Map([...(isTypeScript ? [] : rendered('shared', values)), ...rendered(language, values)]);
  const taken = [...files.keys(), 'sdk'].filter((path) => existsSync(join(target, path)));
  if (taken.length > 0)
    throw new UsageError(`Expected to write a new project, but ${dir} already has ${taken.join(', ')}. Choose another folder`);

  // Packing is what may fail, so it happens aside.
  const packed = mkdtempSync(join(tmpdir(), 'millrace-init-'));
  try {
    await pack(packages.map(packageFolder), packed);
    for (const [path, text] of files) write(join(target, path), text);
    for (const name of readdirSync(packed)) if (name.endsWith('.tgz')) cpSync(join(packed, name), join(target, 'sdk', name));
  } finally {
    rmSync(packed, { recursive: true, force: true });
  }
  if (!isTypeScript) cpSync(join(BROKER, 'dist', 'sdks', language), join(target, 'sdk', language), { recursive: true });
  linkCommand(target);
  const firstSteps = /```sh\n([^`]*)```/.exec(files.get('README.md') ?? '')?.[1] ?? '';
  const quoted = /^[\w./-]+$/.test(dir) ? dir : `'${dir.replaceAll("'", "'\\''")}'`;
  process.stdout.write(
    `Wrote the project ${values.name}. Install and test it:\n\n${`cd ${quoted}\n${firstSteps}`.replace(/^(?=.)/gm, '  ')}`,
  );
  process.stdout.write('\nIts README.md says how to run it.\n');
}

/** A name that npm, Go, Maven and Cargo all accept, and that is not the SDK's. */
function nameOf(folder: string): string {
  const name = basename(folder)
    .toLowerCase()
    .replace(/[^a-z0-9]+/g, '-')
    .replace(/^[^a-z]+|-$/g, '');
  return name === '' || /^millrace(-(parent|contract|client|testing))?$/.test(name) ? 'my-service' : name;
}

/** The files of a template by their path in the project. Their names there hide them from npm and from our own tools. */
function rendered(template: string, values: Readonly<Record<string, string>>): [path: string, text: string][] {
  const folder = join(BROKER, 'dist', 'templates', template);
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.tmpl'))
    .map((path) => [
      path.slice(0, -'.tmpl'.length).replace(/^gitignore$/, '.gitignore'),
      readFileSync(join(folder, path), 'utf8').replace(/\{\{(\w+)\}\}/g, (all, key: string) => values[key] ?? all),
    ]);
}

function packageFolder(name: string): string {
  if (name === 'broker') return BROKER;
  try {
    return dirname(createRequire(join(BROKER, 'package.json')).resolve(`@millrace/${name}/package.json`));
  } catch (error) {
    const cure = `Install millrace-${name}-${brokerVersion}.tgz from the same folder of packed packages`;
    throw new Error(`Expected @millrace/${name} beside @millrace/broker, to copy it into the project, but it is missing. ${cure}`, {
      cause: error,
    });
  }
}

async function pack(folders: readonly string[], destination: string): Promise<void> {
  const { npm_execpath: npmPath = '' } = process.env;
  // On Windows, `npm` is a batch file, which needs a shell.
  const besideNode = join(dirname(process.execPath), 'node_modules', 'npm', 'bin', 'npm-cli.js');
  const script = [npmPath, besideNode].find((path) => path.endsWith('npm-cli.js') && existsSync(path));
  const args = ['pack', ...folders, '--ignore-scripts', '--loglevel=error', '--pack-destination', destination];
  const options = { cwd: destination, timeout: PACK_TIMEOUT_MS };
  try {
    await promisify(execFile)(script ? process.execPath : 'npm', script ? [script, ...args] : args, options);
  } catch (error) {
    throw new Error(`Expected npm to pack the SDK for the project, but it failed. Is npm on the PATH?\n${(error as Error).message}`, {
      cause: error,
    });
  }
}

/** Until `npm install` replaces it, this makes `npx millrace` run this installation and not ask the registry for that name. */
function linkCommand(project: string): void {
  const command = join(project, 'node_modules', '.bin', 'millrace');
  if (existsSync(command)) return;
  write(command, `#!/usr/bin/env node\nimport(${JSON.stringify(pathToFileURL(join(BROKER, 'bin', 'millrace.js')).href)});\n`);
  chmodSync(command, 0o755);
}

function write(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
}
