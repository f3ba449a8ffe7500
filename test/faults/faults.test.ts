/** Some faults of real clusters, once each. `npm test -- faults` causes all of them. */
import { expect, it } from 'vitest';
import { runRow } from './row.ts';
import { allRows } from './rows.ts';

/** Brokers that are killed, damaged data, a lost disk, cut connections, a gateway without data. */
const SAMPLE = new Set([5, 10, 15, 20, 28]);
const MESSAGES = 300;
const MINUTES_MAX = 5;

it.each(allRows.filter(({ number }) => SAMPLE.has(number)))(
  '$fault: nothing is lost or doubled',
  { timeout: MINUTES_MAX * 60_000 },
  async (row) => {
    const load = typeof row.load === 'object' ? { load: { ...row.load, instances: MESSAGES } } : {};
    const { acknowledged, lost, doubled } = await runRow({ ...row, ...load }, 1);
    expect({ lost, doubled }).toEqual({ lost: [], doubled: [] });
    expect(acknowledged).toBeGreaterThan(0);
  },
);
