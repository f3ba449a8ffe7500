/** The order service of examples/five-languages in each language: how it is built and started. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const top = fileURLToPath(new URL('../../..', import.meta.url));
const example = `${top}examples/five-languages`;

/** A service that can be started. */
export interface Service {
  readonly language: string;
  /** Program and arguments. The names of the steps follow. */
  readonly command: readonly string[];
}

/** Builds a service. Returns undefined when the tool chain is not installed. */
export type Build = () => Service | undefined;

/** Runs a tool to its end. Returns false when it is not installed, and throws when it fails. */
function runs(command: readonly [string, ...string[]], cwd = top): boolean {
  const [program, ...flags] = command;
  const { error, status, stdout, stderr } = spawnSync(program, flags, { cwd, encoding: 'utf8' });
  if (error && 'code' in error && error.code === 'ENOENT') return false;
  if (status !== 0) throw new Error(`Expected '${command.join(' ')}' to succeed, but it ended with ${status}:\n${stdout}${stderr}`);
  return true;
}

function toolsOf(language: string): string {
  const folder = `${top}.cache/clients/${language}`;
  mkdirSync(folder, { recursive: true });
  return folder;
}

export const typescript: Build = () => ({
  language: 'TypeScript',
  command: [process.execPath, `${example}/service.ts`],
});

const python: Build = () => {
  const environment = `${toolsOf('python')}/example`;
  if (!runs(['python3', '-m', 'venv', environment])) return undefined;
  const program = `${environment}/bin/python`;
  runs([program, '-m', 'pip', 'install', '--quiet', '--disable-pip-version-check', `${top}clients/python`]);
  return { language: 'Python', command: [program, `${example}/service.py`] };
};

const go: Build = () => {
  const program = `${toolsOf('go')}/order-service`;
  const isInstalled = runs(['go', 'build', '-o', program, `${example}/service.go`], `${top}clients/go`);
  return isInstalled ? { language: 'Go', command: [program] } : undefined;
};

const java: Build = () => {
  const folder = `${top}clients/java`;
  const flags = [
    '--batch-mode',
    '--quiet',
    '-DskipTests',
    '-Dmdep.outputFile=target/classpath',
    '--projects',
    'client',
    '--also-make',
  ] as const;
  if (!runs(['mvn', ...flags, 'package', 'dependency:build-classpath'], folder)) return undefined;
  const classpath = `${folder}/client/target/classes:${readFileSync(`${folder}/client/target/classpath`, 'utf8')}`;
  return { language: 'Java', command: ['java', '-cp', classpath, `${example}/Service.java`] };
};

const rust: Build = () => {
  const target = `${toolsOf('rust')}/target`;
  const isInstalled = runs(['cargo', 'build', '--quiet', '--manifest-path', `${example}/Cargo.toml`, '--target-dir', target]);
  return isInstalled ? { language: 'Rust', command: [`${target}/debug/order-service`] } : undefined;
};

/** Which language serves which step. */
export const buildOfStep: Readonly<Record<string, Build>> = {
  'reserve-stock': rust,
  'charge-card': java,
  'ship-parcel': go,
  'send-mail': python,
  'release-stock': typescript,
};
