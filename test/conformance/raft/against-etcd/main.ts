/**
 * Drives our core and that of etcd through the same schedules and compares the states after each
 * step: `node test/conformance/raft/against-etcd/main.ts
 * [SCHEDULES] [FIRST_SEED]`. Needs Go 1.27 and its modules.
 */
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { drawSchedule } from './schedule.ts';

/** Schedules in one run of the other side; bounds the memory of both. */
const BATCH = 50;
/** Steps shown before a difference. */
const STORY_STEPS = 12;
const OUTPUT_BYTES_MAX = 1024 * 1024 * 1024;

const schedules = Number(process.argv[2] ?? 500);
const first = Number(process.argv[3] ?? 1);
const folder = fileURLToPath(new URL('.', import.meta.url));

/** Runs seeds on both sides; returns the steps compared, or a difference. */
function compare(seeds: readonly number[]): number | string {
  const steps = seeds.flatMap((seed) => drawSchedule(seed).map((step) => ({ ...step, seed })));
  const input = steps.map(({ line }) => line).join('\n');
  const { status, stdout, stderr } = spawnSync('go', ['run', '.'], { cwd: folder, input, encoding: 'utf8', maxBuffer: OUTPUT_BYTES_MAX });
  if (status !== 0) return `Expected the program in Go to run, but it ended with ${status}: ${stderr}`;
  const states = stdout.split('\n');
  const at = steps.findIndex(({ state }, index) => state !== states[index]);
  const different = steps[at];
  if (!different) return steps.length;
  const before = steps.slice(Math.max(0, at - STORY_STEPS), at).filter(({ seed }) => seed === different.seed);
  const story = before.map(({ line, state }) => `  ${line}\n    ${state}`).join('\n');
  return `seed ${different.seed}, step ${at}: ${different.line}\n${story}\n  ours: ${different.state}\n  etcd: ${states[at]}`;
}

let compared = 0;
for (let seed = first; seed < first + schedules; seed += BATCH) {
  const seeds = Array.from({ length: Math.min(BATCH, first + schedules - seed) }, (_, index) => seed + index);
  const result = compare(seeds);
  if (typeof result === 'string') {
    console.log(result);
    process.exit(1);
  }
  compared += result;
}
console.log(`${schedules} schedules with ${compared} steps: no difference`);
