/** Packs the packages of this installation for a new project. `tar` does it, because `npm pack` is slow with many files. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, createWriteStream, existsSync, mkdtempSync, readdirSync, realpathSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { fileURLToPath } from 'node:url';
import { createGzip } from 'node:zlib';
import { brokerVersion } from '../../shell/platform/version.ts';
import type { Language } from './languages.ts';

/** The folder of the package @millrace/broker. */
export const BROKER = fileURLToPath(new URL('../../../', import.meta.url));
/** In a clone of the repository, the build puts the packages as they are shipped into this folder. */
const OF_CLONE = join(BROKER, '..', 'dist', 'suite', 'node_modules', '@millrace');
const SDKS = join(BROKER, 'dist', 'sdks');
/** The package of a release has no copies of the SDKs, because they are published together with it. */
export const IS_PUBLISHED = !existsSync(SDKS);
const PACK_TIMEOUT_MS = 5 * 60_000;

/** The names of all our packages that a service may add later. */
export function addOnPackages(): readonly string[] {
  return readdirSync(dirname(packageFolder('client'))).filter((name) => /^[a-z]/.test(name) && name !== 'conformance');
}

/** Writes `millrace-NAME-VERSION.tgz` for each name, and replaces the folder with the SDK of the language. */
export async function copyPackages(destination: string, names: readonly string[], language: Language): Promise<void> {
  // Packing may fail, so it is done in a temporary folder, which leaves the project unchanged.
  const packed = mkdtempSync(join(tmpdir(), 'millrace-init-'));
  try {
    for (const name of names) await pack(packageFolder(name), join(packed, `millrace-${name}-${brokerVersion}.tgz`));
    for (const name of readdirSync(packed)) cpSync(join(packed, name), join(destination, name));
  } finally {
    rmSync(packed, { recursive: true, force: true });
  }
  if (language === 'typescript') return;
  rmSync(join(destination, language), { recursive: true, force: true });
  cpSync(join(SDKS, language), join(destination, language), { recursive: true });
}

function packageFolder(name: string): string {
  if (existsSync(OF_CLONE)) return join(OF_CLONE, name);
  if (name === 'broker') return BROKER;
  const places = createRequire(join(BROKER, 'package.json')).resolve.paths(`@millrace/${name}`) ?? [];
  const found = places.map((place) => join(place, '@millrace', name)).find((folder) => existsSync(folder));
  if (found !== undefined) return found;
  const remedy = `Install millrace-${name}-${brokerVersion}.tgz from the same folder of packed packages`;
  throw new Error(`Expected @millrace/${name} beside @millrace/broker, to copy it into the project, but it is missing. ${remedy}`);
}

async function pack(folder: string, file: string): Promise<void> {
  const real = realpathSync(folder);
  // npm drops the first part of each path, whatever it is.
  const paths = readdirSync(real).flatMap((name) => (name === 'node_modules' ? [] : `${basename(real)}/${name}`));
  // On macOS, tar would add a file with the attributes of each file.
  const env = { ...process.env, COPYFILE_DISABLE: '1' };
  const tar = spawn('tar', ['-cf', '-', ...paths], {
    cwd: dirname(real),
    env,
    stdio: ['ignore', 'pipe', 'inherit'],
    timeout: PACK_TIMEOUT_MS,
  });
  try {
    const [[code, signal]] = await Promise.all([once(tar, 'close'), pipeline(tar.stdout, createGzip(), createWriteStream(file))]);
    if (signal !== null) throw new Error(`it was stopped by ${signal}, or took more than ${PACK_TIMEOUT_MS / 60_000} minutes`);
    if (code !== 0) throw new Error(`it ended with exit code ${code}`);
  } catch (error) {
    tar.kill();
    const cause = (error as NodeJS.ErrnoException).code === 'ENOENT' ? 'it is not on the PATH. Install it' : (error as Error).message;
    throw new Error(`Expected tar to pack ${real} for the project, but ${cause}`, { cause: error });
  }
}
