/**
 * `npm run release -- add COMMIT [--built FOLDER]` builds a commit, lets it write a data folder, accepts what it stores
 * and sends, and lists it as the last release. See README.md.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { createClient } from '@millrace/client';
import { buildCommit, commitId, programIn } from '../../tools/build/built-commit.mjs';
import { startBrokerProcess } from '../support/broker-process.ts';
import { recordCluster } from './cluster/record.ts';
import { packFixture, type Waiting } from './fixture.ts';
import { recordJobs } from './jobs/record.ts';
import { declarationsIn, schemaOf, schemaProblems } from './record-schema.ts';
import {
  clusterFixtureFile,
  fixtureFile,
  hasJobs,
  hasRuns,
  jobsFixtureFile,
  RELEASES_FILE,
  releases,
  runsFixtureFile,
  SCHEMA_FILE,
} from './releases.ts';
import { recordRuns } from './runs/record.ts';
import { FLAGS } from './stories.ts';
import { beginStories, deployModels } from './story-runs.ts';

const { values: flags, positionals } = parseArgs({ options: { built: { type: 'string' } }, allowPositionals: true });
const commit = commitId(positionals[0] ?? '') ?? refuse('Expected a commit of this repository: npm run release -- add COMMIT');
if (releases.some((listed) => listed.commit === commit)) refuse(`${commit} is listed already`);
const folder = flags.built === undefined ? await buildCommit(commit) : resolve(flags.built);
const declarations = await declarationsIn(folder, 'dist');
const release = { commit, level: declarations.level };
const lastLevel = releases.at(-1)?.level ?? 0;
if (release.level < lastLevel) refuse(`Expected a release of level ${lastLevel} or higher, but ${commit} has ${release.level}`);
const problems = release.level === 0 ? [] : schemaProblems(JSON.parse(readFileSync(SCHEMA_FILE, 'utf8')), lastLevel, declarations);
if (problems.length > 0) refuse(problems.join('\n'));

await recordFixture(programIn(folder));
if (hasJobs(release)) await recordJobs(folder, jobsFixtureFile(release));
if (hasRuns(release)) await recordRuns(folder, runsFixtureFile(release));
await recordCluster(folder, clusterFixtureFile(release));
writeFileSync(SCHEMA_FILE, `${JSON.stringify(schemaOf(declarations), undefined, 2)}\n`);
const lines = [...releases, release].map((one) => `  { "commit": "${one.commit}", "level": ${one.level} }`);
writeFileSync(RELEASES_FILE, `[\n${lines.join(',\n')}\n]\n`);
console.log(`${commit} is the last release, at level ${release.level}. Run 'npm test -- test/releases', and commit that folder.`);

function refuse(problem: string): never {
  console.error(problem);
  process.exit(2);
}

/** The first run stops in order, so its instances are in the store. The second one is killed, so they are only in the log. */
async function recordFixture(program: string): Promise<void> {
  const dataDir = mkdtempSync(join(tmpdir(), 'millrace-release-'));
  const waiting: Waiting[] = [];
  const finished: string[] = [];
  for (const end of ['stop', 'kill'] as const) {
    const broker = await startBrokerProcess(dataDir, FLAGS, [], program);
    const client = createClient({ address: broker.gateway, env: {} });
    if (end === 'stop') await deployModels(client);
    const { processInstanceKey } = await client.createInstance({ processId: 'pass-through', awaitResult: true });
    if (broker.rest !== undefined) finished.push(processInstanceKey);
    waiting.push(...(await beginStories(client, end)));
    await client.close();
    await broker[end]();
  }
  packFixture(dataDir, { waiting, finished }, fixtureFile(release));
  rmSync(dataDir, { recursive: true });
}
