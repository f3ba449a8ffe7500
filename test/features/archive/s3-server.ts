/** Starts SeaweedFS, a real S3 server, on loopback. `weed` must be on the PATH, or the variable WEED must name it. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { CreateBucketCommand, PutObjectCommand, S3Client } from '@aws-sdk/client-s3';
import { freePorts } from '../../../broker/src/shell/platform/free-ports.ts';

const WEED = process.env['WEED'] ?? 'weed';
const HOST = '127.0.0.1';
const BUCKET = 'backups';
const KEYS = { accessKeyId: 'millrace', secretAccessKey: 'only-for-this-test' };
/** Longest wait for the first write, in milliseconds. */
const START_MS_MAX = 120_000;

export const NO_S3_SERVER =
  'it needs `weed` of SeaweedFS on the PATH, for example from `micromamba create -p DIR -c conda-forge seaweedfs`';

export interface S3Server {
  /** The value of `--archive` for a prefix. */
  url(prefix: string): string;
  readonly endpoint: string;
  readonly child: ChildProcess;
  stop(): Promise<void>;
}

export function hasS3Server(): boolean {
  return spawnSync(WEED, ['version']).status === 0;
}

/** It also gives this process and its children the credentials, and keeps the SDK from looking for any others. */
export async function startS3Server(): Promise<S3Server> {
  const folder = mkdtempSync(join(tmpdir(), 'millrace-s3-'));
  const servers = ['master', 'volume', 'filer', 's3'];
  const ports = await freePorts(2 * servers.length);
  const endpoint = `http://${HOST}:${ports[6]}`;
  for (const name of Object.keys(process.env)) if (name.startsWith('AWS_')) delete process.env[name];
  Object.assign(process.env, {
    AWS_ACCESS_KEY_ID: KEYS.accessKeyId,
    AWS_SECRET_ACCESS_KEY: KEYS.secretAccessKey,
    AWS_ENDPOINT_URL_S3: endpoint,
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_CONFIG_FILE: join(folder, 'none'),
    AWS_SHARED_CREDENTIALS_FILE: join(folder, 'none'),
    AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED: 'true',
  });
  const credentials = [{ accessKey: KEYS.accessKeyId, secretKey: KEYS.secretAccessKey }];
  writeFileSync(join(folder, 's3.json'), JSON.stringify({ identities: [{ name: 'test', credentials, actions: ['Admin'] }] }));
  const flags = [
    ...[`-dir=${folder}`, `-ip=${HOST}`, `-ip.bind=${HOST}`, '-master.telemetry=false', '-master.volumeSizeLimitMB=256', '-volume.max=32'],
    ...['-s3', `-s3.config=${join(folder, 's3.json')}`, '-s3.port.iceberg=0'],
    ...[`-s3.localSocket=${join(folder, 's3.sock')}`, `-filer.localSocket=${join(folder, 'filer.sock')}`],
    ...servers.flatMap((name, index) => [`-${name}.port=${ports[2 * index]}`, `-${name}.port.grpc=${ports[2 * index + 1]}`]),
  ];
  const child = spawn(WEED, ['server', ...flags], { cwd: folder, stdio: 'ignore' });
  const ended = once(child, 'close');
  process.once('exit', () => child.kill('SIGKILL'));
  const stop = async (): Promise<void> => {
    child.kill('SIGKILL');
    await ended;
    rmSync(folder, { recursive: true, force: true });
  };
  await makeBucket(endpoint).catch(async (error: unknown) => {
    await stop();
    throw new Error(`Expected an S3 server within ${START_MS_MAX} ms`, { cause: error });
  });
  return { url: (prefix) => `s3://${BUCKET}/${prefix}?endpoint=${endpoint}`, endpoint, child, stop };
}

/** The first write makes the server create its volumes, which takes a moment. */
async function makeBucket(endpoint: string): Promise<void> {
  const client = new S3Client({ endpoint, region: 'us-east-1', forcePathStyle: true, credentials: KEYS });
  for (const untilMs = performance.now() + START_MS_MAX; ; await pause(500)) {
    try {
      await client.send(new CreateBucketCommand({ Bucket: BUCKET })).catch(() => undefined);
      await client.send(new PutObjectCommand({ Bucket: BUCKET, Key: 'first', Body: Buffer.alloc(100_000) }));
      return client.destroy();
    } catch (error) {
      if (performance.now() > untilMs) throw error;
    }
  }
}
