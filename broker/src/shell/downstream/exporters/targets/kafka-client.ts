/** The requests that the Kafka exporter sends, each with a time limit. They go through `@platformatic/kafka` ("the package" below). */
import { isIP } from 'node:net';
import type { ConnectionOptions } from 'node:tls';
import type { Base, BaseOptions, ConnectionPool } from '@platformatic/kafka';
import { systemPlatform } from '../../../platform/platform.ts';
import type { Timers } from '../../../platform/timers.ts';
import type { ExporterLog } from '../exporter.ts';
import { isKafkaError } from './kafka-errors.ts';
import { Admin, Consumer, connectionsConnectsChannel, NetworkError, Producer } from './kafka-package.ts';
import type { Compression, KafkaSettings } from './kafka-settings.ts';
import type { KafkaClient, StoredMessage } from './kafka-topic.ts';

const CONNECT_MS_MAX = 10_000;
/** Longest wait for an answer, in milliseconds. The server may wait a little less for its replicas. */
const ANSWER_MS_MAX = 20_000;
const REPLICAS_MS_MAX = 15_000;
/** Bytes that are read at once. Kafka gives a larger batch of messages all the same. */
const FETCH_BYTES = 4 * 1024 * 1024;
/** From this version on, a fetch names a topic by its id. */
const FETCH_BY_ID = 13;
const [EARLIEST, LATEST] = [-2n, -1n];
const ALL_REPLICAS = -1;
const DEFAULT_PORT = 9092;

/** For one Millrace partition: a producer numbers its messages, so two partitions cannot share one. */
export class KafkaConnections implements KafkaClient {
  readonly #settings: KafkaSettings;
  readonly #log: ExporterLog;
  readonly #timers: Timers;
  /** In the order in which they are tried. All clients share these objects. */
  readonly #addresses: readonly Address[];
  #mechanism: KafkaSettings['mechanisms'][number] | undefined;
  /** It joins no group, so the user needs no rights on groups. */
  #reader: Consumer | undefined;
  #producer: Producer | undefined;
  #isIdempotent = true;

  constructor(settings: KafkaSettings, log: ExporterLog, timers: Timers = systemPlatform.timers) {
    this.#timers = timers;
    this.#addresses = settings.brokers.map(addressOf);
    this.#settings = settings;
    this.#log = log;
  }

