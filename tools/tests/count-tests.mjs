/**
 * A vitest reporter that writes the number of passed and failed tests to .cache, where
 * tools/tests/main.mjs reads it. It also prints the files that took the most CPU time, and those that a time limit has cut off.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { inWords } from '../support/run.mjs';

const DEAREST_FILES = 10;

/** Reporter class that vitest creates. */
export default class CountTests {
  /** The files that have begun and not ended, with the times of their starts in milliseconds. */
  #running = new Map();
  #filesLeft = 0;

  onTestRunStart(specifications) {
    this.#filesLeft = specifications.length;
    // Tells a file that hangs from a tier that is slow, in the form that `.ci/run` repeats at its end.
    process.once('SIGTERM', () => {
      console.log(` FAIL  stopped with ${this.#filesLeft} of ${specifications.length} files not done`);
      for (const [file, sinceMs] of this.#running) console.log(`  ${file} has run for ${inWords(Date.now() - sinceMs)}`);
    });
  }

  onTestModuleQueued({ relativeModuleId }) {
    this.#running.set(relativeModuleId, Date.now());
  }

  onTestModuleEnd({ relativeModuleId }) {
    this.#running.delete(relativeModuleId);
    this.#filesLeft--;
  }

  onTestRunEnd(testModules, unhandledErrors) {
    const counts = { passed: 0, failed: 0, skipped: 0 };
    for (const testModule of testModules) {
      const before = counts.failed;
      for (const test of testModule.children.allTests()) {
        const { state } = test.result();
        if (state === 'passed') counts.passed++;
        else if (state === 'failed') counts.failed++;
        else counts.skipped++;
      }
      // A file that could not be loaded, or whose hook failed, has no failed test to show for it.
      if (testModule.state() === 'failed' && counts.failed === before) counts.failed++;
    }
    counts.failed += unhandledErrors.length;
    // In the form of a failed test, which `.ci/run` repeats at its end.
    for (const { VITEST_TEST_PATH = '', VITEST_TEST_NAME = '', stack, message, cause } of unhandledErrors)
      console.log(` FAIL  unhandled error ${VITEST_TEST_PATH} > ${VITEST_TEST_NAME} ${cause?.message ?? ''}\n${stack ?? message}`);
    printDearest(testModules);
    mkdirSync('.cache', { recursive: true });
    writeFileSync('.cache/test-counts.json', JSON.stringify(counts));
  }
}

/** The figures are those of test/support/file-cpu.ts. `.ci/run` repeats such lines at its end. */
function printDearest(testModules) {
  const measured = testModules.filter((one) => one.meta().cpuMicros !== undefined);
  for (const one of measured.sort((a, b) => b.meta().cpuMicros - a.meta().cpuMicros).slice(0, DEAREST_FILES))
    console.log(`${(one.meta().cpuMicros / 1e6).toFixed(1).padStart(6)} CPU s  ${one.relativeModuleId}`);
}
