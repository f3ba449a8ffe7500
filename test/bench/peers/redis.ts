/** Redis with a log and without snapshots, for the queues that run on it. */
import type { ChildProcess } from 'node:child_process';
import { eventually, freePort, runProgram } from '../../features/exporters/target.ts';
import { startEngine } from './peer.ts';
import { requireCommand } from './programs.ts';

/** When Redis syncs its log: before each answer, as a broker does, or once a second. */
export type Sync = 'always' | 'everysec';

export interface RedisServer {
  readonly redis: ChildProcess;
  readonly connection: { readonly host: string; readonly port: number };
}

export async function startRedis(folder: string, sync: Sync): Promise<RedisServer> {
  requireCommand('redis-server', 'install Redis, such as the package redis-server of Debian');
  const storage = ['--dir', folder, '--save', '', '--appendonly', 'yes', '--appendfsync', sync];
  const connection = { host: '127.0.0.1', port: await freePort() };
  const redis = await startEngine(folder, 'redis-server', ['--bind', connection.host, '--port', `${connection.port}`, ...storage]);
  await eventually(() => runProgram('redis-cli', ['-p', `${connection.port}`, 'ping'], { stdio: 'ignore' }), 'Redis does not start');
  return { redis, connection };
}
