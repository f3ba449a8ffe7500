/** A user's program: our client and our worker with their default settings, which create instances and do their jobs. */
import { setTimeout as wait } from 'node:timers/promises';
import type { ClosedLoop } from '../load/closed-loop.ts';
import { createClient, worker } from '../load/sdk.ts';
import { OpenInstances } from './open-instances.ts';
import { FIRST_STEPS, orderOf, shapes } from './shapes.ts';

/** Wait before a refused creation is repeated, in milliseconds. */
const REFUSED_MS = 20;

export interface Application {
  start(slot: number): void;
  /** Creations that overload has refused so far. Each was repeated, and the time counts for its instance. */
  refused(): number;
  close(): Promise<void>;
}

/** Deploys a shape, and runs a worker that takes as many jobs as the loop has instances. */
export async function startApplication(processId: string, addresses: readonly string[], loop: ClosedLoop): Promise<Application> {
  const shape = shapes[processId];
  if (shape === undefined) throw new Error(`Expected a shape of ${Object.keys(shapes).join(', ')}, but got '${processId}'`);
  const client = createClient({ addresses, env: {} });
  for (const resource of shape.resources) await client.deploy(resource);
  const open = new OpenInstances(loop);
  const finish = (id: number): Record<string, unknown> => {
    open.finish(id);
    return orderOf(id);
  };
  const declared = worker({ addresses, max: loop.inFlight });
  const last =
    processId === 'steps'
      ? declared.task<{ id: number }>('work', async ({ variables: { id } }, ctx) => {
          for (const name of FIRST_STEPS) await ctx.step(name, () => ({ ok: true }));
          return ctx.step('work', () => finish(id));
        })
      : declared.task<{ id: number }>('work', ({ variables: { id } }) => finish(id));
  const isEnqueued = shape.resources.length === 0;
  const all =
    processId === 'job' || isEnqueued
      ? last
      : last
          .task('step', () => ({ ok: true }))
          .task<{ host: string }>('ask', async ({ variables }) => {
            await client.publishMessage({ name: 'confirmed', correlationKey: variables.host, timeToLive: '10s' });
          });
  const running = all.run();
  let refused = 0;
  let isClosed = false;
  const create = async (id: number): Promise<void> => {
    while (!isClosed) {
      try {
        const variables = shape.variablesOf(id);
        return void (await (isEnqueued ? client.enqueue('work', variables) : client.createInstance({ processId, variables })));
      } catch (error) {
        if (!isClosed && (error as { code?: string }).code !== 'RESOURCE_EXHAUSTED') throw error;
        refused++;
        await wait(REFUSED_MS);
      }
    }
  };
  return {
    start: (slot) => open.start(slot, create),
    refused: () => refused,
    async close() {
      isClosed = true;
      await running.drain({ deadline: '1s' });
      await client.close();
    },
  };
}
