/** A real PostgreSQL, with TLS and a private authority. */
import assert from 'node:assert/strict';
import { chmodSync, chownSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createExporter } from '../../../broker/src/shell/downstream/exporters/targets/postgres.ts';
import { createCertificate } from '../../../broker/src/shell/platform/certificates.suite.ts';
import { ask, startPostgres } from '../../support/postgres-server.ts';
import { PARTITION, withExporter } from './real-cases.ts';
import { eventually, type StartTarget } from './target.ts';

/** The user `tls` gets in only with TLS, `broker` only with its certificate. */
const ACCESS =
  'hostssl all tls 127.0.0.1/32 trust\nhostssl all broker 127.0.0.1/32 cert\nhost all test 127.0.0.1/32 trust\nlocal all all trust\n';

export const postgres: StartTarget = async (folder) => {
  const { url, stop } = await startPostgres(folder);
  const { authority: ca, certificate: cert, key } = createCertificate(folder, 'postgres');
  const { uid, gid } = statSync(join(folder, 'data'));
  chownSync(key, uid, gid);
  chmodSync(key, 0o600);
  writeFileSync(join(folder, 'data', 'pg_hba.conf'), ACCESS);
  for (const [name, value] of Object.entries({ ssl: 'on', ssl_ca_file: ca, ssl_cert_file: cert, ssl_key_file: key }))
    await ask(url, `ALTER SYSTEM SET ${name} = '${value}'`);
  await ask(url, 'CREATE ROLE tls SUPERUSER LOGIN; CREATE ROLE broker SUPERUSER LOGIN; SELECT pg_reload_conf()');
  const open = (pairs: string): Promise<unknown> => {
    const options = { url: `host=127.0.0.1 port=${new URL(url).port} dbname=postgres user=tls ${pairs}`, table: 'trial' };
    return withExporter(createExporter, options, async (exporter) => exporter.open?.(PARTITION));
  };
  await eventually(() => open('sslmode=require'), 'PostgreSQL does not offer TLS');
  return {
    exporter: `postgres?url=${encodeURIComponent(url)}`,
    recordIds: async () =>
      (await ask<{ id: string }>(url, "SELECT partition_id || '-' || position AS id FROM millrace_records")).map(({ id }) => id),
    cases: {
      async 'each sslmode'() {
        for (const pairs of ['', 'sslmode=allow', `sslmode=verify-full sslrootcert=${ca}`]) await open(pairs);
        await open(`host=db hostaddr=127.0.0.1 sslmode=verify-ca sslrootcert=${ca}`);
        await assert.rejects(open(`host=db hostaddr=127.0.0.1 sslmode=verify-full sslrootcert=${ca}`), /does not match/);
        await assert.rejects(
          open(`sslmode=require sslrootcert=${createCertificate(folder, 'other').authority}`),
          /certificate .* is refused/,
        );
        await assert.rejects(open('sslmode=verify-full'), /name its authority with sslrootcert/);
        await assert.rejects(open('sslmode=disable'), /does not let 'tls' in/);
      },
      async 'a remote host must prove its name'() {
        // This spelling of the loopback address counts as remote.
        await open(`hostaddr=127.1 sslrootcert=${ca}`);
        await open('hostaddr=127.1 sslmode=require');
        await assert.rejects(open('hostaddr=127.1'), /name its authority with sslrootcert/);
        await assert.rejects(open(`host=db hostaddr=127.1 sslrootcert=${ca}`), /use a host that it names/);
      },
      async 'a client certificate, and a Unix socket'() {
        await open(`user=broker sslcert=${cert} sslkey=${key}`);
        await assert.rejects(open('user=broker'), /does not let 'broker' in/);
        await open(`host=${folder}`);
      },
    },
    stop,
  };
};
