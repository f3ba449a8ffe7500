/** Runs scenarios against a client program. */
import type { RecordedGateway, Script } from '@millrace/worker/testing';
import { type ClientProgram, startHarness } from './harness.ts';
import type { Scenario } from './scenario.ts';

export interface ScenarioResult {
  readonly name: string;
  readonly shows: string;
  readonly verdict: 'pass' | 'fail' | 'not asked';
  readonly figures: string;
  readonly faults: readonly string[];
  /** What the program printed last; empty when it passed. */
  readonly output: string;
  readonly tookMs: number;
}

export interface RunOptions {
  readonly client: ClientProgram;
  /** Scenarios that run at the same time. Default: 1, which gives comparable figures. */
  readonly parallel?: number;
  /**
   * Whether the gateway offers the job stream of Millrace. Default: false, as Zeebe's gateway does.
   */
  readonly jobStream?: boolean;
  /** Starts the gateway of one scenario. Default: `recordedGateway`, which keeps its jobs in memory. */
  readonly startGateway?: (script: Script) => Promise<RecordedGateway>;
  /** Called after each scenario. */
  onResult?(result: ScenarioResult): void;
}

/**
 * Runs scenarios and returns their results in the same order. Does not reject when a client fails.
 *
 * @example
 * const results = await runScenarios(scenarios, { client: { command: 'node my-worker.mjs' } });
 */
export async function runScenarios(scenarios: readonly Scenario[], options: RunOptions): Promise<readonly ScenarioResult[]> {
  const results = new Map<Scenario, ScenarioResult>();
  const queue = [...scenarios];
  const work = async () => {
    for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
      const result = await runScenario(next, options);
      results.set(next, result);
      options.onResult?.(result);
    }
  };
  await Promise.all(Array.from({ length: Math.max(1, options.parallel ?? 1) }, work));
  return scenarios.flatMap((scenario) => results.get(scenario) ?? []);
}

async function runScenario(scenario: Scenario, { client, jobStream = false, startGateway }: RunOptions): Promise<ScenarioResult> {
  const beganMs = performance.now();
  const { name, shows } = scenario;
  if (scenario.needsJobStream && !jobStream)
    return { name, shows, verdict: 'not asked', figures: 'no job stream', faults: [], output: '', tookMs: 0 };
  const script = { ...scenario.script, jobStream };
  const harness = await startHarness(name, client, { script, settings: scenario.settings ?? {}, tokens: scenario.tokens, startGateway });
  const result = (verdict: ScenarioResult['verdict'], figures: string, faults: readonly string[]): ScenarioResult => {
    const output = verdict === 'fail' ? harness.output : '';
    return { name, shows, verdict, figures, faults, output, tookMs: Math.round(performance.now() - beganMs) };
  };
  try {
    const { faults, figures, notApplicable = false } = await scenario.judge(harness);
    return result(notApplicable ? 'not asked' : faults.length === 0 ? 'pass' : 'fail', figures, faults);
  } catch (error) {
    return result('fail', 'did not run', [error instanceof Error ? error.message : String(error)]);
  } finally {
    await harness.close();
  }
}
