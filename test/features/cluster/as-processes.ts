/** The back end that runs each server as a child process of the built program. */
import { execFile } from 'node:child_process';
import { createWriteStream } from 'node:fs';
import { promisify } from 'node:util';
import { type BrokerProcess, OTHER_PROGRAM, OWN_PROGRAM, startServer } from '../../support/broker-process.ts';
import type { Backend, Flags, Server } from './backend.ts';

export type ServerProcess = BrokerProcess & Server;

export interface ProcessOptions {
  /** Flags for node itself. */
  readonly nodeFlags?: readonly string[] | undefined;
  /** The program of another build, for brokers and proxies. Flags that it does not know are left out. */
  readonly program?: string | undefined;
}

export function asProcesses({ nodeFlags = [], program }: ProcessOptions = {}): Backend<ServerProcess> {
  const start = async (command: string, flags: Flags, logFile: string, build?: string): Promise<ServerProcess> => {
    const words = Object.entries(flags).flatMap(([name, value]) => [value].flat().flatMap((one) => [`--${name}`, String(one)]));
    const server = await startServer([command, ...words], nodeFlags, build);
    const log = createWriteStream(logFile, { flags: 'a' });
    for (const output of [server.child.stdout, server.child.stderr]) output?.pipe(log, { end: false });
    server.child.once('close', () => log.end());
    return { ...server, gatewayAddress: server.gateway, managementAddress: server.management, restAddress: server.rest ?? '' };
  };
  return {
    fixedPorts: ['port', 'internal-port', 'management-port'],
    startBroker: (flags, logFile) => start('broker', flags, logFile, program ?? OTHER_PROGRAM),
    startGateway: (flags, logFile) => start('gateway', flags, logFile, OTHER_PROGRAM),
    startProxy: (flags, logFile) => start('proxy', { 'rest-port': 0, ...flags }, logFile, program ?? OTHER_PROGRAM),
    end: (server) => server.kill(),
  };
}

/** Runs `millrace` as an operator does, against gateways if there are any, and resolves with what it prints. */
export async function runCommand(addresses: readonly string[], words: readonly string[], program = OWN_PROGRAM): Promise<string> {
  const address = addresses.length === 0 ? [] : ['--address', addresses.join()];
  return (await promisify(execFile)(process.execPath, [program, ...words, ...address])).stdout;
}
