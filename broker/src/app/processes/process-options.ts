/** The options of each process of `--processes`: those of an ordinary broker in a cluster. */
import { join } from 'node:path';
import { sharedKeep } from '../../shell/downstream/read-model/keep.ts';
import { freePorts } from '../../shell/platform/free-ports.ts';
import { type Config, configOptions, portOf } from '../config/config.ts';

/** Only this machine reaches the ports between the processes. */
const INTERNAL_HOST = '127.0.0.1';
/** Distance of the ports of two processes, as with `--port-offset`. */
const PORT_STEP = 10;

/** Options by their key in {@link Config}. They replace what the user has set. */
export type ProcessOptions = Readonly<Partial<Record<keyof Config, string>>>;

/** Returns the options of all processes. `partitions`: the number that the cluster began with. */
export async function optionsOfProcesses(config: Config, partitions: number): Promise<readonly ProcessOptions[]> {
  const { processes, dataDir, managementPort, portOffset, readModel, keep } = config;
  const processNumbers = Array.from({ length: processes }, (_, number) => number);
  const internalPorts =
    config.internalPort === 0
      ? await freePorts(processes)
      : processNumbers.map((number) => portOf(config, 'internalPort') + number * PORT_STEP);
  const contactPoints = internalPorts.map((port) => `${INTERNAL_HOST}:${port}`).join(',');
  return internalPorts.map((internalPort, number) => ({
    processes: '1',
    nodeId: String(number),
    clusterSize: String(processes),
    replicationFactor: '1',
    partitions: String(partitions),
    contactPoints,
    internalHost: INTERNAL_HOST,
    // The process adds the offset again.
    internalPort: String(internalPort - portOffset * PORT_STEP),
    managementPort: String(managementPort === 0 ? 0 : managementPort + number * PORT_STEP),
    dataDir: folderOfProcess(dataDir, number),
    // The SQLite histories share one disk, so each gets a share of the size limit. In PostgreSQL, the limit covers all anyway.
    ...(readModel === 'sqlite' && { keep: sharedKeep(keep, processes) }),
  }));
}

/** The first process has the folder of a single broker, so that a single broker can become several. */
export function folderOfProcess(dataDir: string, number: number): string {
  return number === 0 ? dataDir : join(dataDir, 'processes', String(number));
}

/** Returns options as arguments of the command line. */
export function argumentsOf(options: ProcessOptions): readonly string[] {
  return Object.entries(options).flatMap(([key, value]) => [`--${configOptions[key as keyof Config].flag}`, value]);
}
