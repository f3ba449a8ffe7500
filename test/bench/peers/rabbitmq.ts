/** RabbitMQ: the shape `enqueue` of the benchmark `end-to-end`, with a quorum queue for each node, confirms, and an ack for each job. */
import type { ChildProcess } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { eventually, freePort, runProgram, stopProgram } from '../../features/exporters/target.ts';
import { cpuMicros } from '../../support/process-usage.ts';
import { OpenInstances } from '../end-to-end/open-instances.ts';
import { orderOf } from '../end-to-end/shapes.ts';
import { type StartPeer, startEngine } from './peer.ts';
import { fetchedOnce, requireCommand } from './programs.ts';

const AMQPLIB_VERSION = '2.4.6';

interface Message {
  readonly content: Buffer;
}

/** What is used of the package `amqplib`. */
interface Channel {
  assertQueue(queue: string, options: object): Promise<unknown>;
  prefetch(count: number): Promise<unknown>;
  consume(queue: string, onMessage: (message: Message) => void): Promise<unknown>;
  ack(message: Message): void;
  sendToQueue(queue: string, content: Buffer, options: object, onConfirm: (error: unknown) => void): void;
}

interface Connection {
  createChannel(): Promise<Channel>;
  createConfirmChannel(): Promise<Channel>;
  close(): Promise<void>;
}

interface Node {
  readonly port: number;
  readonly env: NodeJS.ProcessEnv;
}

async function fetchSdk(folder: string): Promise<void> {
  await runProgram('npm', ['install', '--prefix', folder, '--ignore-scripts', '--no-audit', '--no-fund', `amqplib@${AMQPLIB_VERSION}`]);
}

/** All ports, also those of Erlang's name server and distribution, are free ones on loopback. */
async function startNodes(folder: string, count: number): Promise<{ nodes: Node[]; programs: ChildProcess[] }> {
  requireCommand('rabbitmq-server', "install RabbitMQ 4, such as conda-forge's rabbitmq-server");
  const names = Array.from({ length: count }, (_, index) => `node${index}@localhost`);
  const members = names.map((name, index) => `cluster_formation.classic_config.nodes.${index + 1} = ${name}\n`).join('');
  const namePort = `${await freePort()}`;
  const programs = [await startEngine(folder, 'epmd', ['-address', '127.0.0.1', '-port', namePort])];
  writeFileSync(join(folder, '.erlang.cookie'), 'bench', { mode: 0o400 });
  const nodes: Node[] = [];
  for (const name of names) {
    const [port, own] = [await freePort(), join(folder, name)];
    writeFileSync(`${own}.conf`, `listeners.tcp.1 = 127.0.0.1:${port}\n${members}`);
    const env = {
      ...process.env,
      HOME: folder,
      ERL_EPMD_ADDRESS: '127.0.0.1',
      ERL_EPMD_PORT: namePort,
      RABBITMQ_NODENAME: name,
      RABBITMQ_DIST_PORT: `${await freePort()}`,
      RABBITMQ_CONFIG_FILE: `${own}.conf`,
      RABBITMQ_MNESIA_BASE: own,
      RABBITMQ_LOG_BASE: own,
      RABBITMQ_ENABLED_PLUGINS_FILE: join(folder, 'plugins'),
      RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: '-kernel inet_dist_use_interface {127,0,0,1}',
      // Its script then becomes the server, so that a kill ends both.
      RUNNING_UNDER_SYSTEMD: 'true',
    };
    programs.push(await startEngine(folder, 'rabbitmq-server', [], env));
    nodes.push({ port, env });
  }
  return { nodes, programs };
}

async function checkReplicas(queue: string, { env }: Node, expected: number): Promise<void> {
  const table = await runProgram('rabbitmq-queues', ['quorum_status', queue, '--formatter', 'json'], { env });
  const { length } = JSON.parse(table) as unknown[];
  if (length !== expected) throw new Error(`Expected ${expected} replicas of the queue ${queue}, but it has ${length}`);
}

export const startRabbitmq: StartPeer = async (folder, loop, count) => {
  const packages = await fetchedOnce(`amqplib-${AMQPLIB_VERSION}`, fetchSdk);
  const sdk = createRequire(join(packages, 'package.json'))('amqplib') as { connect(url: string, options: object): Promise<Connection> };
  const { nodes, programs } = await startNodes(folder, count);
  const connect = ({ port }: Node): Promise<Connection> =>
    eventually(() => sdk.connect(`amqp://127.0.0.1:${port}`, { noDelay: true }), 'RabbitMQ does not start');
  // A queue gets its replicas on the nodes that have joined so far.
  const links = await Promise.all(nodes.map(async (node) => ({ node, out: await connect(node), back: await connect(node) })));
  const open = new OpenInstances(loop);
  const senders: ((content: Buffer) => Promise<void>)[] = [];
  for (const [index, { node, out, back }] of links.entries()) {
    const [queue, publisher, consumer] = [`work-${index}`, await out.createConfirmChannel(), await back.createChannel()];
    await publisher.assertQueue(queue, { durable: true, arguments: { 'x-queue-type': 'quorum' } });
    await checkReplicas(queue, node, count);
    await consumer.prefetch(loop.inFlight);
    await consumer.consume(queue, (message) => {
      open.finish((JSON.parse(message.content.toString()) as { readonly id: number }).id);
      consumer.ack(message);
    });
    senders.push(
      promisify((content: Buffer, done: (error: unknown) => void) => publisher.sendToQueue(queue, content, { persistent: true }, done)),
    );
  }
  return {
    protocol: 'amqp',
    start: (slot) => open.start(slot, async (id) => await senders[id % count]?.(Buffer.from(JSON.stringify(orderOf(id))))),
    cpuMicros: () => programs.reduce((sum, program) => sum + cpuMicros(program), 0),
    async stop() {
      await Promise.all(links.flatMap(({ out, back }) => [out.close(), back.close()]));
      await Promise.all(programs.map(stopProgram));
    },
  };
};
