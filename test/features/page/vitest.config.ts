/** The tests of the web page need a browser, so `npm test` leaves them out. */
import { defineConfig } from 'vitest/config';
import shared, { sharedProcess } from '../../../vitest.config.ts';

export default defineConfig({
  ...shared,
  root: new URL('../../..', import.meta.url).pathname,
  test: {
    include: ['test/features/page/*.browser.ts'],
    testTimeout: 120_000,
    hookTimeout: 60_000,
    expect: { ...shared.test?.expect },
    maxWorkers: 2,
    ...sharedProcess,
  },
});
