/** A real broker with two tenants, its archive, the stores of a codec, and a clock that a test moves. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Client, type ClientOptions, createClient } from '@millrace/client';
import { type Codec, createCodec, folderKeys, folderStore, type SweepableStore } from '@millrace/codec';
import { vi } from 'vitest';
import { hashPassword } from '../../../broker/src/shell/api/access/password.ts';
import { asProcesses, runCommand, type ServerProcess } from '../../features/cluster/as-processes.ts';
import { type Cluster, startCluster } from '../../features/cluster/cluster.ts';

export const TENANTS = ['north', 'south'] as const;
export type Tenant = (typeof TENANTS)[number];
/** Each tenant has an operator of its name. The clerk may use one process. */
export type Caller = 'root' | 'clerk' | Tenant;
export const INLINE_BYTES_MAX = 4_000;
export const PATIENT = { timeout: 120_000, interval: 100 };

const hash = await hashPassword('secret');
const ACCESS = {
  users: { root: hash, north: hash, south: hash, clerk: hash },
  rules: [
    { who: ['root'], may: ['read', 'operate', 'deploy', 'work', 'administer'] },
    ...TENANTS.map((tenant) => ({ who: [tenant], may: ['read', 'operate'], tenants: [tenant] })),
    { who: ['clerk'], may: ['read', 'operate'], processes: ['job.pay'] },
  ],
};

export class Site {
  readonly #folder = mkdtempSync(join(tmpdir(), 'millrace-deletions-'));
  readonly #archive = join(this.#folder, 'archive');
  readonly #clients = new Map<string, Client>();
  #dataDir = join(this.#folder, 'data');
  #cluster: Cluster<ServerProcess> | undefined;
  #shiftMs = 0;
  readonly keyFolder = join(this.#folder, 'keys');
  readonly objects = new Map<string, { readonly content: Uint8Array; readonly atMs: number }>();
  readonly store: SweepableStore;
  readonly codec: Codec;

  constructor() {
    const { objects } = this;
    const shiftMs = (): number => this.#shiftMs;
    for (const path of [this.#archive, this.keyFolder]) mkdirSync(path);
    writeFileSync(join(this.#folder, 'access.json'), JSON.stringify(ACCESS));
    // Objects age with the broker's clock.
    this.store = {
      clusterMarks: folderStore(this.#folder).clusterMarks,
      put: async (id, content) => void objects.set(id, { content, atMs: Date.now() + shiftMs() }),
      get: async (id) => objects.get(id)?.content,
      delete: async (id) => void objects.delete(id),
      async *list() {
        for (const [id, { content, atMs }] of objects) yield { id, bytes: content.length, writtenAtMs: atMs - shiftMs() };
      },
    };
    this.codec = createCodec({
      offload: { store: this.store, above: INLINE_BYTES_MAX },
      encrypt: { keys: folderKeys(this.keyFolder), variables: ['iban'], subject: 'customerId' },
    });
  }

  async start(flags: object = { archive: this.#archive }): Promise<void> {
    const all = {
      ...flags,
      partitions: '1',
      clock: 'controlled',
      restPort: 0,
      multiTenancy: 'on',
      access: join(this.#folder, 'access.json'),
      dataDir: this.#dataDir,
    };
    this.#cluster = await startCluster(asProcesses(), { flags: all });
  }

  async advance(byMs: number): Promise<void> {
    this.#shiftMs += byMs;
    await this.client('north').advanceClock({ by: byMs });
  }

  connection(tenantId: Tenant, username: Caller): ClientOptions {
    const auth = { kind: 'basic', username, password: 'secret' } as const;
    return { addresses: [this.#cluster?.broker(0).gatewayAddress ?? ''], env: {}, auth, tenantId, deadline: '2m' };
  }

  client(tenant: Tenant, caller: Caller = 'root', hasCodec = true): Client {
    const name = `${tenant} ${caller} ${hasCodec}`;
    const client = this.#clients.get(name) ?? createClient({ ...this.connection(tenant, caller), ...(hasCodec && { codec: this.codec }) });
    this.#clients.set(name, client);
    return client;
  }

  /** The texts that a file of the history has. */
  async inHistory(texts: readonly string[]): Promise<readonly string[]> {
    const read = (): readonly Buffer[] =>
      readdirSync(join(this.#dataDir, 'exporters', 'read-model'), { recursive: true, withFileTypes: true })
        .filter((entry) => entry.isFile())
        .map(({ parentPath, name }) => readFileSync(join(parentPath, name)));
    // Another erasure may replace a file meanwhile.
    const files = await vi.waitFor(read, PATIENT);
    return texts.filter((text) => files.some((bytes) => bytes.includes(text)));
  }

  /** Replaces the broker by one that is restored from the archive. */
  async restore(time: string): Promise<void> {
    await this.#stop();
    this.#dataDir = join(this.#folder, 'restored');
    await runCommand([], ['restore', '--archive', this.#archive, '--data-dir', this.#dataDir, '--to', time]);
    await this.start({});
    await this.client('north').advanceClock({ by: this.#shiftMs });
    await this.client('north').resumeCluster();
  }

  async remove(): Promise<void> {
    await this.#stop();
    rmSync(this.#folder, { recursive: true, force: true });
  }

  async #stop(): Promise<void> {
    await Promise.all([...this.#clients.values()].map((client) => client.close()));
    this.#clients.clear();
    await this.#cluster?.stop();
    this.#cluster = undefined;
  }
}
