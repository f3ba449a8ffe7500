/** Another engine that can do the same work as the broker: instances with one task. */
import type { ChildProcess } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { join } from 'node:path';
import { startProgram } from '../../features/exporters/target.ts';
import type { ClosedLoop } from '../load/closed-loop.ts';

export interface Peer {
  /** How it is driven, such as `rest`. */
  readonly protocol: string;
  /** Starts an instance for a slot of the loop, and tells the loop what comes of it. */
  start(slot: number): void;
  /** Processor time so far of the engine and its database, microseconds. */
  cpuMicros(): number;
  /** Kills both. */
  stop(): Promise<void>;
}

/** Starts an engine and its database, with all files that they write in a folder. Only RabbitMQ has more than one node. */
export type StartPeer = (folder: string, loop: ClosedLoop, nodes: number) => Promise<Peer>;

/** The body of a step that emits. */
export type Produce = (emit: (token: object) => Promise<void>) => Promise<object>;

/** A run with such a step, and its reader. */
export interface Stream extends Pick<Peer, 'cpuMicros' | 'stop'> {
  readonly tokens: AsyncIterable<object>;
}

/** PostgreSQL for much work. It writes to the disk before it answers, as by default. */
export const databaseSettings = { shared_buffers: '512MB', max_wal_size: '8GB', max_connections: '200' };

/** Starts the program of an engine, which writes its log to a folder. If it ends by itself, so does the benchmark. */
export async function startEngine(folder: string, command: string, flags: readonly string[], env = process.env): Promise<ChildProcess> {
  const path = join(folder, 'engine.log');
  const log = openSync(path, 'a');
  const engine = await startProgram(command, flags, { stdio: ['ignore', log, log], env });
  closeSync(log);
  engine.once('exit', (code) => {
    if (code !== null) throw new Error(`Expected ${command} to run until it is killed, but it ended with code ${code}. Its log is ${path}`);
  });
  return engine;
}
