/** What became of the tests of a release, and whether that keeps the promise to its programs. */

export interface TestResult {
  /** Its file or class, then its own name. */
  readonly name: string;
  /** `private` and `slow` tests are left out by the runner, and `skipped` ones by themselves. */
  readonly state: 'passed' | 'failed' | 'private' | 'slow' | 'skipped';
  /** The failure, or the private name. */
  readonly detail?: string | undefined;
}

/** Runs the tests of one language in a folder from `checkOut`. `isQuick` leaves out the slow ones. */
export type Runner = (tree: string, isQuick: boolean) => Promise<readonly TestResult[]>;

/** Tests that may fail. */
export interface Exemption {
  /** The first digits of the last release whose tests are meant. */
  readonly until: string;
  readonly reason: string;
  /** Whole names. */
  readonly tests: readonly string[];
}

/** For one test program, with its compiler. */
export const RUN_MS_MAX = 30 * 60_000;
const DETAIL_LINES_MAX = 12;

/** A run is sound if tests have passed, and only exempted ones have failed. */
export function judge(results: readonly TestResult[], exemptions: readonly Exemption[]): { isSound: boolean; report: string } {
  const reasons = new Map(exemptions.flatMap(({ tests, reason }) => tests.map((name) => [name, reason] as const)));
  const inState = (wanted: TestResult['state']) => results.filter(({ state }) => state === wanted);
  const exempted = inState('failed').filter(({ name }) => reasons.has(name));
  const failed = inState('failed').filter(({ name }) => !reasons.has(name));
  const passed = inState('passed').length;
  const leftOut = (['private', 'slow', 'skipped'] as const).map((state) => `${inState(state).length} ${state}`);
  const problems = [
    ...failed.map(({ name, detail = '' }) => [`FAILED ${name}`, ...detail.split('\n').slice(0, DETAIL_LINES_MAX)].join('\n    ')),
    ...(passed === 0 ? ['FAILED: no test has passed'] : []),
  ];
  const ran = passed + failed.length + exempted.length;
  const counts = `${ran} ran (${passed} passed, ${failed.length} failed, ${exempted.length} exempted), ${results.length - ran} left out (${leftOut.join(', ')})`;
  const lines = [counts, ...exempted.map(({ name }) => `exempted ${name}\n    ${reasons.get(name)}`), ...problems];
  return { isSound: problems.length === 0, report: lines.join('\n  ') };
}

/** Adds a failure if a test program has ended badly and no test accounts for it, as after a crash or an error of the compiler. */
export function withExit(
  results: readonly TestResult[],
  name: string,
  { code, output }: { code: number; output: string },
): readonly TestResult[] {
  // Test programs report failed tests with 1, Cargo with 101.
  const isExplained = code === 0 || ([1, 101].includes(code) && results.some(({ state }) => state === 'failed'));
  if (isExplained) return results;
  const detail = output.trimEnd().split('\n').slice(-DETAIL_LINES_MAX).join('\n');
  return [...results, { name: `${name} ended with ${code}`, state: 'failed', detail }];
}
