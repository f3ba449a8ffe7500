/**
 * Conformance scenarios for worker SDKs: results and errors that cannot be sent to the broker. Finished work must not be repeated, no value
 * may change, and the worker must go on.
 */
import type { Harness } from './harness.ts';
import { add, amongOthers, callFor, DONE, outcomesOf, WORK_MAX_MS } from './isolation-scenarios.ts';
import { failedChecks, INSTRUCTIONS, type Judgement, type Scenario } from './scenario.ts';

/** A program completes a job in this way if it does not know the instruction. */
const isUnknown = (harness: Harness, key: string): boolean => DONE.test(String(callFor(harness, 'CompleteJob', key)?.['variables']));
const UNKNOWN: Judgement = { faults: [], figures: 'does not know the instruction', notApplicable: true };

function refusedResult(name: string, what: string, instruction: string): Scenario {
  return {
    name,
    shows: `fails a job for good whose result ${what}, and goes on`,
    script: { push: false },
    async judge(harness) {
      const { keys, faults } = await amongOthers(harness, [instruction]);
      const [key = ''] = keys;
      if (isUnknown(harness, key)) return UNKNOWN;
      const failure = callFor(harness, 'FailJob', key);
      const own = failedChecks(
        [!callFor(harness, 'CompleteJob', key), 'Expected no completion with an altered result, but there was one'],
        [Number(failure?.['retries']) <= 0, `Expected a failure without retries, but ${String(failure?.['retries'])} were left`],
      );
      return { faults: [...faults, ...own], figures: outcomesOf(harness, keys) };
    },
  };
}

const badBackoff: Scenario = {
  name: 'error-bad-backoff',
  shows: 'fails or parks a job whose error asks for an impossible backoff, also in a step, and goes on',
  needsJobStream: true,
  script: { steps: {} },
  async judge(harness) {
    const { keys, faults } = await amongOthers(harness, [INSTRUCTIONS.badBackoff(false)]);
    const [key = ''] = keys;
    if (isUnknown(harness, key)) return UNKNOWN;
    const { gateway } = harness;
    if (!gateway.journalOf) return { faults, figures: 'no journal to read', notApplicable: faults.length === 0 };
    const inStep = add(harness, INSTRUCTIONS.badBackoff(true));
    const hasEntry = () => (gateway.journalOf?.(BigInt(inStep)).settled.length ?? 0) > 0;
    const isNoted = await harness.waitUntil(() => hasEntry() || callFor(harness, 'FailJob', inStep) !== undefined, WORK_MAX_MS);
    // A worker uses the backoff only after it has written the step's journal entry, so check that it still takes jobs afterwards.
    const later = await amongOthers(harness, []);
    const own = failedChecks(
      [Number(callFor(harness, 'FailJob', key)?.['retries']) === 2, 'Expected the error outside of a step to use one retry'],
      [isNoted, 'Expected the error in a step to be recorded or reported, but it was not'],
    );
    return { faults: [...faults, ...own, ...later.faults], figures: later.faults.length === 0 ? 'goes on' : 'stands still' };
  },
};

export const resultScenarios: readonly Scenario[] = [
  refusedResult('result-not-finite', 'contains NaN', INSTRUCTIONS.notFinite),
  refusedResult('result-too-large', 'has 5 MB', INSTRUCTIONS.large(5_000_000)),
  refusedResult('result-unwritable', 'cannot be serialized', INSTRUCTIONS.unwritable),
  badBackoff,
];
