/** `millrace init --upgrade`: gives a project that has copies of our packages those of this installation. */
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { brokerVersion } from '../../shell/platform/version.ts';
import { UsageError } from '../exit.ts';
import { languages } from './languages.ts';
import { copyPackages, IS_PUBLISHED } from './packed-packages.ts';

const ARCHIVE = /^millrace-([a-z-]+)-\d.*\.tgz$/;
/** Where the files of a project name the version of a copy. */
const VERSIONS = {
  'package.json': /(?<=sdk\/millrace-[a-z-]+-)\d[^"]*(?=\.tgz")/g,
  'go.mod': /(?<=millrace\.dev\/clients\/go v)\S+/g,
  'service/pom.xml': /(?<=<artifactId>millrace-(?:contract|client|testing)<\/artifactId>\s*<version>)[^<]+/g,
};

/** Rejects with UsageError, before it changes anything, if the project or this installation has no copies. */
export async function upgradeProject(dir: string): Promise<void> {
  const sdk = join(dir, 'sdk');
  const entries = existsSync(sdk) ? readdirSync(sdk) : [];
  const archives = entries.filter((name) => ARCHIVE.test(name));
  if (archives.length === 0)
    throw new UsageError(`Expected copies of Millrace's packages in ${sdk}, but there are none. Upgrade with your package manager`);
  if (IS_PUBLISHED)
    throw new UsageError('Expected packages to copy, but this installation is from a registry. Run the command from a clone or a git URL');
  const language = languages.find((name) => entries.includes(name)) ?? 'typescript';
  await copyPackages(sdk, [...new Set(archives.map((name) => name.replace(ARCHIVE, '$1')))], language);
  for (const [name, version] of Object.entries(VERSIONS)) {
    const path = join(dir, name);
    if (existsSync(path)) writeFileSync(path, readFileSync(path, 'utf8').replace(version, brokerVersion));
  }
  for (const name of archives) if (!name.endsWith(`-${brokerVersion}.tgz`)) rmSync(join(sdk, name));
  process.stdout.write(`Upgraded ${sdk} to ${brokerVersion}. Now install and test the project, as its README.md says.\n`);
}
