/** The checker of the workload of `sim-clients.ts`: everything that was answered is there, once. */
import type { SeenJob } from '../../faults/durability/promises.ts';
import { CONFIRMED_WORK, LEASE_MS, type SimClients } from './sim-clients.ts';
import type { World } from './world.ts';

/** Repeats a call of a client until it is accepted. */
export function insist(world: World, call: () => Promise<string>): Promise<void> {
  return world.until(async () => (await call()) === 'acknowledged', `${CONFIRMED_WORK}: the cluster accepts nothing`);
}

/** Afterwards, the message of each instance is published. */
export async function publishRest(world: World, clients: SimClients): Promise<void> {
  await world.until(() => clients.publishing.size === 0, `${CONFIRMED_WORK}: a client that publishes a message has no answer`);
  for (const label of [...clients.unpublished]) await insist(world, () => clients.publish(label));
}

export async function openJobs(world: World, clients: SimClients): Promise<readonly SeenJob[]> {
  const jobs: SeenJob[] = [];
  for (;;) {
    const more = await world.settled(clients.openJobs(), `${CONFIRMED_WORK}: the healed cluster does not answer a poll`);
    if (more.length === 0) return jobs;
    jobs.push(...more);
  }
}

/** Each instance that was confirmed has its job, unless that was completed. Resolves with the open jobs. */
export async function checkJobs(world: World, clients: SimClients, quietMs = 0): Promise<readonly SeenJob[]> {
  // Streams end, and then their leases.
  await world.pass(Math.max(quietMs, 2 * LEASE_MS));
  const open = await openJobs(world, clients);
  const [violation] = [...clients.faults, ...clients.promises.violations(open)];
  if (violation !== undefined) throw new Error(`${CONFIRMED_WORK}: ${violation}`);
  return open;
}
