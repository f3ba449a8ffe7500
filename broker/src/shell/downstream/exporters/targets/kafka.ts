/**
 * Sends records to a topic of Kafka. Each partition of the broker has one partition of the topic, in
 * the order of its log. The key is `{"partitionId":1,"position":42}`. The options are in `kafka-settings.ts`.
 */
import type { BrokerBatch, Exporter, ExporterContext } from '../exporter.ts';
import { explainedKafkaError } from './kafka-errors.ts';
import { readKafkaSettings } from './kafka-settings.ts';
import { KafkaTopic } from './kafka-topic.ts';

const DELAY_MS = 50;

export function createExporter({ name, options, log }: ExporterContext): Exporter {
  const settings = readKafkaSettings(name, options);
  const topics = new Map<number, KafkaTopic>();
  const use = async <T>(partitionId: number, run: (topic: KafkaTopic) => Promise<T>): Promise<T> => {
    // The package takes a second to load, and the start of the broker waits for `createExporter`.
    const { KafkaConnections } = await import('./kafka-client.ts');
    const { compression, brokers } = settings;
    const topic = topics.get(partitionId) ?? new KafkaTopic({ client: new KafkaConnections(settings, log), partitionId, compression, log });
    topics.set(partitionId, topic);
    return await run(topic).catch((error: unknown) => Promise.reject(explainedKafkaError(error, brokers, settings.topic)));
  };
  return {
    batch: { delayMs: DELAY_MS },
    open: async ({ partitionId }) => ({ position: undefined, knownRecord: await use(partitionId, (topic) => topic.open()) }),
    export: (batch: BrokerBatch) => use(batch.partition.partitionId, (topic) => topic.send(batch)),
    async close() {
      for (const topic of topics.values()) topic.close();
    },
  };
}
