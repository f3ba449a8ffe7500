/** Runs before each test file that shares its process, and undoes what that file leaves behind. */
import { afterAll, vi } from 'vitest';
import './foreign-sources.ts';

const environment = { ...process.env };

afterAll(() => {
  vi.restoreAllMocks();
  vi.unstubAllGlobals();
  vi.unstubAllEnvs();
  for (const name of Object.keys(process.env)) if (!(name in environment)) delete process.env[name];
  Object.assign(process.env, environment);
});
