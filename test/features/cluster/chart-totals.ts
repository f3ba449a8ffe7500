/** Compares the totals of the charts with those of a search. */
import { expect, vi } from 'vitest';

const HOUR_MS = 3_600_000;
const WAIT = { timeout: 30_000, interval: 100 };

const NONE = { startedInstances: 0, completedInstances: 0, canceledInstances: 0, openInstances: 0 };

type Totals = typeof NONE;

interface Asked {
  readonly restAddress?: string | undefined;
}

interface Instance {
  readonly state: string;
  readonly movedFromKey?: string | null;
  readonly movedToKey?: string | null;
}

async function itemsOf<T>({ restAddress }: Asked, path: string, body: object): Promise<readonly T[]> {
  const response = await fetch(`http://${restAddress}${path}`, { method: 'POST', body: JSON.stringify(body) });
  if (!response.ok) throw new Error(await response.text());
  return ((await response.json()) as { readonly items: readonly T[] }).items;
}

async function ofCharts(server: Asked): Promise<Totals> {
  const [from, to] = [-HOUR_MS, HOUR_MS].map((ms) => new Date(Date.now() + ms).toISOString());
  const totals = { ...NONE };
  for (const interval of await itemsOf<Totals>(server, '/millrace/v1/statistics/overTime', { from, to, resolutionMs: HOUR_MS })) {
    for (const name of ['startedInstances', 'completedInstances', 'canceledInstances'] as const) totals[name] += interval[name];
    totals.openInstances = interval.openInstances;
  }
  return totals;
}

/** A search has a moved instance once for each of its places. */
async function ofSearch(server: Asked): Promise<Totals> {
  const totals = { ...NONE };
  for (const { state, movedFromKey, movedToKey } of await itemsOf<Instance>(server, '/v2/process-instances/search', {})) {
    if (!movedFromKey) totals.startedInstances++;
    if (state === 'COMPLETED') totals.completedInstances++;
    else if (state !== 'TERMINATED') totals.openInstances++;
    else if (!movedToKey) totals.canceledInstances++;
  }
  return totals;
}

/** Waits until both have so many started instances, and agree in the rest. The instances must fit on a page, and be younger than an hour. */
export async function expectChartsLikeSearch(server: Asked, startedInstances: number): Promise<void> {
  await vi.waitFor(async () => {
    const found = await ofSearch(server);
    expect(found).toMatchObject({ startedInstances });
    expect(await ofCharts(server)).toEqual(found);
  }, WAIT);
}
