/** Tests how the time zone of the machine is found. */
import { afterEach, expect, test, vi } from 'vitest';
import { systemTimeZone } from './clock.ts';

afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
});

test.each(['UTC', 'Etc/UTC'])('the zone %s is known without Intl, which would make each start slower', (zone) => {
  vi.stubEnv('TZ', zone);
  const format = vi.spyOn(Intl, 'DateTimeFormat');
  expect(systemTimeZone()).toBe('UTC');
  expect(format).not.toHaveBeenCalled();
});

test('TZ counts before the zone of the machine', () => {
  vi.stubEnv('TZ', 'Europe/Berlin');
  expect(systemTimeZone()).toBe('Europe/Berlin');
});
