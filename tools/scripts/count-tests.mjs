/**
 * A vitest reporter that writes the number of passed and failed tests to .cache, where
 * tools/scripts/test.mjs reads it.
 */
import { mkdirSync, writeFileSync } from 'node:fs';

/**
 * Reporter class that vitest creates; the only method it implements is the one called at the very
 * end.
 */
export default class CountTests {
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
    mkdirSync('.cache', { recursive: true });
    writeFileSync('.cache/test-counts.json', JSON.stringify(counts));
  }
}
