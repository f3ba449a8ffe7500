/**
 * `millrace init`: writes a project from a template. From a registry installation, the project depends on our packages by name.
 * From any other, it gets its own copy of them in `sdk/`.
 */
import { chmodSync, existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { brokerVersion } from '../../shell/platform/version.ts';
import { UsageError } from '../exit.ts';
import type { Language } from './languages.ts';
import { addOnPackages, BROKER, copyPackages, IS_PUBLISHED } from './packed-packages.ts';

/** A project in another language needs npm's packages only for the broker of its tests. */
const FOR_BROKER = ['proto', 'client', 'broker'];
/** What a TypeScript service needs in production. */
const FOR_WORKER = ['proto', 'client', 'bpmn', 'worker'];

/** Writes the project, or nothing. Rejects with UsageError if it would overwrite a file. */
export async function initProject(dir: string, language: Language): Promise<void> {
  const target = resolve(dir);
  if (statSync(target, { throwIfNoEntry: false })?.isDirectory() === false)
    throw new UsageError(`Expected a folder for the project, but ${dir} is a file. Choose another name`);
  const isTypeScript = language === 'typescript';
  const sourceOf = (name: string): string => (IS_PUBLISHED ? brokerVersion : `file:sdk/millrace-${name}-${brokerVersion}.tgz`);
  const listed = (names: readonly string[]): string => names.map((name) => `"@millrace/${name}": "${sourceOf(name)}"`).join(',\n    ');
  const values = {
    name: nameOf(target),
    version: brokerVersion,
    packages: listed(isTypeScript ? FOR_WORKER : FOR_BROKER),
    broker: listed(['broker']),
  };
  const files = new Map([...(isTypeScript ? [] : rendered('shared', values)), ...rendered(language, values)]);
  const taken = [...files.keys(), ...(IS_PUBLISHED ? [] : ['sdk'])].filter((path) => existsSync(join(target, path)));
  if (taken.length > 0)
    throw new UsageError(`Expected to write a new project, but ${dir} already has ${taken.join(', ')}. Choose another folder`);

  if (!IS_PUBLISHED) {
    const packages = isTypeScript ? [...new Set([...FOR_WORKER, ...FOR_BROKER, ...addOnPackages()])] : FOR_BROKER;
    await copyPackages(join(target, 'sdk'), packages, language);
  }
  for (const [path, text] of files) write(join(target, path), text);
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

/**
 * The files of a template, by their path in the project. Templates end in `.tmpl`, so that npm and our own tools ignore them. Lines that
 * begin with `{{named}}` are kept only in a registry installation, and those with `{{copied}}` only in any other.
 */
function rendered(template: string, values: Readonly<Record<string, string>>): [path: string, text: string][] {
  const folder = join(BROKER, 'dist', 'templates', template);
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.tmpl'))
    .map((path) => [
      path.slice(0, -'.tmpl'.length).replace(/^(git|docker)ignore$/, '.$&'),
      readFileSync(join(folder, path), 'utf8')
        .replace(/^\{\{(copied|named)\}\}(.*\r?\n)/gm, (_, way: string, line: string) => ((way === 'named') === IS_PUBLISHED ? line : ''))
        .replace(/\{\{(\w+)\}\}/g, (all, key: string) => values[key] ?? all),
    ]);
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
