/**
 * Turns a PostgreSQL address into the connection attempts to make, and into the driver's settings for each. See "SSL Support" in the manual
 * of PostgreSQL.
 */
import { existsSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { type ConnectionOptions, checkServerIdentity } from 'node:tls';
import type Postgres from 'pg';
import { isRemote, type PostgresAddress, type PostgresHost, type Settings } from './address.ts';

/** Longest wait for a connection if `connect_timeout` says nothing else, in milliseconds. */
const CONNECT_MS_DEFAULT = 10_000;

/** One connection attempt: a server, with or without TLS. */
export interface Way {
  readonly host: PostgresHost;
  readonly hasTls: boolean;
}

/** Returns the attempts in the order in which they are tried. */
export function waysOf({ hosts, settings }: PostgresAddress): readonly Way[] {
  return hosts.flatMap((host) => {
    // A Unix socket has no TLS.
    const mode = host.host.startsWith('/') ? 'disable' : modeOf(host, settings);
    const tries = mode === 'disable' ? [false] : mode === 'allow' ? [false, true] : mode === 'prefer' ? [true, false] : [true];
    return tries.map((hasTls) => ({ host, hasTls }));
  });
}

/** Reads the certificates, so a renewed one counts from the next call on. Throws if one cannot be read. */
export function clientSettingsOf({ host, hasTls }: Way, settings: Settings): Postgres.ClientConfig {
  const { user, password, dbname, options, application_name: name = 'millrace', sslnegotiation } = settings;
  return {
    host: host.host,
    port: host.port,
    ...(user !== undefined && { user }),
    ...(password !== undefined && { password }),
    ...(dbname !== undefined && { database: dbname }),
    ...(options !== undefined && { options }),
    application_name: name,
    ssl: hasTls && tlsOf(host, settings),
    sslnegotiation: hasTls && sslnegotiation === 'direct' ? 'direct' : 'postgres',
    enableChannelBinding: settings.channel_binding === 'require',
    connectionTimeoutMillis: Number(settings.connect_timeout) > 0 ? Number(settings.connect_timeout) * 1_000 : CONNECT_MS_DEFAULT,
    keepAlive: true,
  };
}

/**
 * The `sslmode` to use. Unlike in libpq, the default for a remote host is `verify-full`. For a local host it is `prefer`, or `require` if
 * the address names a certificate, since that user wants no fallback to plain text.
 */
function modeOf(host: PostgresHost, { sslmode, sslrootcert, sslcert }: Settings): string {
  if (sslmode !== undefined) return sslmode;
  return isRemote(host) || sslrootcert === 'system' ? 'verify-full' : (sslrootcert ?? sslcert) === undefined ? 'prefer' : 'require';
}

function tlsOf(host: PostgresHost, settings: Settings): ConnectionOptions {
  const mode = modeOf(host, settings);
  const ca = settings.sslrootcert === 'system' ? undefined : fileOf(settings.sslrootcert, 'root.crt');
  const isVerified = mode.startsWith('verify') || settings.sslrootcert === 'system' || (ca !== undefined && mode !== 'no-verify');
  // A public authority issues certificates to anybody, so without a private authority the host name must be verified.
  const isNameVerified = mode === 'verify-full' || ca === undefined;
  return {
    ca,
    crl: fileOf(settings.sslcrl, 'root.crl'),
    cert: fileOf(settings.sslcert, 'postgresql.crt'),
    key: fileOf(settings.sslkey, 'postgresql.key'),
    passphrase: settings.sslpassword,
    rejectUnauthorized: isVerified,
    checkServerIdentity: (_host, certificate) => (isNameVerified ? checkServerIdentity(host.name, certificate) : undefined),
  };
}

/** Reads the file that the address names, or the one in the place where libpq looks. */
function fileOf(path: string | undefined, defaultName: string): Buffer | undefined {
  const usual = join(homedir(), '.postgresql', defaultName);
  return path === undefined && !existsSync(usual) ? undefined : readFileSync(path ?? usual);
}
