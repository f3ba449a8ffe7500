/**
 * Sends records to a topic of Kafka. Each partition of the broker has one partition of the topic, in
 * the order of its log. The key is `{"partitionId":1,"position":42}`. Options: `brokers` (host:port,
 * separated by commas), `topic` (default `millrace`), `user` and `password`, and `tls=true`.
 */
import { Kafka, logLevel } from 'kafkajs';
import type { Exporter, ExporterContext } from '../exporter.ts';
import { KafkaTopic } from './kafka-topic.ts';

const DELAY_MS = 50;

export function createExporter({ name, options }: ExporterContext): Exporter {
  const { brokers, topic = 'millrace', user, password = '', tls } = options;
  if (brokers === undefined) throw new Error("option 'brokers' is missing: use host:port");
  if (tls !== undefined && tls !== 'true' && tls !== 'false') throw new Error(`option 'tls' is '${tls}': use true or false`);
  const kafka = new Kafka({
    clientId: `millrace-${name}`,
    brokers: brokers.split(','),
    logLevel: logLevel.NOTHING,
    ssl: tls === 'true',
    ...(user === undefined ? {} : { sasl: { mechanism: 'plain', username: user, password } }),
  });
  const target = new KafkaTopic(kafka, topic);
  return {
    batch: { delayMs: DELAY_MS },
    async open({ partitionId }) {
      return { position: undefined, knownRecord: await target.open(partitionId) };
    },
    async export(batch) {
      const { partitionId } = batch.partition;
      const messages = [...batch.records()].map(({ position, json }) => ({
        position,
        key: JSON.stringify({ partitionId, position }),
        value: json,
      }));
      await target.send(partitionId, messages, batch.snapshot !== 'no');
    },
    close: () => target.close(),
  };
}
