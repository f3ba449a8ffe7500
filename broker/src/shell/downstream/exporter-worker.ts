/** The program of an exporter's thread: it loads the exporter and passes records to it. */
import { mkdirSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { parentPort, workerData } from 'node:worker_threads';
import { systemPlatform } from '../platform/platform.ts';
import { FOLDER_MODE } from '../platform/private-modes.ts';
import { trustedNowMs } from '../platform/trusted-time.ts';
import type { AlertExporter } from './alerts/alert-exporter.ts';
import type { Exporter, ExporterModule } from './exporters/exporter.ts';
import { BUILT_IN_OPTIONS } from './exporters/exporter-spec.ts';
import { batchSizeOf, PartitionExport } from './exporters/partition-export.ts';
import type { FromExport, FromThread, ThreadSettings, ToThread } from './exporters/thread-messages.ts';

/** Longest time to load a module and create its exporter, in milliseconds. The start of the broker waits for it. */
const CREATE_MS_MAX = 120_000;

/** The exporters of the broker itself. */
const builtIns: Readonly<Record<string, () => Promise<ExporterModule>>> = {
  'read-model': () => import('./read-model/read-model-exporter.ts'),
  'json-lines': () => import('./exporters/targets/json-lines.ts'),
  postgres: () => import('./exporters/targets/postgres.ts'),
  opensearch: () => import('./exporters/targets/opensearch.ts'),
  elasticsearch: () => import('./exporters/targets/opensearch.ts'),
  kafka: () => import('./exporters/targets/kafka.ts'),
  webhook: () => import('./alerts/alert-exporter.ts'),
} satisfies Record<keyof typeof BUILT_IN_OPTIONS | 'read-model', unknown>;

const port = parentPort;
if (port === null) throw new Error('Expected to run in a thread of the broker');
const settings = workerData as ThreadSettings;
const partitions = new Map<number, PartitionExport>();
/** Partitions whose last export may still be under way. */
const stopping = new Map<number, Promise<void>>();

function send(message: FromThread): void {
  port?.postMessage(message);
}

/** Loads a file or a package of the user. */
async function importOwn(module: string): Promise<ExporterModule> {
  if (/^[./]/.test(module)) return (await import(pathToFileURL(module).href)) as ExporterModule;
  try {
    return (await import(module)) as ExporterModule;
  } catch (error) {
    // A package that is there may miss another one. Node's message names that one.
    if (!String(error).includes(`Cannot find package '${module.split('/', module.startsWith('@') ? 2 : 1).join('/')}'`)) throw error;
    const names = Object.keys(BUILT_IN_OPTIONS).join(', ');
    throw new Error(
      `'${module}' is neither a built-in exporter nor an installed package: use ${names}, or a path that begins with ./ or /`,
    );
  }
}

async function load(): Promise<Exporter> {
  const { spec, folder, trustedTime } = settings;
  const { name, module, options } = spec;
  mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
  const loaded = await (builtIns[module]?.() ?? importOwn(module));
  const write = (level: 'info' | 'warn') => (message: string) => send({ kind: 'log', level, message });
  const log = { info: write('info'), warn: write('warn') };
  return loaded.createExporter({ name, options, folder, log, trustedNowMs: () => trustedNowMs(trustedTime, systemPlatform.clock) });
}

async function close(exporter: Exporter): Promise<void> {
  await Promise.all([...partitions.values()].map((partition) => partition.stop()));
  await exporter.close?.();
  send({ kind: 'closed' });
  port?.close();
}

async function stop(partition: PartitionExport, { partitionId, fate }: Extract<ToThread, { kind: 'detach' }>): Promise<void> {
  await partition.stop();
  if (fate !== undefined) await exporter.remove?.(partitionId, fate);
}

const cancelLimit = systemPlatform.timers.schedule(CREATE_MS_MAX, () => {
  throw new Error(`createExporter has not ended within ${CREATE_MS_MAX / 1_000} s: connect to the target in open or export, not there`);
});
const exporter = await load();
cancelLimit();
port.on('message', (message: ToThread) => {
  if (message.kind === 'close') return void close(exporter);
  if (message.kind === 'unserved') return (exporter as AlertExporter).unserved(message.types);
  if (message.kind === 'failing') return (exporter as AlertExporter).failing(message.types);
  if (message.kind === 'open') {
    const { partition, feedId } = message;
    const tell = (news: FromExport): void => send({ ...news, feedId });
    partitions.set(partition.partitionId, new PartitionExport(exporter, partition, settings, tell, stopping.get(partition.partitionId)));
    return;
  }
  const partition = partitions.get(message.partitionId);
  if (message.kind === 'detach') {
    partitions.delete(message.partitionId);
    if (partition !== undefined) stopping.set(message.partitionId, stop(partition, message));
  } else if (message.kind === 'skip') partition?.skip();
  else partition?.add(message.records, message.snapshot);
});
send({ kind: 'ready', batch: batchSizeOf(exporter) });
