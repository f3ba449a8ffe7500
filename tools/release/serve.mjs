/** `npm run release -- serve` offers dist/release on this machine until it is stopped, and prints the settings for each package manager. */
// @ts-check
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { releaseFolder } from './artifacts.mjs';
import { startNpmRegistry, writeCargoIndex } from './local-registries.mjs';

const SERVE_HOURS_MAX = 24;

const folder = mkdtempSync(join(tmpdir(), 'millrace-registries-'));
process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit());
const url = pathToFileURL(releaseFolder).href;
console.log(`Rust, in .cargo/config.toml:
${await writeCargoIndex(join(folder, 'cargo'))}
npm, in .npmrc:
${await startNpmRegistry(folder)}
Python, before the other requirements:
pip install --no-index --no-deps --find-links ${url}/python millrace-sdk

Go:
export GOPROXY="${url}/go,$(go env GOPROXY)" GONOSUMDB=millrace.dev

Java, in pom.xml:
<repositories><repository><id>release</id><url>${url}/java</url></repository></repositories>

Serving for ${SERVE_HOURS_MAX} hours. Stop with Ctrl-C.`);
await setTimeout(SERVE_HOURS_MAX * 3_600_000);
