/** A real Kafka, about 100 MB. The simulated cluster of librdkafka takes requests that Kafka refuses. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Admin, Kafka, logLevel } from 'kafkajs';
import { createExporter } from '../../../broker/src/shell/downstream/exporters/targets/kafka.ts';
import { createCertificate } from '../../../broker/src/shell/platform/certificates.suite.ts';
import { JAVA_FLAGS, librariesOf } from './java-server.ts';
import { type Cases, messages, PARTITION, withExporter } from './real-cases.ts';
import { eventually, freePort, runProgram, type StartTarget, startProgram, stopProgram } from './target.ts';

const KAFKA = ['org.apache.kafka:kafka_2.13:4.4.0', 'org.apache.kafka:kafka-tools:4.4.0'];
const COMPRESSIONS = ['gzip', 'snappy', 'lz4', 'zstd'];

/** `host:port` of each listener. `scram` wants TLS and a password, `mutual` a client certificate. */
type Listeners = Readonly<Record<'plain' | 'controller' | 'scram' | 'mutual', string>>;
type Files = Readonly<Record<'ca' | 'cert' | 'key', string>>;

/** For a cluster of one, with the default settings for clients. */
const settingsOf = ({ plain, controller, scram, mutual }: Listeners, folder: string, ca: string): string => `
process.roles=broker,controller
node.id=1
controller.quorum.bootstrap.servers=${controller}
listeners=PLAINTEXT://${plain},CONTROLLER://${controller},SASL_SSL://${scram},SSL://${mutual}
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_SSL:SASL_SSL,SSL:SSL
controller.listener.names=CONTROLLER
sasl.enabled.mechanisms=SCRAM-SHA-256
listener.name.sasl_ssl.scram-sha-256.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;
listener.name.ssl.ssl.client.auth=required
ssl.keystore.type=PEM
ssl.keystore.location=${join(folder, 'keystore.pem')}
ssl.truststore.type=PEM
ssl.truststore.location=${ca}
log.dirs=${join(folder, 'logs')}
offsets.topic.replication.factor=1
offsets.topic.num.partitions=1
group.initial.rebalance.delay.ms=0
`;

export const kafka: StartTarget = async (folder) => {
  const java = [...JAVA_FLAGS, '-cp', await librariesOf(folder, 'KAFKA_LIBRARIES', KAFKA)];
  const address = async (): Promise<string> => `127.0.0.1:${await freePort()}`;
  const listeners = { plain: await address(), controller: await address(), scram: await address(), mutual: await address() };
  const { authority: ca, certificate: cert, key } = createCertificate(folder, 'kafka');
  writeFileSync(join(folder, 'keystore.pem'), readFileSync(key, 'utf8') + readFileSync(cert, 'utf8'));
  const settings = join(folder, 'server.properties');
  writeFileSync(settings, settingsOf(listeners, folder, ca));
  const format = ['format', '--standalone', '-t', 'bWlsbHJhY2UtY2x1c3Rlcg', '--add-scram', 'SCRAM-SHA-256=[name=app,password=secret]'];
  await runProgram('java', [...java, 'kafka.tools.StorageTool', ...format, '-c', settings]);
  const server = await startProgram('java', [...java, 'kafka.Kafka', settings]);
  server.stdout?.resume();
  server.stderr?.resume();
  // Another client than the exporter's reads what has arrived.
  const client = new Kafka({ brokers: [listeners.plain], logLevel: logLevel.NOTHING, connectionTimeout: 10_000 });
  const admin = client.admin();
  await eventually(() => admin.connect().then(() => admin.listTopics()), 'Kafka does not start');
  return {
    exporter: `kafka?brokers=${listeners.plain}&topic=records`,
    recordIds: () => idsIn(client, admin, 'records'),
    cases: casesOf(client, admin, listeners, { ca, cert, key }),
    async stop() {
      await admin.disconnect();
      await stopProgram(server);
    },
  };
};

async function idsIn(client: Kafka, admin: Admin, topic: string): Promise<readonly string[]> {
  const count = Number((await admin.fetchTopicOffsets(topic))[0]?.high);
  const ids: string[] = [];
  const consumer = client.consumer({ groupId: topic, maxWaitTimeInMs: 100 });
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({
    async eachMessage({ message }) {
      const { partitionId, position } = JSON.parse(String(message.key)) as { partitionId: number; position: number };
      ids.push(`${partitionId}-${position}`);
    },
  });
  await eventually(async () => assert.equal(ids.length, count), `Topic ${topic} cannot be read`);
  await consumer.disconnect();
  return ids;
}

function casesOf(client: Kafka, admin: Admin, { plain, scram, mutual }: Listeners, files: Files): Cases {
  const create = async (topic: string, compression: string): Promise<void> => {
    await admin.createTopics({
      waitForLeaders: false,
      topics: [{ topic, configEntries: [{ name: 'compression.type', value: compression }] }],
    });
    await eventually(() => admin.fetchTopicOffsets(topic), `Topic ${topic} is not created`);
  };
  /** The second exporter gets the first records again, as after a crash. */
  const exportTwice = async (options: Record<string, string>): Promise<void> => {
    for (const count of [200, 300])
      await withExporter(createExporter, options, async (exporter) => {
        await exporter.open?.(PARTITION);
        await exporter.export(messages(Array(count).fill(`{"text":"${'x'.repeat(4_000)}"}`)));
      });
    assert.equal((await admin.fetchTopicOffsets(options['topic'] ?? ''))[0]?.high, '300');
  };
  const refusal = (options: Record<string, string>, reason: RegExp): Promise<void> =>
    assert.rejects(
      withExporter(createExporter, options, async (exporter) => exporter.open?.(PARTITION)),
      reason,
    );
  const login = { brokers: scram, topic: 'scram', user: 'app', password: 'secret', ca: files.ca };
  return {
    async 'Kafka unpacks each compression of the exporter'() {
      for (const compression of COMPRESSIONS) {
        await create(`sent-${compression}`, 'uncompressed');
        await exportTwice({ brokers: plain, topic: `sent-${compression}`, compression });
      }
      assert.equal(new Set(await idsIn(client, admin, 'sent-zstd')).size, 300);
    },
    async 'the exporter unpacks each compression of Kafka'() {
      for (const compression of COMPRESSIONS) {
        await create(`kept-${compression}`, compression);
        await exportTwice({ brokers: plain, topic: `kept-${compression}` });
      }
    },
    async 'SCRAM and a private authority'() {
      await create('scram', 'producer');
      await exportTwice(login);
      await refusal({ ...login, password: 'wrong' }, /SASL_AUTHENTICATION_FAILED.*correct the options/);
      await refusal({ brokers: scram, tls: 'true' }, /certificate.*option 'ca'/);
    },
    async 'a client certificate'() {
      await create('mutual', 'producer');
      await exportTwice({ brokers: mutual, topic: 'mutual', ...files });
      await refusal({ brokers: mutual, ca: files.ca }, /'cert'/);
    },
    async 'a record that no request can carry is a dead letter'() {
      await create('large', 'producer');
      const batch = messages(['{}', `{"a":"${randomBytes(1_500_000).toString('hex')}"}`, `{"a":"${'x'.repeat(3_000_000)}"}`, '{}']);
      await withExporter(createExporter, { brokers: plain, topic: 'large' }, async (exporter) => {
        await exporter.open?.(PARTITION);
        await exporter.export(batch);
      });
      assert.deepEqual(await idsIn(client, admin, 'large'), ['1-1', '1-3', '1-4']);
      assert.deepEqual(
        batch.deadLetters.map(({ record }) => record.id),
        ['1-2'],
      );
    },
  };
}
