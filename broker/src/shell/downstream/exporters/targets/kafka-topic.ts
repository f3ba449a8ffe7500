/**
 * Sends the records of one partition of the broker to a Kafka topic, and avoids duplicates by looking up the last record at the topic's end
 * after a start or a failed request. It splits batches, because Kafka 4.4 refuses a request of more than 1 MB, however small its messages
 * are. Mock clusters are less strict: that of librdkafka 2.16 takes 3 MB.
 */
import { knownRecordIn, lastRecordOf } from '../exported-records.ts';
import type { BrokerBatch, ExportedRecord, ExporterLog, KnownRecord } from '../exporter.ts';
import { isKafkaError, isUndecodable } from './kafka-errors.ts';
import type { Compression } from './kafka-settings.ts';

/** The end of a partition is searched for the last record in steps, up to so many messages from the end. */
const TAIL_MESSAGES = [16, 256, 4_096, 65_536];
/** Messages that are sent at once, in bytes. A topic takes 1,048,588 if its `max.message.bytes` says nothing else. */
const REQUEST_BYTES_MAX = 1_000_000;
/** What Kafka stores for a message besides key and value, in bytes. */
const MESSAGE_HEAD_BYTES_MAX = 32;
const OWN_KEY = /^\{"partitionId":(\d+),"position":(\d+)\}$/;
/** Kafka has forgotten the producer, or counts its messages differently. */
const OF_THE_PRODUCER = ['OUT_OF_ORDER_SEQUENCE_NUMBER', 'DUPLICATE_SEQUENCE_NUMBER', 'UNKNOWN_PRODUCER_ID', 'INVALID_PRODUCER_EPOCH'];

/** A message that was read from the topic. Another program may have written it. */
export interface StoredMessage {
  readonly key: Buffer | null;
  readonly value: Buffer | null;
}

/** The requests for one topic. */
export interface KafkaClient {
  /** Creates the topic if it is missing. Resolves with the number of its partitions. */
  open(): Promise<number>;
  /** The first offset of a partition, and the one behind its last message. */
  offsets(partition: number): Promise<{ readonly low: number; readonly high: number }>;
  /** Reads some messages from about an offset on. `next`: where to go on. */
  read(partition: number, offset: number): Promise<{ readonly messages: readonly StoredMessage[]; readonly next: number }>;
  /** After an error, the next request has the same sequence number: Kafka takes it for a repetition, and stores one of both. */
  send(partition: number, messages: readonly { readonly key: string; readonly value: string }[], compression: Compression): Promise<void>;
  /** The next request is that of a new producer. */
  replaceProducer(): void;
  close(): void;
}

export interface KafkaTopicParts {
  readonly client: KafkaClient;
  readonly partitionId: number;
  readonly compression: Compression;
  readonly log: ExporterLog;
}

export class KafkaTopic {
  readonly #parts: KafkaTopicParts;
  /** The partition of the topic. */
  #partition = 0;
  #lastPosition = 0;
  /** Id of the last record that was sent. All records of a snapshot have one position. */
  #lastId = '';
  /** Names the last request if it failed. The topic may have its messages all the same, or get them later. */
  #unanswered: string | undefined;
  #requestBytesMax = REQUEST_BYTES_MAX;

  constructor(parts: KafkaTopicParts) {
    this.#parts = parts;
  }

  /** Resolves with the last record in the topic; undefined if there is none near its end. */
  open(): Promise<KnownRecord | undefined> {
    this.#lastId = '';
    return this.#look();
  }

