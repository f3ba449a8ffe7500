/** The recipes need an installation, which `npm test -- recipes` makes, so `npm test` leaves them out. */
import { defineConfig } from 'vitest/config';

export default defineConfig({
  root: new URL('../../..', import.meta.url).pathname,
  test: {
    include: ['test/features/recipes/*.recipe.ts'],
    testTimeout: 180_000,
    hookTimeout: 90_000,
    maxWorkers: 1,
    expect: { poll: { timeout: 60_000, interval: 100 } },
    // Node loads the built packages itself, which is faster.
    server: { deps: { external: [/\/dist\//] } },
  },
});
