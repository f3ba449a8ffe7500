/** Our brokers, client and worker as {@link Queues}. */
import { type BrokersOptions, startBrokers } from '../load/brokers.ts';
import { createClient, worker } from '../load/sdk.ts';
import type { Payload, Queue, Queues } from './queues.ts';

export async function startMillraceQueues(options: BrokersOptions): Promise<Queues> {
  const brokers = await startBrokers(options);
  const addresses = brokers.all.map(({ gateway }) => gateway);
  const client = createClient({ addresses, env: {} });
  const queue = (job: string): Queue => ({
    async add(payload) {
      const { key } = await client.enqueue(job, payload);
      return { result: async () => (await client.result(key)) as Payload };
    },
    async addAll(payloads, idOf) {
      const runs = await client.enqueueAll(payloads.map((variables) => ({ job, variables, ...(idOf && { id: idOf(variables) }) })));
      for (const run of runs) if (run instanceof Error) throw run;
    },
    work(max, handler) {
      const running = worker({ addresses, max })
        .task<Payload>(job, ({ variables }) => handler(variables))
        .run();
      return Promise.resolve(() => running.drain({ deadline: '10s' }));
    },
  });
  return {
    hasResults: true,
    folder: brokers.folder,
    queue,
    cpuMicros: brokers.cpuMicros,
    residentBytes: () => brokers.all.reduce((sum, one) => sum + one.residentBytes(), 0),
    stop: () => client.close().then(() => brokers.stop()),
  };
}