  /** Sends records in their order, without those that the topic has. */
  async send(batch: BrokerBatch): Promise<void> {
    if (this.#unanswered !== undefined) await this.#look();
    const records = [...batch.records()];
    let rest =
      batch.snapshot === 'no'
        ? records.filter(({ position }) => position > this.#lastPosition)
        : records.slice(records.findIndex(({ id }) => id === this.#lastId) + 1);
    while (rest.length > 0) {
      const count = await this.#sendFirst(batch, rest);
      const last = rest[count - 1];
      if (last !== undefined) [this.#lastPosition, this.#lastId] = [last.position, last.id];
      rest = rest.slice(count);
    }
  }

  close(): void {
    this.#parts.client.close();
  }

  /** Looks for what was sent and not remembered, because of a crash or of a request without an answer. */
  async #look(): Promise<KnownRecord | undefined> {
    const { client, partitionId, log } = this.#parts;
    this.#partition = (partitionId - 1) % (await client.open());
    const found = await this.#lastRecord().catch((error: unknown) => {
      const isForbidden = isKafkaError(error, 'TOPIC_AUTHORIZATION_FAILED');
      if (!isForbidden && !isUndecodable(error)) throw error;
      const reason = isForbidden ? 'allow the user to read it' : String(error);
      log.warn(`the end of the topic cannot be read, so the records of the last seconds may be sent again after a crash: ${reason}`);
      return undefined;
    });
    const last = found !== undefined && found.position >= this.#lastPosition ? found : lastRecordOf(this.#lastPosition);
    this.#lastPosition = last?.position ?? 0;
    return last;
  }

  async #lastRecord(): Promise<KnownRecord | undefined> {
    const { client, partitionId } = this.#parts;
    const { low, high } = await client.offsets(this.#partition);
    let last: KnownRecord | undefined;
    let end = high;
    for (const distance of TAIL_MESSAGES) {
      const start = Math.max(low, high - distance);
      for (let offset = start; offset < end;) {
        const { messages, next } = await client.read(this.#partition, offset);
        for (const { key, value } of messages) {
          const [, owner, position] = OWN_KEY.exec(String(key)) ?? [];
          if (Number(owner) === partitionId && Number(position) >= (last?.position ?? 0))
            last = knownRecordIn(String(value)) ?? lastRecordOf(Number(position));
        }
        offset = Math.max(next, offset + 1);
      }
      if (last !== undefined) break;
      end = start;
    }
    return last;
  }

  /** Sends as many of the records as fit one request, and returns their number. 0: the topic refused the size, which was halved. */
  async #sendFirst(batch: BrokerBatch, records: readonly ExportedRecord[]): Promise<number> {
    const { client, partitionId } = this.#parts;
    const messages: { readonly key: string; readonly value: string }[] = [];
    let bytes = 0;
    for (const { position, json: value } of records) {
      const key = JSON.stringify({ partitionId, position });
      const size = Buffer.byteLength(value) + key.length + MESSAGE_HEAD_BYTES_MAX;
      if (messages.length > 0 && bytes + size > this.#requestBytesMax) break;
      bytes += size;
      messages.push({ key, value });
    }
    const first = records[0] as ExportedRecord;
    const request = `${first.id} ${messages.length}`;
    // After a failed request, Kafka would drop different messages with the same sequence number as duplicates. A new producer avoids that.
    if (this.#unanswered !== undefined && this.#unanswered !== request) client.replaceProducer();
    // The limit counts what is sent, so a message that is too large by itself may fit when it is compressed.
    const isOversized = bytes > this.#requestBytesMax;
    const compression = isOversized && this.#parts.compression === 'none' ? 'gzip' : this.#parts.compression;
    this.#unanswered = request;
    try {
      await client.send(this.#partition, messages, compression);
    } catch (error) {
      if (isKafkaError(error, ...OF_THE_PRODUCER)) client.replaceProducer();
      if (!isKafkaError(error, 'MESSAGE_TOO_LARGE', 'RECORD_LIST_TOO_LARGE')) throw error;
      if (isOversized)
        batch.deadLetter(first, `it has ${bytes} bytes, too many for the topic even when compressed: raise its max.message.bytes`);
      else this.#requestBytesMax = Math.floor(bytes / 2);
      this.#unanswered = undefined;
      return isOversized ? 1 : 0;
    }
    this.#unanswered = undefined;
    return messages.length;
  }
}
