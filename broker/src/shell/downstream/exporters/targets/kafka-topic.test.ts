/** Tests the topic of Kafka with a simulated server that refuses what a real one refuses. `npm run try -- exporters` uses a real one. */
import { expect, test } from 'vitest';
import type { BrokerBatch } from '../exporter.ts';
import { type TestBatch, testBatch } from '../test-batch.ts';
import { type KafkaClient, KafkaTopic } from './kafka-topic.ts';

type Message = { readonly key: string | null; readonly value: string };

const kafkaError = (apiId: string): Error =>
  new AggregateError([Object.assign(new Error(apiId), { apiId, code: 'PLT_KFK_PROTOCOL' })], 'Producing messages failed.');

/**
 * Kafka 4.4.0, as far as the exporter uses it: a request above the limit of the topic is refused as a whole, and one
 * with the sequence number of an earlier one of its producer is answered, but not stored.
 */
class SimulatedKafka implements KafkaClient {
  readonly messages: Message[] = [];
  readonly compressions: string[] = [];
  /** What happens to the next request: it is stored without an answer, or it stays on its way until {@link deliver}. */
  next: 'answered' | 'unanswered' | 'delayed' = 'answered';
  mayRead = true;
  deliver: () => void = () => undefined;
  readonly #limitBytes: number;
  readonly #stored = new Set<string>();
  #producer = 0;
  #sequence = 0;

  constructor(limitBytes = 1_048_588) {
    this.#limitBytes = limitBytes;
  }

  get positions(): readonly number[] {
    return this.messages.flatMap(({ key }) => (key?.startsWith('{') ? [(JSON.parse(key) as { position: number }).position] : []));
  }

  open = async () => 1;
  offsets = async () => ({ low: 0, high: this.messages.length });
  close = () => undefined;
  replaceProducer = () => void this.#producer++;

  read: KafkaClient['read'] = async (_partition, offset) => {
    if (!this.mayRead) throw kafkaError('TOPIC_AUTHORIZATION_FAILED');
    const found = this.messages.slice(offset, offset + 10);
    return {
      messages: found.map(({ key, value }) => ({ key: key === null ? null : Buffer.from(key), value: Buffer.from(value) })),
      next: offset + 10,
    };
  };

  send: KafkaClient['send'] = async (_partition, messages, compression) => {
    // Compression halves a text, as a rule for this simulation.
    const bytes = messages.reduce((sum, { key, value }) => sum + key.length + value.length, 0) / (compression === 'none' ? 1 : 2);
    if (bytes > this.#limitBytes) throw kafkaError('MESSAGE_TOO_LARGE');
    const number = `${this.#producer} ${this.#sequence}`;
    const store = (): void => {
      if (!this.#stored.has(number)) this.messages.push(...messages);
      this.#stored.add(number);
    };
    const fate = this.next;
    this.next = 'answered';
    if (fate === 'delayed') this.deliver = store;
    else store();
    if (fate !== 'answered') throw new Error('the connection was closed');
    this.compressions.push(compression);
    this.#sequence++;
  };
}

function batchOf(sizes: readonly number[], first = 1): TestBatch {
  const events = sizes.map((bytes) => ({
    valueType: 'MESSAGE',
    intent: 'PUBLISHED',
    value: { name: 'x'.repeat(bytes) },
    timestampMs: 700,
  }));
  return testBatch(events, first);
}

const topicOn = (client: KafkaClient, partitionId = 1): KafkaTopic =>
  new KafkaTopic({ client, partitionId, compression: 'none', log: { info: () => undefined, warn: () => undefined } });
const upTo = (count: number): readonly number[] => Array.from({ length: count }, (_, index) => index + 1);

test.each([
  [1_048_588, 50_000, 9],
  [100_000, 10_000, 25],
])('a topic that takes %d bytes gets many records in few requests, in their order', async (limit, bytes, requestsMax) => {
  const kafka = new SimulatedKafka(limit);
  await topicOn(kafka).send(batchOf(Array(100).fill(bytes)));
  expect(kafka.positions).toEqual(upTo(100));
  expect(kafka.compressions.length).toBeLessThanOrEqual(requestsMax);
});

test('a record above the limit is compressed, and one that no request can have is a dead letter', async () => {
  const kafka = new SimulatedKafka();
  const batch = batchOf([100, 2_000_000, 3_000_000, 100]);
  await topicOn(kafka).send(batch);
  expect(kafka.positions).toEqual([1, 2, 4]);
  expect(kafka.compressions).toEqual(['none', 'gzip', 'none']);
  expect(batch.deadLetters).toMatchObject([{ record: { position: 3 }, reason: expect.stringContaining('raise its max.message.bytes') }]);
});

test.each([
  ['unanswered', 'no', true],
  ['unanswered', 'no', false],
  ['unanswered', 'part', true],
  ['delayed', 'no', true],
] as const)('a request that is %s is stored once (snapshot: %s, may read: %s)', async (fate, snapshot, mayRead) => {
  const kafka = Object.assign(new SimulatedKafka(), { next: fate, mayRead });
  const topic = topicOn(kafka);
  const batch: BrokerBatch = { ...batchOf([1, 1, 1]), snapshot };
  await expect(topic.send(batch)).rejects.toThrow('closed');
  await topic.send(batch);
  kafka.deliver();
  await topic.send(batchOf([1, 1, 1], 4));
  expect(kafka.positions).toEqual(upTo(6));
});

test('messages that cannot be decoded do not stop the export, but a server that is not ready is asked again', async () => {
  const kafka = new SimulatedKafka();
  await topicOn(kafka).send(batchOf([1]));
  kafka.read = () => Promise.reject(new RangeError('not a block'));
  expect(await topicOn(kafka).open()).toBeUndefined();
  kafka.read = () => Promise.reject(kafkaError('NOT_LEADER_OR_FOLLOWER'));
  await expect(topicOn(kafka).open()).rejects.toThrow('Producing messages failed');
});

test('a topic tells which record of which log it has last, also behind messages of others', async () => {
  const kafka = new SimulatedKafka();
  await topicOn(kafka).send(batchOf([1, 1, 1, 1, 1]));
  for (let index = 0; index < 2_000; index++) kafka.messages.push({ key: index % 2 === 0 ? null : 'order-7', value: 'test' });
  expect(await topicOn(kafka).open()).toEqual({ position: 5, timestampMs: 700 });
  expect(await topicOn(kafka, 2).open()).toBeUndefined();
});
