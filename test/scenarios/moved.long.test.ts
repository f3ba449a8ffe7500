/**
 * A move changes keys, and nothing else. Each scenario runs on two partitions, once as it is and once with moves after every
 * step. Statuses, answers and events must be the same. Every second one pages out all instances between any two steps.
 * One scenario in three runs; `ALL=1` runs all.
 */
import { beforeEach, expect, test, vi } from 'vitest';
import { CompensationSubscriptions } from '../../broker/src/core/engine/state/triggers.ts';
import type { TraceEvent } from '../conformance/runner/normalise.ts';
import type { Scenario } from '../conformance/runner/scenario.ts';
import type { Trace } from '../conformance/runner/trace.ts';
import { withMember } from '../simulation/planted-member.ts';
import { openMovingBroker, TWO_PARTITIONS } from './driver/moving-broker.ts';
import { allScenarioFiles } from './expectation.ts';
import { play, playOn } from './play.ts';

const EVERY = process.env['ALL'] === undefined ? 3 : 1;
/** On two partitions, an id has its instance where it belongs. `core/engine/fleet/move/` tests moves with ids. */
const EXPECTED = ['MOVED', 'HOLDS_ID', 'AWAITED'];

const scenarios = (await allScenarioFiles()).flatMap((file) => file.scenarios);

function resultsOf({ steps }: Trace): readonly string[] {
  return steps.flatMap(({ step, status, answer, events }) =>
    [step, status, answer, ...events.map(comparable)].map((part) => JSON.stringify(part ?? '').replace(/\d{16}/g, 'KEY')),
  );
}

/** The trigger of a start event has the counter of its definition as the scope. On partition 2, that names anything. */
function comparable(event: TraceEvent): unknown {
  return event[0] === 'PROCESS_EVENT' ? [event[0], event[1], { ...event[3], scopeKey: undefined }] : event;
}

// Correlation keys are made from the time, and decide on which partition a message is.
beforeEach(() => {
  const now = vi.spyOn(Date, 'now').mockReturnValue(1_800_000_000_000);
  return () => now.mockRestore();
});

test.each(scenarios.filter((_, index) => index % EVERY === 0))('$group/$name', async (scenario) => {
  const outcomes: string[] = [];
  const plain = await play(scenario, TWO_PARTITIONS);
  const moved = await playOn(openMovingBroker(outcomes, { pagedOut: scenarios.indexOf(scenario) % 2 === 0 }), scenario);
  expect(moved.faults).toEqual([]);
  expect(outcomes.filter((outcome) => !EXPECTED.includes(outcome))).toEqual([]);
  expect(resultsOf(moved.trace)).toEqual(resultsOf(plain.trace));
});

test('instances move in these runs, and a table that stays behind is found', async () => {
  const whole = scenarios.find(({ name }) => name === 'compensation-migrated') as Scenario;
  // Later steps name the job of the handler, which is never created.
  const scenario = { ...whole, steps: whole.steps.slice(0, whole.steps.findIndex(({ verb }) => verb === 'complete') + 1) };
  const outcomes: string[] = [];
  const { faults } = await withMember([CompensationSubscriptions.prototype, 'ofInstance', { value: () => [], configurable: true }], () =>
    playOn(openMovingBroker(outcomes), scenario),
  );
  expect(outcomes).toContain('MOVED');
  expect(faults.join()).toContain('rows in compensation-subscriptions');
});
