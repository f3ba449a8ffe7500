/**
 * Runs a scenario and says what is wrong: results, statuses, differences from the expected trace,
 * internal errors, and rows that remain.
 */
import knownDifferences from '../conformance/known-differences.json' with { type: 'json' };
import { compare } from '../conformance/runner/compare.ts';
import { resultOf } from '../conformance/runner/result.ts';
import type { Scenario } from '../conformance/runner/scenario.ts';
import { readTrace, type Trace } from '../conformance/runner/trace.ts';
import type { LocalBrokerOptions } from './driver/local-broker.ts';
import type { ScenarioFile } from './expectation.ts';
import { play } from './play.ts';

/** The result of checking a scenario. */
export interface Verdict {
  readonly trace: Trace;
  /** What is wrong. Empty if nothing is. */
  readonly complaints: readonly string[];
}

const known: Readonly<Record<string, string>> = knownDifferences;

/**
 * Judges one. The results are those of our broker, also where it differs from the recorded trace on
 * purpose.
 */
export async function judge(file: ScenarioFile, scenario: Scenario, options: LocalBrokerOptions = {}): Promise<Verdict> {
  const { trace, faults } = await play(scenario, options);
  const isKnown = file.isRecorded && known[scenario.name] !== undefined;
  const complaints = [...faults, ...resultComplaints(scenario, trace)];
  if (!isKnown) complaints.push(...statusComplaints(scenario, trace), ...(await difference(file, scenario, trace)));
  return { trace, complaints };
}

async function difference(file: ScenarioFile, scenario: Scenario, trace: Trace): Promise<string[]> {
  const expected = await readTrace(file.expectedUrl(scenario.name));
  if (expected === undefined) return ['there is no expected trace; REWRITE=1 npm test -- scenario FILE writes it'];
  const found = compare(expected, trace, scenario.order);
  return found === undefined ? [] : [found];
}

function resultComplaints(scenario: Scenario, { steps }: Trace): string[] {
  return scenario.steps.flatMap(({ text, line, result }, index) => {
    const step = steps[index];
    const found = step === undefined ? '' : resultOf(step);
    if (found === result) return [];
    return `line ${line} "${text}"\n  expected -> ${result}\n  but got  -> ${found}\n  REWRITE=1 npm test -- scenario FILE writes the new result`;
  });
}

function statusComplaints(scenario: Scenario, { steps }: Trace): string[] {
  return scenario.steps.flatMap(({ text, named }, index) => {
    const [wanted, got] = [named.get('expect') ?? '', steps[index]?.status];
    return wanted === '' || wanted === got ? [] : [`"${text}" came to ${got}: ${steps[index]?.message ?? ''}`];
  });
}
