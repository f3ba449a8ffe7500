/** The two halves of the life of runs with old journals: a release lets them fall asleep, and some build brings them to their end. */
import { ok } from 'node:assert';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { RunSummary } from '@millrace/client';
import type { Sdk } from '../../../releases/jobs/application.ts';
import { isFinal, isStopped, type Standing, standingOf } from '../steps/planned-run.ts';
import type { Stage } from '../steps/stage.ts';
import type { WorkerProcess } from '../steps/worker-process.ts';
import { type Begun, OldRun } from './old-run.ts';
import { drawProgram, MODES, SECRET, WAKE_MESSAGE } from './program.ts';

/** How a run has ended, or stopped for good. */
export interface End {
  readonly standing: Standing;
  readonly result: unknown;
  readonly effects: readonly string[];
  readonly error: string;
  /** It went on only with the SDK's `all` and `race`, as its error had asked. */
  readonly wasEdited: boolean;
}

const KEYS_FOLDER = 'keys';
const SWEEP_GAP_MS = 500;
const SILENCE_MS_MAX = 120_000;
/** More than all failures of a handler. */
const ATTEMPTS = 100;
/** Without the strict checks, a failure that a clean-up follows needs a manual retry. */
const RETRIES_MAX = 12;
/** How Go, Java and Python refuse operations in a handler's own goroutines, threads and tasks. */
const ASKS_FOR_EDIT = [
  'use worker.All or worker.Race in place of the goroutine',
  'in a branch of job.all or job.race. A replay cannot order other threads',
  "Use job.all or job.race in place of asyncio's gather",
];

/** `sdk` and `command`, the worker's, are those of the release, as is the stage's broker. */
export async function fallAsleep(stage: Stage, sdk: Sdk, command: string, seeds: readonly number[]): Promise<Begun[]> {
  const runs = seeds.map((seed) => new OldRun(stage, { id: `seed-${seed}`, program: drawProgram(seed), effects: [] }));
  mkdirSync(join(stage.folder, KEYS_FOLDER));
  const keys = sdk.codec.folderKeys(join(stage.folder, KEYS_FOLDER));
  const codec = sdk.codec.createCodec({ encrypt: { keys, variables: ['secret'], subject: 'customer', texts: true } });
  const client = sdk.client.createClient({ address: stage.address, env: {}, codec, deadline: '2m' });
  const start = (run: OldRun) => {
    run.deploy('before');
    const input = { do: 'plan', planFile: run.planFile, ...(run.program.mode === 'sealed' && { customer: '17', secret: SECRET }) };
    const options = { id: run.id, tags: [run.id], attempts: ATTEMPTS, backoff: { from: 10, to: 10 } };
    const isFatal = run.program.plan.at(-1)?.isFatal === true;
    return client.enqueue(run.ref.job, input, { ...options, ...(isFatal && { onExhausted: 'fail' }) });
  };
  for (const run of runs) await start(run);
  await client.close();
  await sweep(stage, startWorkers(stage, command), runs, async (run, now, hadPaused) => {
    if (now.hasIncident) await stage.client.runs.retry(run.ref);
    else ok(!isFinal(now), `Expected ${run.id} to fall asleep, but it is ${now.state}: ${JSON.stringify(run.program)}`);
    return hadPaused && now.state === (run.program.pause === 'kill' ? 'running' : 'sleeping');
  });
  await stage.killWorkers();
  for (const run of runs) if (run.program.pause === 'kill') await stage.endLease(run.ref);
  return runs.map(({ id, program, effects }) => ({ id, program, effects }));
}

/** Acts as an operator would: retries after an incident, and makes the edit that an error asks for. */
export async function wake(stage: Stage, command: string, begun: readonly Begun[]): Promise<Record<string, End>> {
  const runs = begun.map((one) => new OldRun(stage, one));
  const calls = stage.client.runs;
  for (const run of runs) {
    run.deploy('after');
    if (run.program.pause === 'wake') await calls.send(run.ref, WAKE_MESSAGE, {});
    if (run.program.pause === 'cancel') await calls.cancel(run.ref);
  }
  const ends: Record<string, End> = {};
  const edited = new Set<OldRun>();
  const retries = new Map<OldRun, { count: number; effects: number }>();
  await sweep(stage, startWorkers(stage, command), runs, async (run, listed) => {
    if (!isFinal(listed) && !isStopped(listed)) return false;
    const now = await calls.get(run.ref);
    ok(now, `Expected the run ${run.id}, but the broker does not have it`);
    const [standing, error] = [standingOf(now), now.error ?? ''];
    if (!isStopped(now) && !isFinal(now)) return false;
    const asksForEdit = ASKS_FOR_EDIT.some((remedy) => error.includes(remedy));
    const isEditable = isStopped(now) && asksForEdit && /"op":"(all|race)"/.test(JSON.stringify(run.program));
    const isNewlyEdited = isEditable && !edited.has(run);
    if (isNewlyEdited) {
      edited.add(run);
      run.deploy('edited');
    }
    const { count = 0, effects } = retries.get(run) ?? {};
    if (standing === 'incident' && (isNewlyEdited || (count < RETRIES_MAX && effects !== run.effects.length))) {
      retries.set(run, { count: count + 1, effects: run.effects.length });
      await calls.retry(run.ref);
      return false;
    }
    // The broker offers it again by itself.
    if (standing === 'handed back' && isEditable) return false;
    ends[run.id] = { standing, result: now.result ?? null, effects: [...run.effects], error, wasEdited: edited.has(run) };
    return true;
  });
  return ends;
}

/** With a time-out, the old machine keeps no handler in memory, so the load of the computer does not decide which replays there are. */
function startWorkers(stage: Stage, command: string): WorkerProcess[] {
  return MODES.map((mode) => {
    const env = {
      ...(mode === 'strict' && { MILLRACE_CONFORMANCE_STEPS: mode }),
      ...(mode === 'sealed' && { MILLRACE_CONFORMANCE_KEYS: join(stage.folder, KEYS_FOLDER) }),
    };
    const worker = stage.workerOf(command, { type: mode, timeoutMs: 3_600_000, env });
    worker.start();
    return worker;
  });
}

/** Looks at each run again and again, until `isDone` says so. `hadPaused` is from before the listing, so the state is not older. */
async function sweep(
  stage: Stage,
  workers: readonly WorkerProcess[],
  runs: readonly OldRun[],
  isDone: (run: OldRun, now: RunSummary, hadPaused: boolean) => Promise<boolean>,
): Promise<void> {
  const open = new Map(runs.map((run) => [run.id, run]));
  const startMs = Date.now();
  while (open.size > 0) {
    await sleep(SWEEP_GAP_MS + open.size);
    for (const worker of workers) worker.checkAlive();
    const paused = new Set([...open.values()].filter(({ hasPaused }) => hasPaused));
    // A count waits until the history has all confirmed writes.
    await stage.client.runs.count({});
    const listed = (await Promise.all(MODES.map((job) => Array.fromAsync(stage.client.runs.list({ job }))))).flat();
    for (const now of listed) {
      const run = open.get(now.id ?? '');
      if (run && (await isDone(run, now, paused.has(run)))) open.delete(run.id);
    }
    const [late] = open.values();
    if (late === undefined || Date.now() - Math.max(startMs, stage.effects.lastRequestAtMs) < SILENCE_MS_MAX) continue;
    const { state, error } = (await stage.client.runs.get(late.ref)) ?? {};
    throw new Error(
      `Expected ${[...open.keys()].join(', ')} to go on, but the first is ${state}: ${error}\n${JSON.stringify(late.program)}`,
    );
  }
}