  async open(): Promise<number> {
    const { topic } = this.#settings;
    const reader = await this.#logIn();
    const count = async (): Promise<number> =>
      (await this.#limited(reader, reader.metadata({ topics: [topic], forceUpdate: true }))).topics.get(topic)?.partitionsCount ?? 1;
    try {
      return await count();
    } catch (error) {
      if (!String(error).includes('Unknown topic')) throw error;
    }
    const admin = new Admin(this.#options());
    try {
      // The numbers of partitions and of replicas are the defaults of the server.
      await this.#limited(admin, admin.createTopics({ topics: [topic] }));
    } catch (error) {
      if (!isKafkaError(error, 'TOPIC_ALREADY_EXISTS')) throw error;
    } finally {
      end(admin);
    }
    return await count();
  }

  async offsets(partition: number): Promise<{ readonly low: number; readonly high: number }> {
    const { topic } = this.#settings;
    const reader = this.#reader ?? (await this.#logIn());
    const at = async (timestamp: bigint): Promise<number> => {
      const found = await this.#limited(reader, reader.listOffsets({ topics: [topic], partitions: { [topic]: [partition] }, timestamp }));
      return Number(found.get(topic)?.[partition] ?? 0);
    };
    return { low: await at(EARLIEST), high: await at(LATEST) };
  }

  async read(partition: number, offset: number): Promise<{ readonly messages: readonly StoredMessage[]; readonly next: number }> {
    const { topic } = this.#settings;
    const reader = this.#reader ?? (await this.#logIn());
    const known = (await this.#limited(reader, reader.metadata({ topics: [topic] }))).topics.get(topic);
    const version = (await this.#limited(reader, reader.listApis())).find(({ name }) => name === 'Fetch')?.maxVersion ?? 0;
    const wanted = { partition, currentLeaderEpoch: -1, fetchOffset: BigInt(offset), lastFetchedEpoch: -1, partitionMaxBytes: FETCH_BYTES };
    const topics = [{ topicId: version >= FETCH_BY_ID ? (known?.id ?? '') : topic, partitions: [wanted] }];
    const node = known?.partitions[partition]?.leader ?? -1;
    const answer = await this.#limited(
      reader,
      reader.fetch({ node, topics, minBytes: 0, maxBytes: FETCH_BYTES, maxWaitTime: 0, isolationLevel: 0 }),
    );
    const batches = answer.responses[0]?.partitions[0]?.records ?? [];
    const last = batches.at(-1);
    return {
      messages: batches.flatMap(({ records }) => records),
      next: last === undefined ? Number.POSITIVE_INFINITY : Number(last.firstOffset) + last.lastOffsetDelta + 1,
    };
  }

  async send(
    partition: number,
    texts: readonly { readonly key: string; readonly value: string }[],
    compression: Compression,
  ): Promise<void> {
    const { topic } = this.#settings;
    const idempotent = this.#isIdempotent;
    const producer = (this.#producer ??= quiet(new Producer({ ...this.#options(), idempotent, repeatOnStaleMetadata: false })));
    const messages = texts.map(({ key, value }) => ({ topic, partition, key: Buffer.from(key), value: Buffer.from(value) }));
    try {
      await this.#limited(producer, producer.send({ messages, compression, acks: ALL_REPLICAS }));
    } catch (error) {
      producer.clearMetadata();
      // If the producer has no id yet, it has sent nothing. Replacing it is then safe, and picks up a renewed certificate.
      if (producer.producerId === undefined) this.replaceProducer();
      if (!idempotent || !(isKafkaError(error, 'CLUSTER_AUTHORIZATION_FAILED') || String(error).includes('InitProducerId.'))) throw error;
      this.#isIdempotent = false;
      this.#log.warn('Kafka allows this user no idempotent producer, so a slow request may be stored twice: allow IdempotentWrite');
      await this.send(partition, texts, compression);
    }
  }

  replaceProducer(): void {
    if (this.#producer !== undefined) end(this.#producer);
    this.#producer = undefined;
  }

  close(): void {
    this.replaceProducer();
    if (this.#reader !== undefined) end(this.#reader);
    this.#reader = undefined;
  }

  /** Connects anew, with the first mechanism that Kafka takes the password for. */
  async #logIn(): Promise<Consumer> {
    const { mechanisms, clientId } = this.#settings;
    const known = this.#mechanism;
    let refusal: unknown;
    for (const mechanism of new Set([...(known === undefined ? [] : [known]), ...mechanisms])) {
      if (this.#reader !== undefined) end(this.#reader);
      this.#mechanism = mechanism;
      const reader = (this.#reader = quiet(new Consumer({ ...this.#options(), groupId: clientId })));
      try {
        await this.#limited(reader, reader.listApis());
        return reader;
      } catch (error) {
        const isWrongPassword = isKafkaError(error, 'SASL_AUTHENTICATION_FAILED');
        if (!isWrongPassword && !isKafkaError(error, 'UNSUPPORTED_SASL_MECHANISM')) throw error;
        if (isWrongPassword || refusal === undefined) refusal = error;
      }
    }
    this.#mechanism = known;
    throw refusal;
  }

  /** Limits the wait for an answer, and disconnects after a time-out. The package's own time limit would reuse the silent connection. */
  async #limited<T>(client: Client, answer: Promise<T>): Promise<T> {
    let cancel = (): void => undefined;
    const late = new Promise<never>((_resolve, reject) => {
      cancel = this.#timers.schedule(ANSWER_MS_MAX, () => {
        reject(new NetworkError(`no answer within ${ANSWER_MS_MAX / 1_000} s`));
        disconnect(client);
        this.#rotateAddresses();
      });
    });
    try {
      return await Promise.race([answer, late]);
    } finally {
      cancel();
    }
  }

  /**
   * Moves the next address to the front. The package tries another address only if it cannot connect, and a frozen server accepts
   * connections. The addresses are changed in place, because the producer must be kept: Kafka recognizes a repeated batch by the producer's
   * id.
   */
  #rotateAddresses(): void {
    const before = this.#addresses.map((address) => ({ ...address }));
    for (const [index, address] of this.#addresses.entries()) Object.assign(address, before[(index + 1) % before.length]);
  }

  #options(): BaseOptions {
    const { clientId, login } = this.#settings;
    const tls = this.#settings.tls();
    return {
      clientId,
      bootstrapBrokers: [...this.#addresses],
      connectTimeout: CONNECT_MS_MAX,
      timeout: REPLICAS_MS_MAX,
      // Our broker retries the export itself, and shows the reason meanwhile. The package would read the number 0 as "for ever".
      retries: false,
      autocreateTopics: false,
      ...(tls && { tls: withServerName(tls) }),
      ...(login && { sasl: { ...login, mechanism: this.#mechanism ?? 'PLAIN' } }),
    };
  }
}

/** The host that the package is connecting to. It publishes that on a diagnostics channel just before it reads the TLS options. */
let connectingHost = '';
connectionsConnectsChannel.start.subscribe((event) => (connectingHost = (event as { readonly host: string }).host));

/**
 * The package sends either every host as the server name (SNI), or none. Node 26 throws for an IP address, and Kafka may advertise
 * one although the first address is a name.
 */
function withServerName(tls: ConnectionOptions): ConnectionOptions {
  return {
    ...tls,
    get servername(): string {
      return isIP(connectingHost) === 0 ? connectingHost : '';
    },
  };
}

interface Address {
  host: string;
  port: number;
}

/** The package would split `[::1]:9092` at its first colon. */
function addressOf(broker: string): Address {
  const [, host = broker, port = DEFAULT_PORT] = /^\[(.+)\](?::(\d+))?$/.exec(broker) ?? /^([^:]+):(\d+)$/.exec(broker) ?? [];
  return { host, port: Number(port) };
}

type Client = Pick<Base, 'close'> & { readonly connections: ConnectionPool };

/** The error of a connection reaches the request that uses it. Without a listener it would end the thread, too. */
function quiet<C extends Consumer | Producer>(client: C): C {
  (client as Base).on('client:broker:connect', ({ connection }) => connection.on('error', () => undefined));
  return client;
}

function disconnect(client: Client): void {
  for (const [, connection] of client.connections) connection.socket?.destroy();
}

/** Waits for nothing: a server that does not read would hold up an orderly close. */
function end(client: Client): void {
  disconnect(client);
  client.close().catch(() => undefined);
}
