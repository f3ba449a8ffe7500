/** The program behind `npm run try -- agent`. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative, resolve } from 'node:path';
import { httpJobType } from '@millrace/http-tasks';
import { startBrokerProcess } from '../../support/broker-process.ts';
import { agentJobTypes, diagramsIn, runDiagram } from './diagrams.ts';

/** Longest run of the example with a real model, in milliseconds. */
const EXAMPLE_MS_MAX = 20 * 60_000;

/** Runs the example as a user does, and approves what it asks. */
async function tryModel(url: string, name: string): Promise<boolean> {
  const folder = mkdtempSync(join(tmpdir(), 'millrace-agent-'));
  const broker = await startBrokerProcess(folder, ['--rest-port', '0']);
  try {
    const env = { ...process.env, MILLRACE_ADDRESS: broker.gateway, MODEL_URL: url, MODEL_NAME: name };
    const example = spawn(process.execPath, ['examples/ai-agent/start.mjs', '--approve'], {
      env,
      stdio: 'inherit',
      timeout: EXAMPLE_MS_MAX,
    });
    return (await once(example, 'close'))[0] === 0;
  } finally {
    await broker.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

async function tryDiagrams(folder: string, servesHttp: boolean): Promise<boolean> {
  const paths = diagramsIn(folder, servesHttp ? [httpJobType] : agentJobTypes);
  let passed = 0;
  for (const path of paths) {
    const { problem, notes } = await runDiagram(path, servesHttp);
    if (problem === undefined) passed += 1;
    console.log(`${problem === undefined ? 'ran   ' : 'FAILED'} ${relative(folder, path)}`);
    for (const line of problem === undefined ? notes : [problem, ...notes]) console.log(`       ${line}`);
  }
  console.log(`${passed} of ${paths.length} diagrams with ${servesHttp ? 'HTTP tasks' : 'an agent sub-process'} ran to their end`);
  return passed > 0 && passed === paths.length;
}

const [what, target, name = 'default'] = process.argv.slice(2);
if (target === undefined || (what !== 'model' && what !== 'diagrams' && what !== 'http')) {
  console.error('Expected "model URL [NAME]", "diagrams FOLDER" or "http FOLDER". See test/features/agent/README.md');
  process.exit(2);
}
const isGood =
  what === 'model' ? await tryModel(target, name) : await tryDiagrams(resolve(process.env['INIT_CWD'] ?? '.', target), what === 'http');
process.exitCode = isGood ? 0 : 1;
