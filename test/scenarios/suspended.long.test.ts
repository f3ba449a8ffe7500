/**
 * A suspension changes when things happen, not what happens. Scenarios and random models run a second time, with
 * every process suspended while a command arrives, and resumed after it. One scenario in five runs; `ALL=1` runs all,
 * and `SEEDS=N` so many random models.
 */
import { expect, test } from 'vitest';
import { deferredCommandCommands } from '../../broker/src/core/engine/commands/deferred-command.ts';
import { Engine } from '../../broker/src/core/engine/engine.ts';
import type { Processing } from '../../broker/src/core/engine/processing/processing.ts';
import type { Step } from '../../broker/src/core/engine/processing/step.ts';
import type { AnyCommand, AnyRecord } from '../../broker/src/core/protocol/record.ts';
import { valueTypes } from '../../broker/src/core/protocol/value-types.ts';
import type { Trace } from '../conformance/runner/trace.ts';
import { drawAndPlay, playOnOurs } from '../simulation/fuzz/shared-play.ts';
import { withMember } from '../simulation/planted-member.ts';
import { allScenarioFiles } from './expectation.ts';
import { play } from './play.ts';

const SEEDS = Number(process.env['SEEDS'] ?? 8);
const EVERY = process.env['ALL'] === undefined ? 5 : 1;

/** Commands whose answer differs by design while an instance is suspended, and those that change the processes. */
const NOT_SUSPENDED = /^(JOB_BATCH|USER_TASK|AD_HOC_SUB_PROCESS_INSTRUCTION|PROCESS_INSTANCE_MIGRATION|DEPLOYMENT|RESOURCE_DELETION)$/;
const OF_SUSPENSIONS = /^\["(SUSPENSION|HELD_COMMAND|PARTITION)"/;

const { process: processCommand } = Engine.prototype;
let heldCount = 0;

/** Does in one step what operators and the leader do in several. */
function processSuspended(this: Engine, record: AnyRecord): Step {
  const steps: Step[] = [];
  const run = (command: AnyCommand): void => void steps.push(processCommand.call(this, { ...record, requestId: 0, ...command }));
  const { definitions, suspensions } = this.state;
  const processes = NOT_SUSPENDED.test(record.valueType) ? [] : [...definitions.table.entries()].sort(([a], [b]) => a - b);
  const change = (intent: 'SUSPEND' | 'RESUME'): void => {
    for (const name of new Set(processes.map(([, { value }]) => value.bpmnProcessId)))
      run({ valueType: 'SUSPENSION', intent, key: -1, value: valueTypes.SUSPENSION.codec.complete({ kind: 'PROCESS', name }) });
  };
  change('SUSPEND');
  steps.push(processCommand.call(this, record));
  heldCount += suspensions.deferred.size;
  change('RESUME');
  for (let [key] = suspensions.releasable(1); key !== undefined; [key] = suspensions.releasable(1))
    run({ valueType: 'HELD_COMMAND', intent: 'RELEASE', key, value: valueTypes.HELD_COMMAND.codec.initial });
  const all = <K extends 'records' | 'followUps' | 'answers' | 'effects'>(part: K) => steps.flatMap((step) => [...step[part]]) as Step[K];
  return { records: all('records'), followUps: all('followUps'), answers: all('answers'), effects: all('effects'), missing: undefined };
}

function whileSuspended<T>(run: () => Promise<T>): Promise<T> {
  return withMember([Engine.prototype, 'process', { value: processSuspended, configurable: true }], run);
}

/** What each step came to. Tokens that move at the same time may take turns in another order. */
function resultsOf({ steps }: Trace): readonly string[] {
  return steps.map(({ step, status, events }) => {
    const compared = events.map((event) => JSON.stringify(event).replace(/\d{16}/g, 'KEY')).filter((text) => !OF_SUSPENSIONS.test(text));
    return [step, status, ...compared.sort()].join('\n');
  });
}

const scenarios = (await allScenarioFiles()).flatMap((file) => file.scenarios).filter((_, index) => index % EVERY === 0);

test.each(scenarios)('$group/$name', async (scenario) => {
  const plain = await play(scenario);
  const suspended = await whileSuspended(() => play(scenario));
  expect(suspended.faults).toEqual([]);
  expect(resultsOf(suspended.trace)).toEqual(resultsOf(plain.trace));
});

test.each(Array.from({ length: SEEDS }, (_, index) => index + 1))('random model %i', async (seed) => {
  const plain = await drawAndPlay(seed, { elements: 15, commands: 20 });
  const suspended = await whileSuspended(() => playOnOurs(plain));
  expect(suspended.faults).toEqual([]);
  expect(resultsOf(suspended.trace)).toEqual(resultsOf(plain.trace));
});

test('commands are held in these runs, and a release that forgets them is found', async () => {
  const plain = await drawAndPlay(1, { elements: 15, commands: 20 });
  // Later lines name jobs that are never created.
  const beginning = { ...plain, lines: plain.lines.slice(0, 3) };
  const forget = (p: Processing, { key }: AnyRecord): void => void p.emit('HELD_COMMAND', 'RELEASED', key, {});
  heldCount = 0;
  const broken = await withMember([deferredCommandCommands, 'RELEASE', { value: forget, configurable: true }], () =>
    whileSuspended(() => playOnOurs(beginning)),
  );
  expect(heldCount).toBeGreaterThan(0);
  expect(resultsOf(broken.trace)).not.toEqual(resultsOf(plain.trace).slice(0, 3));
});
